package outage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/machine"
	"waybill/simulator"
)

// traffic is the number of orders in each phase of an outage.
type traffic struct {
	name        string
	sold        int  // just before it
	inFlight    int  // when it begins
	wave        int  // five seconds later
	spread      int  // evenly over the rest, with the last at the moment of the repair
	alternative bool // Orders during the outage have a healthy alternative.
}

var (
	quiet         = traffic{name: "quiet", sold: 1, wave: 3, spread: 1}
	busy          = traffic{name: "busy", sold: 30, inFlight: 8, wave: 15, spread: 6}
	steady        = traffic{name: "steady", sold: 1, wave: 3, spread: 80}
	quietFailover = traffic{name: "quiet-failover", sold: 1, wave: 3, spread: 30, alternative: true}
	busyFailover  = traffic{name: "busy-failover", sold: 60, inFlight: 8, wave: 30, spread: 24, alternative: true}

	// threeOrders are all that the account has ever had, so no other order can show that it works again.
	threeOrders = traffic{name: "three-orders", wave: 3}
)

type outage struct {
	account account
	failure failure
	minutes int
	traffic traffic
}

func TestOutage(t *testing.T) {
	t.Parallel()
	runOutages(t, []outage{
		{atEasyPost, unexplained, 1, busy},
		{atUSPS, purchasesFail, 5, threeOrders},
		{atUPS, purchasesSlowly, 1, traffic{name: "wave", sold: 50, wave: 30, alternative: true}},
		{atUPS, purchasesFail, 5, traffic{name: "steady", sold: 1, spread: 30}},
	})
}

func TestShortOutage(t *testing.T) {
	t.Parallel()
	runOutages(t, []outage{{keyedConnector, refused, 1, quiet}})
}

// TestOutageAtEveryAccount adds to the tests above. Together, they pair each account with the main failures, lengths and traffic.
func TestOutageAtEveryAccount(t *testing.T) {
	t.Parallel()
	runOutages(t, []outage{
		{atEasyPost, upstream, 1, traffic{name: "first-wave", wave: 100}},
		{atEasyPost, unexplained, 20, traffic{name: "first-wave", wave: 30}},
		{atEasyPost, allRoutes, 20, threeOrders},
		{atEasyPost, upstream, 120, busy},
		{atEasyPost, unexplained, 120, quiet},
		{atEasyPost, purchasesFail, 20, busy},
		{atEasyPost, refused, 1, quiet},
		{atEasyPost, unexplained, 20, quietFailover},

		{atShipEngine, allRoutes, 1, busy},
		{atShipEngine, purchasesFail, 120, quiet},
		{atShipEngine, refused, 20, busy},
		{atShipEngine, upstream, 20, quiet},
		{atShipEngine, unexplained, 20, busy},
		{atShipEngine, mostPurchasesFail, 20, steady},

		{atEasyship, allRoutes, 120, quiet},
		{atEasyship, purchasesFail, 1, busy},
		{atEasyship, refused, 20, quiet},
		{atEasyship, upstream, 20, busy},
		{atEasyship, unexplained, 1, quiet},

		{atUSPS, allRoutes, 120, busy},
		{atUSPS, purchasesFail, 20, quiet},
		{atUSPS, refused, 20, busy},
		{atUSPS, upstream, 1, quiet},
		{atUSPS, mostPurchasesFail, 20, steady},

		{atSim, allRoutes, 20, busy},
		{atSim, purchasesFail, 1, quiet},
		{atSim, refused, 120, busy},

		{keyedConnector, allRoutes, 20, busy},
		{keyedConnector, purchasesFail, 120, quiet},
		{keyedConnector, upstream, 20, quiet},

		{lookupConnector, allRoutes, 1, quiet},
		{lookupConnector, purchasesFail, 120, busy},
		{lookupConnector, refused, 120, quiet},
		{lookupConnector, upstream, 20, busy},

		{atUPS, purchasesSlowly, 1, traffic{name: "large-wave", sold: 200, wave: 200, alternative: true}},
		{atUPS, purchasesHang, 2, traffic{name: "order-a-second", sold: 60, spread: 115, alternative: true}},
		{atUPS, allRoutes, 120, quietFailover},
		{atUPS, upstream, 20, busy},
		{atUPS, refused, 20, quiet},

		{atFedEx, purchasesFail, 120, busyFailover},
		{atFedEx, upstream, 20, quietFailover},
		{atFedEx, refused, 1, busyFailover},
		{atFedEx, allRoutes, 20, busy},
		{atFedEx, purchasesFail, 1, busy},

		{blindConnector, allRoutes, 1, busyFailover},
		{blindConnector, purchasesFail, 20, quietFailover},
		{blindConnector, upstream, 120, busyFailover},
		{blindConnector, purchasesFail, 20, busy},
		{blindConnector, refused, 120, quiet},
	})
}

