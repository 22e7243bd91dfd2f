package outage

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/simulator"
)

var (
	firstSeed = flag.Uint64("outage.seed", 0, "the first seed of TestGeneratedFailures")
	seedCount = flag.Uint64("outage.seeds", 15, "the number of scenarios in TestGeneratedFailures; any 15 pair each scope with each class")
)

// scope says which orders fail.
type scope string

const (
	oneOrder       scope = "one"
	oneService     scope = "service"
	oneDestination scope = "destination"
	randomShare    scope = "share"
	allOrders      scope = "all"
)

var (
	keyedAccounts  = []account{atSim, keyedConnector, atEasyship}
	lookupAccounts = []account{atUSPS, atEasyPost, atShipEngine, lookupConnector}
	blindAccounts  = []account{atUPS, atFedEx, blindConnector}

	express = map[string]string{
		"sim": "express", "http": "express", "easyship": "express", "usps": "PRIORITY_MAIL", "ups": "02", "fedex": "FEDEX_2_DAY",
		"easypost": "Priority", "shipengine": "usps_priority_mail",
	}
	towns = [][3]string{{"Springfield", "IL", "62701"}, {"Chicago", "IL", "60601"}, {"Austin", "TX", "78701"}, {"Albany", "NY", "12207"}}
)

// scenario is a failure of some of an account's orders, amid other orders.
type scenario struct {
	account account
	scope   scope
	failure failure
	length  time.Duration

	// sold orders precede the failure, and ahead affected ones arrive with it. After silence, others arrive at intervals of gap.
	sold, ahead  int
	silence, gap time.Duration

	// alternative is true if those later orders have a healthy alternative.
	alternative bool
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func drawScenario(seed uint64, rng *rand.Rand) scenario {
	s := scenario{
		account: pick(rng, [][]account{keyedAccounts, lookupAccounts, blindAccounts}[seed%3]...),
		scope:   []scope{oneOrder, oneService, oneDestination, randomShare, allOrders}[seed%5],
		length:  time.Duration(pick(rng, 2, 6, 9, 20)) * time.Minute,
		sold:    rng.IntN(2), ahead: pick(rng, 3, 8, 30), alternative: rng.IntN(3) == 0,
	}
	s.silence, s.gap = pick(rng, time.Second, s.length/2), s.length/6
	if busy := rng.IntN(2) == 0; busy {
		s.sold, s.ahead, s.silence, s.gap = 30, pick(rng, 0, 30, 60, 60, 500), time.Second, s.length/40
	}
	failures := []failure{purchasesFail, purchasesSlowly, purchasesHang, upstream}
	if slices.Contains([]account{atEasyPost, atShipEngine, atEasyship}, s.account) {
		failures = append(failures, internalError, internalError, unexplained, unexplained)
	}
	if s.account == atUPS && s.scope == oneOrder {
		failures = append(failures, shipperRefused, shipperRefused)
	}
	s.failure = pick(rng, failures...)
	if s.scope == oneOrder {
		s.ahead, s.alternative = 1, true
	} else if !s.hasKind() || s.failure == unexplained {
		s.ahead = min(s.ahead, 30)
	}
	return s
}

func (s scenario) hasKind() bool { return s.scope == oneService || s.scope == oneDestination }

func (s scenario) String() string {
	return fmt.Sprintf("%s_%s_%s_%.0fm_%d-sold_%d-ahead", s.account.name, s.scope, s.failure, s.length.Minutes(), s.sold, s.ahead)
}

// TestGeneratedFailures draws which orders fail, how, for how long, and how busy their account is.
func TestGeneratedFailures(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		rng := rand.New(rand.NewPCG(seed, 0))
		s := drawScenario(seed, rng)
		t.Run(fmt.Sprint(seed, "_", s), func(t *testing.T) {
			t.Parallel()
			s.play(t, rng).check(t)
		})
	}
}

// TestFailingOrders has the scenarios that random draws rarely produce.
func TestFailingOrders(t *testing.T) {
	t.Parallel()
	const second, minute = time.Second, time.Minute
	for _, s := range []scenario{
		{account: atUPS, scope: oneService, failure: purchasesFail, length: 11 * minute, ahead: 30, silence: 8 * minute, gap: minute},
		{account: atUPS, scope: oneOrder, failure: shipperRefused, length: 3 * minute, ahead: 1, silence: minute, gap: 20 * second, alternative: true},
		{account: atEasyPost, scope: oneDestination, failure: internalError, length: 2 * minute, sold: 1, ahead: 2, silence: second, gap: 30 * second},
		{account: atEasyPost, scope: oneOrder, failure: internalError, length: 14 * minute, sold: 1, ahead: 1, silence: second, gap: 30 * second},
		{account: atEasyPost, scope: oneOrder, failure: unexplained, length: 2 * minute, sold: 1, ahead: 1, silence: second, gap: 10 * second},
		{account: lookupConnector, scope: allOrders, failure: purchasesFail, length: 9 * minute, ahead: 2, silence: 9 * minute},
		{account: keyedConnector, scope: allOrders, failure: purchasesFail, length: 40 * minute, ahead: 1, silence: 40 * minute},
	} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			s.play(t, rand.New(rand.NewPCG(0, 0))).check(t)
		})
	}
}

