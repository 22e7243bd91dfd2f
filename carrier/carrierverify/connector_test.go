package carrierverify

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/simulator"
)

// scenario is a connector in front of the simulator, and what a run must say about it.
type scenario struct {
	faults   simulator.Faults
	noLookup bool   // A keyed connector does not declare the operation lookup.
	settings string // of the account in carriers.yaml

	// routes replaces some of the simulator's routes.
	routes func(mux *http.ServeMux, sim http.Handler)

	failed  string // the names of the checks that fail
	want    string // a pattern for the report
	class   carrier.Class
	charges int
}

func (s scenario) start(t *testing.T) (*simulator.Server, Config) {
	t.Helper()
	sim, err := simulator.Open(simulator.Config{LedgerPath: filepath.Join(t.TempDir(), "ledger.jsonl"), Now: time.Now})
	require.NoError(t, err)
	require.NoError(t, sim.SetFaults(s.faults))
	mux := http.NewServeMux()
	mux.Handle("/", sim)
	if s.routes != nil {
		s.routes(mux, sim)
	}
	if s.noLookup {
		mux.Handle("GET /declaration", reply(http.StatusOK,
			`{"protocol_version": 1, "class": "keyed", "key_window_seconds": 0, "services": ["ground"], "label_formats": ["zpl"], "operations": ["void"]}`))
	}
	server := httptest.NewServer(mux)
	t.Cleanup(func() {
		server.Close()
		require.NoError(t, sim.Close())
	})
	path := filepath.Join(t.TempDir(), "carriers.yaml")
	require.NoError(t, os.WriteFile(path, fmt.Appendf(nil, "carriers: [{kind: http, base_url: %q, account: SIM-1, %s}]", server.URL, s.settings), 0o600))
	carriers, err := catalog.Load(path, func(string) string { return "" })
	require.NoError(t, err)
	account, _ := carriers.Carrier("http")
	_, err = account.(connector.Account).Refresh(t.Context())
	require.NoError(t, err)
	dock := carrier.Address{Name: "Dispatch", Street1: "1 Dock Road", City: "Reno", State: "NV", PostalCode: "89501", Country: "US"}
	return sim, Config{
		Carrier: account, Timeout: time.Minute, Now: time.Now,
		Shipment: carrier.Shipment{Service: "ground", Format: carrier.ZPL, WeightG: 400, ShipFrom: dock, ShipTo: dock},
	}
}

// require runs the checks, and also requires that every label is voided.
func (s scenario) require(ctx context.Context, t *testing.T, sim *simulator.Server, cfg Config) {
	t.Helper()
	var report, class string
	var failed []string
	cfg.Report = func(c Check) {
		report += fmt.Sprintln(c.Name, c.Status, c.Detail)
		if c.Status == Failed {
			failed = append(failed, c.Name)
		}
		if len(c.Settings) > 0 {
			class = strings.TrimPrefix(c.Settings[0], "class: ")
		}
	}
	passed := Run(ctx, cfg)
	require.Equal(t, s.failed, strings.Join(failed, " "), report)
	require.Equal(t, s.failed == "", passed)
	require.Regexp(t, s.want, report)
	require.Equal(t, s.class, carrier.Class(class), report)
	entries := map[simulator.Kind]int{}
	for _, e := range sim.Entries() {
		entries[e.Kind]++
	}
	require.Equal(t, s.charges, entries[simulator.Charge], report)
	require.Equal(t, s.charges, entries[simulator.Void], report)
}

func reply(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) //nolint:gosec // G705: the body is JSON for the test's own client.
	}
}

var (
	notBought   = reply(http.StatusServiceUnavailable, `{"outcome": "not_bought", "code": "busy"}`)
	rejected    = reply(http.StatusUnprocessableEntity, `{"outcome": "rejected", "code": "duplicate"}`)
	rateLimited = reply(http.StatusTooManyRequests, `{"outcome": "not_bought", "code": "slow_down"}`)
	keyInUse    = reply(http.StatusConflict, `{"code": "in_flight"}`)
	noLabels    = reply(http.StatusOK, `{"labels": []}`)
)

// numbered replaces a route by a handler that also receives the number of the request, from 1.
func numbered(pattern string, handle func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request)) func(*http.ServeMux, http.Handler) {
	return func(mux *http.ServeMux, sim http.Handler) {
		var count atomic.Int64
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { handle(count.Add(1), sim, w, r) })
	}
}

