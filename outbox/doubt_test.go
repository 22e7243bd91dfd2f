package outbox

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/connector"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
)

// probed is a carrier that records its quotes.
type probed struct {
	*fakeCarrier

	quoted []carrier.Shipment
	err    error
}

func (c *probed) Rates(_ context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	c.quoted = append(c.quoted, s)
	if c.err != nil {
		return nil, c.err
	}
	return []carrier.Rate{{Service: s.Service}}, nil
}

// exhaustDoubt puts orders in doubt until the account stops, with the backoff of a long outage.
func (b *testBundle) exhaustDoubt() {
	b.t.Helper()
	for range policy.DefaultDoubtBudget / 2 {
		_, id := b.accepted()
		b.carrier.will(neverSold())
		require.NoError(b.t, b.work(id))
	}
	b.exec(`UPDATE dispatch_accounts SET memory = memory || jsonb_build_object('down_at', now() - interval '1 hour')`)
}

func TestOverItsDoubtBudgetAnAccountGetsNoOrders(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, blind)
	b.exhaustDoubt()
	calls := b.carrier.callCount()

	moved := b.accept(s).IntentID
	require.NoError(t, b.work(moved))
	require.Equal(t, 1, spare.charges())
	require.Equal(t, []string{"skipped sim carrier_down", "failed_over spare failed_over"}, b.decisions(moved))

	waiting := b.parked()
	require.Equal(t, "carrier_down", b.waiting(waiting).Reason)
	require.Equal(t, calls, b.carrier.callCount())

	health := func() policy.Health {
		all, err := b.box.Accounts.List(t.Context())
		require.NoError(t, err)
		return all[0].Health
	}
	require.NoError(t, b.box.Accounts.Register(t.Context(), "sim", 0))
	require.Equal(t, []any{policy.Down, "too many orders are in doubt"}, []any{health().State, health().Cause})
	require.WithinDuration(t, time.Now().Add(4*time.Minute), health().NextTrial, time.Minute)

	b.resume("sim")
	require.Equal(t, policy.Recovering, health().State)
	require.Equal(t, []uuid.UUID{waiting}, b.released())
	require.NoError(t, b.work(waiting))
	require.Equal(t, machine.Purchased, b.intent(waiting).State)
	require.Zero(t, health())
	require.Equal(t, 1, b.count(`SELECT count(*) FROM audit_log WHERE subject = 'sim'`))
}

func TestAProbeEndsTheBackoff(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	c := &probed{fakeCarrier: b.carrier, err: errors.New("503")}
	b.use(map[string]purchase.Account{"sim": {Carrier: c, Timeout: time.Second}})
	b.exhaustDoubt()
	packer := b.parked(func(s *accept.Submission) { s.Priority = query.PriorityHigh })
	bulk := b.parked()

	require.Empty(t, slices.Concat(b.released(), b.released()))
	require.Len(t, c.quoted, 1)
	require.Equal(t, submission().Shipment.ShipTo, c.quoted[0].ShipTo)

	c.err = nil
	b.age(bulk, time.Minute)
	require.Equal(t, []uuid.UUID{bulk}, slices.Concat(b.released(), b.released()))
	require.NoError(t, b.work(bulk))
	require.Equal(t, []uuid.UUID{packer}, b.released())
}

func TestAProbeQuotesASaleRatherThanTheFailingOrder(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	c := &probed{fakeCarrier: b.carrier}
	b.use(map[string]purchase.Account{"sim": {Carrier: c, Timeout: time.Second}})
	sold := submission()
	sold.Shipment.WeightG++
	require.NoError(t, b.work(b.accept(sold).IntentID))
	b.exhaustDoubt()
	b.parked()
	require.Empty(t, slices.Concat(b.released(), b.released()))
	require.Equal(t, sold.Shipment.WeightG, c.quoted[0].WeightG)
}