func runOutages(t *testing.T, outages []outage) {
	t.Helper()
	for _, o := range outages {
		t.Run(fmt.Sprintf("%s_%s_%dm_%s", o.account.name, o.failure, o.minutes, o.traffic.name), func(t *testing.T) {
			t.Parallel()
			o.run(t)
		})
	}
}

func (o outage) length() time.Duration { return time.Duration(o.minutes) * time.Minute }

// resumeLimit is the time from the repair to the first sale. It allows for one idle round and the purchase itself.
func (o outage) resumeLimit() time.Duration {
	limit := 30 * time.Second
	if slices.Contains([]failure{purchasesFail, purchasesSlowly, purchasesHang}, o.failure) {
		limit = min(o.length(), 5*time.Minute)
	}
	return limit + time.Second + latency
}

// play runs the outage up to its repair, and returns the number of purchases that were in flight when it began.
func (o outage) play(w *world) (inFlight int) {
	w.order(o.traffic.sold, good)
	w.run(time.Minute, time.Second, w.finished)
	require.Len(w.t, w.gateway.sim.Entries(), o.traffic.sold)
	w.alternative = o.traffic.alternative
	w.order(o.traffic.inFlight, good)
	w.run(latency/2, latency, nil)
	inFlight = w.gateway.fail(o.failure)
	require.Equal(w.t, o.traffic.inFlight, inFlight)

	const beforeWave = 5 * time.Second
	w.run(beforeWave, time.Second, nil)
	w.order(o.traffic.wave, good)
	parts := max(o.traffic.spread, 1)
	part := ((o.length() - beforeWave) / time.Duration(parts)).Round(time.Millisecond)
	for i := range parts {
		// Long steps save CPU time. Just before the repair, they would leave a probe overdue and so hide a slow recovery.
		var fine time.Duration
		if i == parts-1 {
			fine = min(part, 40*time.Second)
		}
		w.run(part-fine, max(time.Second, o.length()/240), nil)
		w.run(fine, time.Second, nil)
		w.order(min(o.traffic.spread, 1), good)
	}
	w.gateway.fail("")
	return inFlight
}

func (o outage) run(t *testing.T) {
	w := newWorld(t, o.account)
	inFlight := o.play(w)
	repaired := w.now()
	sales := func() []simulator.Entry { return w.gateway.sim.Entries()[o.traffic.sold:] }
	require.Equal(t, o.failure == mostPurchasesFail, len(sales()) > 0, "only a partial outage has sales")
	w.run(o.resumeLimit(), time.Second, func() bool { return w.finished() || len(sales()) > 0 })
	w.run(15*time.Minute, 5*time.Second, w.finished)

	resumed, inTime := "never", false
	if len(sales()) > 0 {
		after := sales()[0].At.Sub(repaired)
		resumed, inTime = after.String(), after <= o.resumeLimit()
	}
	rejected, failed, reviews := w.count(machine.Rejected), w.count(machine.Failed), len(w.reviews)
	t.Logf("rejected=%d failed=%d reviews=%d waiting=%d resumed=%s", rejected, failed, reviews, w.waiting, resumed)
	w.checkLedgers()
	require.Zero(t, rejected, "rejected orders")
	var lastCalls int
	if o.failure == purchasesFail && o.traffic == quiet && slices.Contains(lookupAccounts, o.account) {
		lastCalls = o.minutes / 15 // No probe shows the outage, and no other order can test the account.
	}
	require.LessOrEqual(t, failed, lastCalls, "failed orders")
	require.Zero(t, w.waiting, "orders that still wait 15 minutes after the repair")
	require.True(t, inTime || o.traffic.alternative, "sales must resume within %s", o.resumeLimit())
	switch {
	case o.account.mode != simulator.Blind:
		require.Zero(t, reviews, "reviews")
	case o.traffic.alternative:
		const doubtBudget = 10
		hours := (o.minutes + 59) / 60
		require.LessOrEqual(t, reviews, inFlight+doubtBudget*hours, "reviews")
	}
}