// instead responds to the requests from first to last without calling the simulator.
func instead(pattern string, first, last int64, respond http.HandlerFunc) func(*http.ServeMux, http.Handler) {
	return numbered(pattern, func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
		if n >= first && n <= last {
			sim = respond
		}
		sim.ServeHTTP(w, r)
	})
}

// afterSale passes the first purchases to the simulator, but replaces their responses.
func afterSale(count int64, respond http.HandlerFunc) func(*http.ServeMux, http.Handler) {
	return numbered(buy, func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
		if n <= count {
			sim.ServeHTTP(httptest.NewRecorder(), r)
			sim = respond
		}
		sim.ServeHTTP(w, r)
	})
}

// rewrites changes the responses about labels.
func rewrites(pattern, replacement string) func(*http.ServeMux, http.Handler) {
	return func(mux *http.ServeMux, sim http.Handler) {
		for _, route := range []string{"/labels", "/labels/"} {
			mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
				response := httptest.NewRecorder()
				sim.ServeHTTP(response, r)
				reply(response.Code, regexp.MustCompile(pattern).ReplaceAllString(response.Body.String(), replacement))(w, r)
			})
		}
	}
}

// onDisconnect holds the purchase with the given number until its client has gone away.
func onDisconnect(number int64, then func(sim http.Handler, w http.ResponseWriter, r *http.Request)) func(*http.ServeMux, http.Handler) {
	return numbered(buy, func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
		if n != number {
			sim.ServeHTTP(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body)
		<-r.Context().Done()
		r.Body = io.NopCloser(bytes.NewReader(body))
		then(sim, w, r)
	})
}

func sellWithoutResponse(sim http.Handler, _ http.ResponseWriter, r *http.Request) {
	sim.ServeHTTP(httptest.NewRecorder(), r)
	panic(http.ErrAbortHandler)
}

const (
	buy    = "POST /labels"
	lookup = "GET /labels"
	void   = "POST /labels/{id}/void"
	always = 1000
)

var byLookup, blind = simulator.Faults{Mode: simulator.Lookup}, simulator.Faults{Mode: simulator.Blind}

func TestHonestConnectors(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]scenario{
		"keyed":                {class: carrier.Keyed, charges: 2, want: "key ok(?s).*dropped ok .*a lookup found.*dropped ok .*a repeat of the key"},
		"keyed without lookup": {noLookup: true, class: carrier.Keyed, charges: 2, want: "lookup skipped"},
		"lookup":               {faults: byLookup, class: carrier.ByLookup, charges: 2, want: "dropped ok"},
		"blind":                {faults: blind, class: carrier.Blind, charges: 1, want: "dropped skipped"},
		"lookup is slow to show a void": {
			faults: byLookup, routes: rewrites(`"status":"voided","ship_to"`, `"status":"active","ship_to"`), class: carrier.ByLookup, charges: 2,
			want: "(?s)void note a lookup still shows.*secret note .*wrong secret.*untested note .*manifests, tracking",
		},
		"bills on scan": {
			faults: simulator.Faults{Mode: simulator.Lookup, VoidRules: []simulator.Rule{{Fault: simulator.NothingToRefund}}},
			class:  carrier.ByLookup, charges: 2,
			want: "void ok .* has nothing to refund.*\nvoid ok a second void .*\nvoid ok ", // no note about the lookup follows
		},
		"key in use": {routes: instead(buy, 2, 4, keyInUse), class: carrier.Keyed, charges: 2, want: "key ok"},
		"rate limited at first": {
			routes: instead(buy, 1, 4, rateLimited), class: carrier.Keyed, charges: 2, want: "refusal ok .*a lookup found no label",
		},
		"rate limited without lookup": {
			noLookup: true, routes: instead(buy, 1, 2, rateLimited), class: carrier.Keyed, charges: 2, want: "refusal ok .*its key was still unused",
		},
		"rate limited repeats": {routes: instead(buy, 2, 4, rateLimited), class: carrier.Keyed, charges: 2, want: "key note .*a race was not tested"},
		"rate limited second purchase": {
			faults: byLookup, routes: instead(buy, 2, 3, rateLimited), class: carrier.ByLookup, charges: 2, want: "dropped ok",
		},
		"rate limited lookups": {faults: byLookup, routes: instead(lookup, 1, 3, rateLimited), class: carrier.ByLookup, charges: 2, want: "lookup ok"},
		"rate limited and blind": {
			faults: blind, routes: instead(buy, 1, 1, rateLimited), class: carrier.Blind, charges: 1, want: "refusal note reference VERIFY.*could not be checked",
		},
		"closes the connection too": {
			faults: byLookup, routes: onDisconnect(2, sellWithoutResponse), class: carrier.ByLookup, charges: 2, want: "dropped ok the connection was closed",
		},
		"refuses once its client has gone": {
			faults: byLookup, routes: onDisconnect(2, func(_ http.Handler, w http.ResponseWriter, r *http.Request) { notBought(w, r) }),
			class: carrier.ByLookup, charges: 2, want: "dropped ok the response was discarded(?s).*refusal ok",
		},
		"rejects the order": {routes: instead(buy, 1, always, rejected), failed: "purchase class", want: "refusal note .*a lookup found no label"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim, cfg := s.start(t)
			s.require(t.Context(), t, sim, cfg)
		})
	}
}