func TestAnOrdersLastCallIsNotSpentOnATrial(t *testing.T) {
	t.Parallel()
	for name, otherOrderComes := range map[string]bool{"AnotherOrderTestsTheAccount": true, "NoOtherOrderComes": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, byLookup)
			c := &probed{fakeCarrier: b.carrier}
			b.use(map[string]purchase.Account{"sim": {Carrier: c, Timeout: time.Second}})
			b.carrier.will(slices.Repeat([]reply{neverSold()}, 3)...)
			_, id := b.accepted()
			for i := 0; i < 10 && b.carrier.callCount() < 2; i++ {
				b.workOn(id, 1)
			}
			_, other := b.accepted()
			require.Error(t, b.work(other))
			for i := 0; i < 10 && b.row(id).Jobs > 0; i++ {
				b.workOn(id, 1)
			}
			b.age(id, 5*time.Minute) // Any other call's backoff would have ended.
			require.Empty(t, slices.Concat(b.released(), b.released()))
			require.NotEmpty(t, c.quoted, "the probe has succeeded, but purchases may still fail")
			require.Equal(t, "carrier_down", b.waiting(id).Reason)
			require.Equal(t, 3, b.carrier.callCount())

			if otherOrderComes {
				b.attempted()
			} else {
				b.age(id, 10*time.Minute)
			}
			require.Equal(t, []uuid.UUID{id}, b.released())
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Purchased, b.intent(id).State)
		})
	}
}

// rateless is an account behind a connector that does not declare rates.
type rateless struct {
	*fakeCarrier
	connectorMethods

	err error
}

// connectorMethods supplies the methods that the test does not call.
type connectorMethods interface {
	Refresh(ctx context.Context) (*connector.Declaration, error)
	Adopt(d *connector.Declaration)
	Bind(recorded carrierkind.Environment)
	Mismatch() error
	AsDeclared() connector.Account
}

func (*rateless) Declared() *connector.Declaration { return new(connector.Declaration) }

func (c *rateless) Probe(context.Context) error { return c.err }

func TestAConnectorWithoutRatesIsProbedToo(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	c := &rateless{fakeCarrier: b.carrier, err: context.DeadlineExceeded}
	b.use(map[string]purchase.Account{"sim": {Carrier: c, Timeout: time.Second}})
	b.exhaustDoubt()
	bulk := b.parked()

	require.Empty(t, slices.Concat(b.released(), b.released()))

	c.err = nil
	b.age(bulk, time.Minute)
	require.Equal(t, []uuid.UUID{bulk}, slices.Concat(b.released(), b.released()))
}

func TestSearchesThatDeliverUseNoDoubtBudget(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true})
	for range policy.DefaultDoubtBudget - 2 {
		b.carrier.will(soldButLost())
		require.NoError(t, b.work(b.id))
		require.Equal(t, machine.Purchased, b.step().State)
		b.order, b.id = b.accepted()
	}
}

func TestAReleasedOrderIsNotSentOnceItsAccountIsDown(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.pause("sim")
	id := b.parked()
	b.resume("sim")
	require.Equal(t, []uuid.UUID{id}, b.released())
	for range policy.DownAfter {
		_, other := b.accepted()
		b.carrier.will(reply{answer: unknown})
		requireRetry(t, b.work(other))
	}
	b.requireParks(id)
}

func TestABusyBlindAccountReplacesOnlyItsSales(t *testing.T) {
	t.Parallel()
	var now atomic.Pointer[time.Time]
	now.Store(new(time.Now()))
	b := setup(t, blind, func(c *Config) { c.Now = func() time.Time { return *now.Load() } })
	b.warm()
	uncounted := func() bool {
		permit, err := b.box.dispatcher.Unmetered(t.Context(), dispatch.Account{Name: "sim"}, policy.Purchase)
		require.NoError(t, err)
		return permit != nil
	}
	require.False(t, uncounted())
	b.attempted()
	require.Equal(t, []bool{true, false}, []bool{uncounted(), uncounted()})
	b.attempted()
	now.Store(new(now.Load().Add(2 * time.Second)))
	require.False(t, uncounted())
}

func TestChargesThatAnOutageSpoilsStopTheAccount(t *testing.T) {
	t.Parallel()
	b := setup(t, canVoid(keyed))
	for _, outage := range []bool{false, true} {
		for range policy.DefaultDoubtBudget / 2 {
			label := &carrier.Label{ID: uuid.New().String(), Cost: carrier.Money{Cents: 600, Currency: "USD"}, Failure: "No label."}
			b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodePaidButFailed, Label: label, Outage: outage}})
			b.attempted()
		}
		require.Equal(t, outage, b.count(`SELECT count(*) FROM dispatch_accounts WHERE down`) == 1)
	}
}
