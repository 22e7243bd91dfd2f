package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

// clientTrial is one order of the manual's client, at an account of its own.
type clientTrial struct {
	fault simulator.Fault

	// dialect names one of [realCarriers], unless the reference protocol has the fault.
	dialect string

	// refused is true if the order must end with a final error.
	refused bool

	// slowFile makes the carrier withhold the label's file until the client has been told to wait for it.
	slowFile bool
}

func clientTrials() []clientTrial {
	trials := []clientTrial{
		{fault: simulator.OutOfFunds},
		{fault: simulator.AccountRefused},
		{fault: simulator.UpstreamOutage},
		{fault: simulator.MissingPieces},
		{fault: simulator.RefuseGeneric, refused: true},
		{fault: simulator.UnexplainedOutage, dialect: "easypost"},
		{fault: simulator.PaidButFailed, dialect: "easyship", refused: true},
		{dialect: "easypost", slowFile: true},
	}
	for _, rule := range everyFault(1, 1) {
		trials = append(trials, clientTrial{fault: rule.Fault, refused: rule.Fault == simulator.Refuse})
	}
	return trials
}

// The Python example of clients.md knows only the rule for repeating a request. Its own connection fails too.
func TestTheManualsClientOutlastsEveryFault(t *testing.T) {
	t.Parallel()
	trials := clientTrials()
	var toldToWait atomic.Bool
	var entries []string
	var boxes []*carrierBox
	for n, trial := range trials {
		account := cmp.Or(realCarriers[trial.dialect], realCarrier{mode: simulator.Keyed})
		faults := simulator.Faults{Mode: account.mode, LateMS: 500}
		if trial.fault != "" {
			faults.Rules = []simulator.Rule{{Fault: trial.fault, Count: 1}}
		}
		box := startCarrier(t, faults, hooks{around: func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if trial.slowFile && strings.Contains(r.URL.Path, "/files/") && !toldToWait.Load() {
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				}
				next.ServeHTTP(w, r)
			})
		}})
		entry := fmt.Sprintf("{name: a%d, kind: sim, base_url: %q, account: SIM-%[1]d, currency: USD, class: keyed, lookup_processing: 3s}", n, box.url)
		if trial.dialect != "" {
			entry = strings.Replace(account.yaml(fmt.Sprint("a", n), box.url, time.Second), "EP-1", fmt.Sprint("EP-", n), 1)
		}
		boxes, entries = append(boxes, box), append(entries, entry)
	}
	s := newStack(t, nil, settings{
		carriers: writeEntries(t, "a0", entries...), lease: takeoverLease, timeout: takeoverTimeout, env: []string{"CARRIER_SECRET=s3cret"},
	})
	api, _ := s.startAPI(), s.startWorker()

	example := transactionsBlocks(t, "../../docs/integrators/clients.md", "python")[0][1]
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	clients := make([]*exec.Cmd, len(trials))
	for n, trial := range trials {
		service := cmp.Or(realCarriers[trial.dialect].service, "ground")
		program := strings.NewReplacer(
			"1001", fmt.Sprint(n+1),
			`"service": "ground"`, fmt.Sprintf(`"carrier": "a%d", "service": %q, "dimensions_mm": {"length": 300, "width": 200, "height": 100}`, n, service),
			`"country": "US"`, `"country": "US", "phone": "5035550100", "email": "ada@example.com"`,
		).Replace(example)
		clients[n] = exec.CommandContext(ctx, "python3", "-c", program)
		clients[n].Dir, clients[n].Stdout, clients[n].Stderr = t.TempDir(), &strings.Builder{}, &strings.Builder{}
		clients[n].Env = []string{"WAYBILL_URL=" + unreliableProxy(t, api.URL, &toldToWait), "WAYBILL_API_KEY=" + s.key}
		require.NoError(t, clients[n].Start())
	}
	for n, trial := range trials {
		err, about := clients[n].Wait(), fmt.Sprintf("%+v: %s", trial, clients[n].Stderr)
		if trial.refused {
			require.Contains(t, fmt.Sprint(clients[n].Stderr), "'code': 'carrier_rejected'", about)
			require.LessOrEqual(t, len(boxes[n].charges()), 1, about)
			continue
		}
		require.NoError(t, err, about)
		require.Len(t, boxes[n].charges(), 1, about)
		for _, charges := range boxes[n].charges() {
			require.Len(t, charges, 1, about)
			require.Equal(t, "bought: "+charges[0].TrackingNo+"\n", fmt.Sprint(clients[n].Stdout), about)
		}
		require.Regexp(t, "^%PDF", testfile.Read(t, filepath.Join(clients[n].Dir, fmt.Sprintf("label-%d.pdf", n+1))), about)
	}
	require.True(t, toldToWait.Load(), "no download had to be repeated")
}

// unreliableProxy forwards requests to an API. It loses the first response, and replaces the second with an error page of its own.
// It sets toldToWait when the API asks for a download to be repeated.
func unreliableProxy(t *testing.T, api string, toldToWait *atomic.Bool) string {
	t.Helper()
	target, err := url.Parse(api)
	require.NoError(t, err)
	var responses atomic.Int32
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method == http.MethodGet && r.StatusCode == http.StatusConflict {
			toldToWait.Store(true)
		}
		if responses.Add(1) <= 2 {
			return http.ErrAbortHandler
		}
		return nil
	}
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) {
		if responses.Load() == 1 {
			panic(http.ErrAbortHandler)
		}
		http.Error(w, "Bad gateway", http.StatusBadGateway)
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}