func ignoresKey(_ int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
	r.Header.Del("Idempotency-Key")
	sim.ServeHTTP(w, r)
}

// checksThenBuys stores a key's response only after the purchase. The first two requests wait for each other, as they
// would overlap at a slow carrier.
func checksThenBuys(mux *http.ServeMux, sim http.Handler) {
	var responses sync.Map
	var checked sync.WaitGroup
	checked.Add(2)
	numbered(buy, func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
		key := r.Header.Get("Idempotency-Key")
		body, known := responses.Load(key)
		if n <= 2 {
			checked.Done()
			checked.Wait()
		}
		if !known {
			sold := httptest.NewRecorder()
			ignoresKey(n, sim, sold, r)
			body = sold.Body.String()
			responses.Store(key, body)
		}
		reply(http.StatusCreated, body.(string))(w, r)
	})(mux, sim)
}

// looksUpDelivered finds no label once a response has not been delivered.
func looksUpDelivered(mux *http.ServeMux, sim http.Handler) {
	var undelivered atomic.Bool
	onDisconnect(2, func(sim http.Handler, w http.ResponseWriter, r *http.Request) {
		undelivered.Store(true)
		sim.ServeHTTP(w, r)
	})(mux, sim)
	mux.HandleFunc(lookup, func(w http.ResponseWriter, r *http.Request) {
		if undelivered.Load() {
			noLabels(w, r)
		} else {
			sim.ServeHTTP(w, r)
		}
	})
}

func roundsWeight(_ int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
	found := httptest.NewRecorder()
	sim.ServeHTTP(found, r)
	reply(http.StatusOK, strings.ReplaceAll(found.Body.String(), `"weight_g":400`, `"weight_g":454`))(w, r)
}

