package outage

import (
	"cmp"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/carriertest"
	"waybill/simulator"
)

// failure is the form of an outage. The zero value is a healthy carrier.
type failure string

const (
	allRoutes   failure = "all-503"
	refused     failure = "connection-refused"
	upstream    failure = "upstream"
	unexplained failure = "upstream-unexplained"

	// With these failures, quotes and lookups work.
	purchasesFail   failure = "purchases-503"
	purchasesSlowly failure = "purchases-slow-500"
	purchasesHang   failure = "purchases-hang"

	// mostPurchasesFail lets every fourth purchase through.
	mostPurchasesFail failure = "most-purchases-503"
)

var simulatorFaults = map[failure]simulator.Faults{
	allRoutes:       {Unavailable: true},
	upstream:        {Rules: []simulator.Rule{{Fault: simulator.UpstreamOutage}}},
	unexplained:     {Rules: []simulator.Rule{{Fault: simulator.UnexplainedOutage}}},
	internalError:   {Rules: []simulator.Rule{{Fault: simulator.UnexplainedOutage}}},
	shipperRefused:  {Rules: []simulator.Rule{{Fault: simulator.UpstreamOutage}}},
	noSerials:       {Rules: []simulator.Rule{{Fault: simulator.AccountRefused}}},
	purchasesSlowly: {Rules: []simulator.Rule{{Fault: simulator.ErrorBeforeCharge}}},
}

// latency is the simulated time that a purchase normally takes. Other requests take none.
const latency = 500 * time.Millisecond

// gateway stands in front of the simulator. It keeps each purchase in flight until the simulated clock reaches its end.
type gateway struct {
	t       *testing.T
	sim     *simulator.Server
	account account
	now     func() time.Time
	timeout time.Duration
	address string
	server  *httptest.Server

	// active counts the jobs that have not ended and are not waiting here. The clock moves only while there is none.
	active sync.WaitGroup

	// subset is nil if the failure applies to all orders.
	subset atomic.Pointer[subset]

	mu       sync.Mutex
	failure  failure
	inFlight []call
	ended    int
}

type call struct {
	ends    time.Time
	release chan struct{}
}

func newGateway(t *testing.T, sim *simulator.Server, a account, now func() time.Time) *gateway {
	t.Helper()
	g := &gateway{t: t, sim: sim, account: a, now: now, address: carriertest.Nowhere(t)}
	g.listen()
	t.Cleanup(func() { g.server.Close() })
	return g
}

func (g *gateway) listen() {
	listener, err := new(net.ListenConfig).Listen(g.t.Context(), "tcp", g.address)
	require.NoError(g.t, err)
	g.server = &httptest.Server{Listener: listener, Config: &http.Server{Handler: g, ReadHeaderTimeout: time.Minute}}
	g.server.Start()
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	sells, _ := path.Match(g.account.base+g.account.purchases, r.URL.Path)
	sells = sells && r.Method == http.MethodPost
	var order int
	var f failure
	some := g.subset.Load()
	if some != nil {
		order, f = some.identify(r, sells)
	}
	if sells {
		f = g.delay(f)
	}
	switch {
	case sells && (f == purchasesFail || f == mostPurchasesFail):
		http.Error(w, "Service Unavailable", http.StatusServiceUnavailable)
	case sells && (f == purchasesHang || f == refused):
		panic(http.ErrAbortHandler)
	case some == nil:
		g.sim.ServeHTTP(w, r)
	default:
		if err := some.serve(g.sim, w, r, order, f); err != nil {
			g.t.Error(err)
		}
	}
}

// delay waits for the end of a purchase, and returns the failure that applies to it. own is the failure of its order, if any.
func (g *gateway) delay(own failure) failure {
	g.mu.Lock()
	began := cmp.Or(own, g.failure)
	takes := map[failure]time.Duration{purchasesSlowly: 3 * time.Second, purchasesHang: g.timeout}[began]
	c := call{g.now().Add(max(takes, latency)), make(chan struct{})}
	g.inFlight = append(g.inFlight, c)
	g.mu.Unlock()
	g.active.Done()
	<-c.release
	if began == purchasesHang {
		return began
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ended++; g.failure == mostPurchasesFail && g.ended%4 == 0 {
		return ""
	}
	return cmp.Or(own, g.failure)
}

// respond ends the purchases that are due by the given time, waits for their jobs, and returns their number.
func (g *gateway) respond(until time.Time) (n int) {
	defer g.active.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inFlight = slices.DeleteFunc(g.inFlight, func(c call) bool {
		if c.ends.After(until) {
			return false
		}
		n++
		g.active.Add(1)
		close(c.release)
		return true
	})
	return n
}

func (g *gateway) drain() { g.respond(g.now().Add(g.timeout)) }

// fail starts or ends an outage, and returns the number of purchases in flight.
func (g *gateway) fail(f failure) int {
	require.NoError(g.t, g.sim.SetFaults(simulatorFaults[f]))
	g.mu.Lock()
	previous, inFlight := g.failure, len(g.inFlight)
	g.failure = f
	g.mu.Unlock()
	if f == refused {
		g.drain()
		g.server.Close()
	} else if previous == refused {
		g.listen()
	}
	return inFlight
}
