// Package simbench connects an adapter to the simulator, for the test suites of [carriertest].
package simbench

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/simulator"
)

// Config configures the simulator of a bench.
type Config struct {
	Mode   simulator.Mode
	Secret string // the credentials that the adapter must send

	// Purchase reports whether a request is a purchase. Only purchases are intercepted. If it is nil, all requests are.
	Purchase func(*http.Request) bool

	// Now is the simulator's clock.
	Now func() time.Time
}

// PostTo is a [Config.Purchase] for a carrier that sells at one path only.
func PostTo(path string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == http.MethodPost && r.URL.Path == path }
}

// New starts a simulator with its own ledger, which stops with the test. It builds the adapter twice: for the simulator's
// URL, and for an unreachable one. Neither URL has a path.
func New(t *testing.T, cfg Config, shipment carrier.Shipment, adapter func(baseURL string) carrier.Carrier) carriertest.Bench {
	t.Helper()
	hanging := make(chan struct{}, 1)
	server, err := simulator.Open(simulator.Config{
		LedgerPath: filepath.Join(t.TempDir(), "ledger.jsonl"),
		Secret:     cfg.Secret,
		Faults:     simulator.Faults{Mode: cfg.Mode},
		Now:        cfg.Now,
		OnHang:     func() { hanging <- struct{}{} },
	})
	require.NoError(t, err)
	var intercept atomic.Pointer[http.Handler]
	var overhear atomic.Pointer[func(*http.Request)]
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if tell := overhear.Load(); tell != nil {
			(*tell)(r)
		}
		if cfg.Purchase == nil || cfg.Purchase(r) {
			if h := intercept.Swap(nil); h != nil {
				(*h).ServeHTTP(w, r)
				return
			}
		}
		server.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		server.Drain()
		front.Close()
		require.NoError(t, server.Close())
	})
	return carriertest.Bench{
		Carrier:     adapter(front.URL),
		Unreachable: adapter("http://" + carriertest.Nowhere(t)),
		Shipment:    shipment,
		Fail: func(f carriertest.Fault) {
			rule := simulator.Rule{Fault: simulator.Fault(f), Count: 1}
			require.NoError(t, server.SetFaults(simulator.Faults{Rules: []simulator.Rule{rule}}))
		},
		FailVoid: func(f carriertest.Fault) {
			rule := simulator.Rule{Fault: simulator.Fault(f), Count: 1}
			require.NoError(t, server.SetFaults(simulator.Faults{VoidRules: []simulator.Rule{rule}}))
		},
		Intercept: func(h http.Handler) { intercept.Store(&h) },
		Overhear:  func(tell func(*http.Request)) { overhear.Store(&tell) },
		Charges:   func(reference string) []carriertest.Charge { return charges(server, reference) },
		Hanging:   hanging,
		Handover:  handover(t, server),
	}
}

func charges(server *simulator.Server, reference string) []carriertest.Charge {
	var found []carriertest.Charge
	for _, e := range server.Entries() {
		if e.Kind == simulator.Charge && e.Reference == reference {
			found = append(found, carriertest.Charge{
				TrackingNo: e.TrackingNo,
				Cost:       carrier.Money{Cents: e.AmountCents, Currency: e.Currency},
			})
		}
	}
	return found
}

func handover(t *testing.T, server *simulator.Server) carriertest.Handover {
	set := func(f simulator.Faults) { require.NoError(t, server.SetFaults(f)) }
	once := func(f carriertest.Fault) []simulator.Rule {
		return []simulator.Rule{{Fault: simulator.Fault(f), Count: 1}}
	}
	return carriertest.Handover{
		FailManifest: func(f carriertest.Fault) { set(simulator.Faults{ManifestRules: once(f)}) },
		FailTracking: func(f carriertest.Fault) { set(simulator.Faults{TrackRules: once(f)}) },
		LoseParcels:  func() { set(simulator.Faults{TrackMiss: 1}) },
		Scan:         func(trackingNo string) { require.NoError(t, server.Scan(trackingNo)) },
		Track: func(trackingNo string, kind carrier.EventKind) {
			require.NoError(t, server.Track(trackingNo, string(kind)))
		},
		Manifested: func() (numbers []string) {
			for _, form := range server.Manifests() {
				numbers = append(numbers, form.TrackingNos...)
			}
			return numbers
		},
		Pieces: func(reference string) (numbers []string) {
			for _, e := range server.Entries() {
				switch {
				case e.Reference != reference:
				case e.Kind == simulator.Charge:
					numbers = append(numbers, e.TrackingNos()...)
				default:
					numbers = slices.DeleteFunc(numbers, func(no string) bool { return slices.Contains(e.TrackingNos(), no) })
				}
			}
			return numbers
		},
	}
}
