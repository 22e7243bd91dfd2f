package outbox

import (
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/settle"
)

func (b *testBundle) reconsider() int {
	b.t.Helper()
	n, err := b.buyer.Reconsider(b.t.Context())
	require.NoError(b.t, err)
	return n
}

// paidInDoubt returns an order whose label was sold, but whose response was lost.
func (b *testBundle) paidInDoubt() uuid.UUID {
	b.t.Helper()
	_, id := b.accepted()
	b.carrier.will(soldButLost())
	_ = b.work(id)
	return id
}

func TestReviewEndsWhenTheAccountReturns(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]carrier.Capabilities{"Lookup": byLookup, "Keyed": keyed} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			id, settled := b.paidInDoubt(), b.paidInDoubt()
			without := b.removeSim(newFakeCarrier(t, keyed))
			require.NoError(t, errors.Join(without.work(id), without.work(settled)))
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
			require.Zero(t, without.reconsider())
			require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{IntentID: settled, Verdict: settle.GiveUp, Actor: "ops", Why: "voided"}))

			require.Equal(t, 1, b.reconsider())
			require.Equal(t, 1, b.row(id).Jobs)
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Purchased, b.intent(id).State)
			require.Equal(t, machine.Failed, b.intent(settled).State, "a settlement is final")
			require.Equal(t, 2, b.carrier.charges())
		})
	}
}

func TestReviewEndsWhenTheOptionsAreRolledBack(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	options := func(sum int32) {
		b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, OptionsSum: sum}})
	}
	options(1)
	id := b.paidInDoubt()
	options(3)
	require.NoError(t, b.work(id))
	require.Zero(t, b.reconsider())
	options(1)
	require.Equal(t, 1, b.reconsider())

	options(3)
	require.NoError(t, b.work(id))
	options(1)
	require.Zero(t, b.reconsider(), "workers that disagree must not pass it back and forth")
	b.exec(`UPDATE carrier_calls SET recorded_at = recorded_at - interval '6 minutes'`)
	require.Equal(t, 1, b.reconsider())
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.intent(id).State)
}

func TestAnEarlierReleasesReviewOfAnUnsoldOrderEnds(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup, func(c *Config) { c.Policy.MaxChargeableCalls = 1 })
	_, id := b.accepted()
	b.carrier.will(reply{answer: unreadable()})
	b.workOn(id, 10)
	b.exec(`UPDATE label_intents SET unreadable = false`)
	require.Equal(t, 1, b.reconsider())
	b.workOn(id, 10)
	require.Equal(t, machine.Failed, b.intent(id).State)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestAnEarlierReleasesReviewStaysIfAResponseShowedASale(t *testing.T) {
	t.Parallel()
	for _, evidence := range []string{`reason = 'sold_before'`, `tracking_no = 'T1'`, `carrier_label_id = 'L1'`} {
		b := setup(t, byLookup, func(c *Config) { c.Policy.MaxChargeableCalls = 1 })
		_, id := b.accepted()
		b.carrier.will(reply{answer: unreadable()})
		b.workOn(id, 10)
		b.exec(`UPDATE label_intents SET unreadable = false; UPDATE carrier_calls SET ` + evidence + ` WHERE kind = 'buy'`)
		require.Zero(t, b.reconsider(), evidence)
	}
}

func TestReviewEndsWhenALimitLifts(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup, func(c *Config) { c.Policy.MaxChargeableCalls = 1 })
	_, id := b.accepted()
	b.carrier.will(reply{answer: unreadable()})
	b.workOn(id, 10)
	require.Equal(t, "chargeable_calls_spent", b.intent(id).LastReason)
	require.Zero(t, b.reconsider())

	raised := setupOn(t, b.db, b.carrier)
	require.Equal(t, 1, raised.reconsider())
	raised.workOn(id, 10)
	require.Equal(t, machine.Purchased, b.intent(id).State)
}

func TestReviewEndsWhenLookupsWorkAgain(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup, func(c *Config) { c.Policy.MaxFailedLookups = 2 })
	id := b.paidInDoubt()
	b.carrier.findErr = errors.New("503")
	b.workOn(id, 3)
	later := func() { b.exec(`UPDATE carrier_calls SET recorded_at = recorded_at - interval '6 minutes'`) }
	require.Zero(t, b.reconsider())

	later()
	require.Equal(t, 1, b.reconsider())
	require.NoError(t, b.work(id))
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy, "one failure is enough to return it")

	later()
	b.carrier.findErr = nil
	require.Equal(t, 1, b.reconsider())
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.intent(id).State)
}

func TestReviewStaysWhereOnlyAPersonCanDecide(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	id := b.paidInDoubt()
	require.Zero(t, b.reconsider())
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)

	b.carrier.caps = byLookup
	require.Equal(t, 1, b.reconsider(), "the account now has lookups")
	b.carrier.sold[b.intent(id).Reference][0].Service = "another"
	require.NoError(t, b.work(id))
	b.exec(`UPDATE carrier_calls SET recorded_at = recorded_at - interval '1 day'`)
	require.Zero(t, b.reconsider())
	require.Equal(t, 1, b.carrier.callCount())
}

func TestReviewEndsWhenTheAccountGainsASearch(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true})
	search := b.carrier.caps.Search
	b.carrier.caps.Search = nil
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, OptionsSum: 1}})
	b.carrier.will(soldButLost())
	require.NoError(t, b.work(b.id))
	require.Zero(t, b.reconsider())

	b.carrier.caps.Search = search // Turning a search on changes the account's options.
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, OptionsSum: 3}})
	require.Equal(t, 1, b.reconsider())
	require.NoError(t, b.work(b.id))
	require.Equal(t, machine.Purchased, b.step().State)
}
