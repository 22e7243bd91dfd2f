package outbox

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/internal/contract/connector"
	"waybill/outbox/internal/dispatch/policy"
)

// probed is a carrier that records its quotes.
type probed struct {
	*fakeCarrier

	quoted []carrier.Shipment
	err    error
}

func (c *probed) Rates(_ context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	c.quoted = append(c.quoted, s)
	return nil, c.err
}

// exhaustDoubt puts orders in doubt until the account stops.
func (b *testBundle) exhaustDoubt() {
	b.t.Helper()
	for range policy.DefaultDoubtBudget / 2 {
		_, id := b.accepted()
		b.carrier.will(neverSold())
		require.NoError(b.t, b.work(id))
	}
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

	b.resume("sim")
	require.Equal(t, []uuid.UUID{waiting}, b.released())
	require.NoError(t, b.work(waiting))
	require.Equal(t, Purchased, b.intent(waiting).State)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM audit_log WHERE subject = 'sim'`))
}

func TestAProbeComesBeforeTheTrial(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	c := &probed{fakeCarrier: b.carrier, err: errors.New("503")}
	b.use(map[string]Account{"sim": {Carrier: c, Timeout: time.Second}})
	b.exhaustDoubt()
	packer := b.parked(func(s *Submission) { s.Priority = PriorityHigh })
	bulk := b.parked()

	b.age(bulk, time.Minute)
	require.Empty(t, slices.Concat(b.released(), b.released()))
	require.Len(t, c.quoted, 1)
	require.Equal(t, submission().Shipment.ShipTo, c.quoted[0].ShipTo)

	c.err = nil
	b.age(bulk, time.Minute)
	require.Equal(t, []uuid.UUID{bulk}, slices.Concat(b.released(), b.released()))
	require.NoError(t, b.work(bulk))
	require.Equal(t, []uuid.UUID{packer}, b.released())
}

func TestAnOrdersLastCallIsNotSpentOnATrial(t *testing.T) {
	t.Parallel()
	for name, otherOrderComes := range map[string]bool{"AnotherOrderTestsTheAccount": true, "NoOtherOrderComes": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, byLookup)
			c := &probed{fakeCarrier: b.carrier}
			b.use(map[string]Account{"sim": {Carrier: c, Timeout: time.Second}})
			b.carrier.will(slices.Repeat([]reply{neverSold()}, policy.DownAfter)...)
			_, id := b.accepted()
			for i := 0; i < 10 && b.carrier.callCount() < 2; i++ {
				b.workOn(id, 1)
			}
			for range policy.DownAfter - 2 {
				_, other := b.accepted()
				require.Error(t, b.work(other))
			}
			for i := 0; i < 10 && b.row(id).Jobs > 0; i++ {
				b.workOn(id, 1)
			}
			require.Empty(t, slices.Concat(b.released(), b.released()))
			require.Len(t, c.quoted, 1, "the probe has succeeded, but purchases may still fail")
			require.Equal(t, "carrier_down", b.waiting(id).Reason)
			require.Equal(t, policy.DownAfter, b.carrier.callCount())

			if otherOrderComes {
				b.attempted()
			} else {
				b.exec(`UPDATE dispatch_accounts SET memory = memory || jsonb_build_object('last_purchase', now() - interval '31 minutes')`)
			}
			require.Equal(t, []uuid.UUID{id}, b.released())
			require.NoError(t, b.work(id))
			require.Equal(t, Purchased, b.intent(id).State)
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
	Mismatch() error
	AsDeclared() connector.Account
}

func (*rateless) Declared() *connector.Declaration { return new(connector.Declaration) }

func (c *rateless) Probe(context.Context) error { return c.err }

func TestAConnectorWithoutRatesIsProbedToo(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	c := &rateless{fakeCarrier: b.carrier, err: context.DeadlineExceeded}
	b.use(map[string]Account{"sim": {Carrier: c, Timeout: time.Second}})
	b.exhaustDoubt()
	bulk := b.parked()

	b.age(bulk, time.Minute)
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
		require.Equal(t, Purchased, b.step().State)
		b.order, b.id = b.accepted()
	}
}