// The failing orders differ from the others in nothing that the dispatcher can see.
func TestOrdersBehindABadBatchSell(t *testing.T) {
	t.Parallel()
	const bad, behind = 30, 21
	w := newWorld(t, atUPS)
	w.gateway.subset.Store(newSubset(func(order int) failure { return map[bool]failure{true: purchasesFail}[order < bad] }))
	for _, n := range []int{bad, behind} {
		w.submit(n, good, func(s *accept.Submission) { s.Shipment.ShipTo.Name = fmt.Sprint("Customer ", len(w.orders)) })
		w.run(2*time.Second, time.Second, nil)
	}
	w.run(time.Minute, time.Second, nil)
	require.Len(t, w.gateway.sim.Entries(), behind)
}

func TestAFaultEndsWithItsOnlyOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t, atUPS)
	w.gateway.subset.Store(newSubset(func(int) failure { return shipperRefused }))
	for _, confirmed := range []bool{false, true} {
		w.submit(1, good, func(s *accept.Submission) {
			s.Shipment.ShipTo.Name, s.BuyBy = "Customer 0", w.now().Add(40*time.Second)
		})
		w.run(30*time.Second, 5*time.Second, nil)
		require.True(t, w.hasFault())
		w.run(30*time.Second, 5*time.Second, nil)
		require.Equal(t, len(w.orders), w.count(machine.Rejected))
		require.Equal(t, confirmed, w.hasFault())
	}
}

// history is a scenario as it was played.
type history struct {
	scenario
	w   *world
	rng *rand.Rand

	// affected says, by order, whether the failure applies to it.
	affected        []bool
	began, repaired time.Time

	wasDown bool
}

func newHistory(t *testing.T, s scenario, rng *rand.Rand) *history {
	return &history{scenario: s, w: newWorld(t, s.account), rng: rng}
}

func (s scenario) play(t *testing.T, rng *rand.Rand) *history {
	h := newHistory(t, s, rng)
	w := h.w
	dice := map[int]*rand.Rand{} // Each order has its own, so that the order of concurrent requests does not matter.
	seed := rng.Uint64()
	w.gateway.subset.Store(newSubset(func(order int) failure {
		if dice[order] == nil {
			dice[order] = rand.New(rand.NewPCG(seed, uint64(order)))
		}
		if h.affected[order] && w.now().Before(h.repaired) && (s.scope != randomShare || dice[order].Float64() < 0.3) {
			return s.failure
		}
		return ""
	}))
	h.order(s.sold, false)
	w.run(time.Minute, time.Second, w.finished)
	require.Len(t, w.gateway.sim.Entries(), s.sold)
	w.run(5*time.Second, time.Second, nil)

	h.change(func() { h.began, h.repaired = w.now(), w.now().Add(s.length) })
	h.order(s.ahead, true)
	w.alternative = s.alternative
	for h.wait(s.silence); w.now().Before(h.repaired); h.wait(s.gap) {
		if s.hasKind() && rng.IntN(3) == 0 {
			h.order(1, true)
		}
		h.order(1, false)
	}
	w.run(time.Minute, 2*time.Second, w.finished)
	w.run(time.Hour, 5*time.Second, w.finished)
	return h
}

// change modifies what the gateway reads.
func (h *history) change(apply func()) {
	if s := h.w.gateway.subset.Load(); s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
	}
	apply()
}

func (h *history) wait(d time.Duration) {
	h.w.run(d, 3*time.Second, nil)
	h.wasDown = h.wasDown || h.w.isDown()
}

// order submits orders that are random in everything but what makes them fail.
func (h *history) order(n int, failing bool, changes ...func(*accept.Submission)) {
	h.w.submit(n, good, func(s *accept.Submission) {
		ship, town, isExpress := &s.Shipment, pick(h.rng, towns...), h.rng.IntN(3) == 0
		if h.scope == oneService {
			isExpress = failing
		}
		if h.scope == oneDestination && failing {
			town = [3]string{"Denver", "CO", pick(h.rng, "80202", "80203")}
		}
		if isExpress {
			ship.Service = express[h.account.kind]
		}
		ship.ShipTo = carrier.Address{
			Name: fmt.Sprint("Customer ", len(h.affected)), Street1: good, City: town[0], State: town[1], PostalCode: town[2],
			Country: "US", Phone: ship.ShipTo.Phone, Email: ship.ShipTo.Email,
		}
		s.CallerID, s.Priority = pick(h.rng, "shop", "shop", "outlet"), pick(h.rng, "", "", "", query.PriorityHigh)
		for _, change := range changes {
			change(s)
		}
		h.change(func() { h.affected = append(h.affected, failing || h.scope == randomShare || h.scope == allOrders) })
	})
}

func (h *history) isBlind() bool { return h.account.mode == simulator.Blind }