func TestWrongConnectors(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]scenario{
		"ignores its key": {
			routes: numbered(buy, ignoresKey), settings: "class: keyed",
			failed: "key config", want: "bought two labels", class: carrier.ByLookup, charges: 3,
		},
		"ignores its key and has no lookup": {noLookup: true, routes: numbered(buy, ignoresKey), failed: "key", class: carrier.Blind, charges: 2},
		"honours a key only sequentially":   {routes: checksThenBuys, failed: "key", want: "two concurrent requests", class: carrier.ByLookup, charges: 3},
		"forgets the key when its client has gone": {
			noLookup: true, routes: onDisconnect(4, func(sim http.Handler, w http.ResponseWriter, r *http.Request) { ignoresKey(0, sim, w, r) }),
			failed: "dropped", want: "a repeat of the key bought a second label", class: carrier.Blind, charges: 3,
		},
		"lookup misses": {
			faults: byLookup, routes: instead(lookup, 1, always, noLabels), settings: "class: lookup, lookup_processing: 2m",
			failed: "lookup config", want: "lookup FAILED not found", class: carrier.Blind, charges: 1,
		},
		"lookup of a keyed connector misses": {routes: instead(lookup, 1, always, noLabels), failed: "lookup", class: carrier.Keyed, charges: 2},
		"lookup knows only delivered responses": {
			faults: byLookup, routes: looksUpDelivered, failed: "dropped", want: "was sold, but the lookup missed it", class: carrier.Blind, charges: 2,
		},
		"lookup rounds the weight": {
			faults: byLookup, routes: numbered(lookup, roundsWeight), failed: "dropped", want: "differs from the order in weight_g", class: carrier.Blind, charges: 2,
		},
		"sends another format": {
			faults: blind, routes: rewrites(`"format":"zpl","base64":"[^"]*"`, `"format":"pdf","base64":"JVBERi0="`),
			failed: "document", want: "in the ordered format", class: carrier.Blind, charges: 1,
		},
		"gives every label one tracking number": {
			faults: byLookup, routes: rewrites(`"tracking_no":"[^"]*"`, `"tracking_no":"SAME"`),
			failed: "purchase", want: "two references got the tracking number SAME", class: carrier.ByLookup, charges: 2,
		},
		"abandons a purchase": {
			faults: byLookup, routes: onDisconnect(2, func(http.Handler, http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }),
			failed: "dropped void", want: "a label may exist; look for reference VERIFY", class: carrier.Blind, charges: 1,
		},
		"reports every sale as not bought": {
			faults: byLookup, routes: afterSale(always, notBought), failed: "purchase refusal class", want: "the lookup shows that it bought SIM", charges: 1,
		},
		"reports a sale with Waybill's own code": {
			faults: byLookup, routes: afterSale(always, reply(http.StatusServiceUnavailable, `{"outcome": "not_bought", "code": "not_sent"}`)),
			failed: "purchase refusal class", charges: 1,
		},
		"reports a sale as rate limited": {routes: afterSale(always, rateLimited), failed: "purchase refusal class", want: "no class is safe", charges: 1},
		"reports a sale as not bought and has no lookup": {
			noLookup: true, routes: afterSale(2, notBought), failed: "purchase refusal class", want: "its key is taken", charges: 1,
		},
		"reports a sale as not bought when its client has gone": {
			faults: byLookup, routes: onDisconnect(2, func(sim http.Handler, w http.ResponseWriter, r *http.Request) {
				sim.ServeHTTP(httptest.NewRecorder(), r)
				notBought(w, r)
			}),
			failed: "refusal class", want: "no class is safe", charges: 2,
		},
		"reports a concurrent repeat as not bought": {
			routes: instead(buy, 2, 2, notBought), failed: "key", want: "a concurrent request ended not_bought", class: carrier.ByLookup, charges: 2,
		},
		"rejects a later repeat": {routes: instead(buy, 3, 3, rejected), failed: "key", want: "a repeat ended rejected", class: carrier.ByLookup, charges: 2},
		"fails a second void": {
			faults: blind, routes: instead(void, 2, always, reply(http.StatusNotFound, `{"code": "not_found"}`)),
			failed: "void", want: "a second void of SIM.* ended refused", class: carrier.Blind, charges: 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim, cfg := s.start(t)
			s.require(t.Context(), t, sim, cfg)
		})
	}
}

// The clock stands still, so the run keeps looking within the configured lag without waiting.
func TestAFalseRefusalIsFoundAfterTheLag(t *testing.T) {
	t.Parallel()
	s := scenario{faults: byLookup, failed: "refusal class", want: "the lookup shows that it bought", charges: 3}
	s.routes = func(mux *http.ServeMux, sim http.Handler) {
		afterSale(1, notBought)(mux, sim)
		var references sync.Map
		var misses atomic.Int64
		numbered(lookup, func(n int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
			first, _ := references.LoadOrStore(r.URL.RawQuery, n)
			if first == int64(2) && misses.Add(1) <= 2 { // The first lookup is of the unused reference.
				sim = noLabels
			}
			sim.ServeHTTP(w, r)
		})(mux, sim)
	}
	s.settings = "class: lookup, lookup_lag: 1m, lookup_processing: 2m"
	sim, cfg := s.start(t)
	cfg.LookupWait, cfg.Now = time.Minute, func() time.Time { return time.Unix(0, 0) }
	s.require(t.Context(), t, sim, cfg)
}

func TestAnInterruptedRunVoidsAndNamesNoClass(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := scenario{faults: blind, failed: "document class", want: "the command was interrupted", charges: 1}
	s.routes = numbered(buy, func(_ int64, sim http.Handler, w http.ResponseWriter, r *http.Request) {
		cancel()
		sim.ServeHTTP(w, r)
	})
	sim, cfg := s.start(t)
	s.require(ctx, t, sim, cfg)
}
