package outbox

import (
	"context"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/settle"
)

// TestTheLabelBeforeIsNotTheReprints: the carrier shows one label for the parcel, and a person takes it for the
// reprint's. As that of the reprint it would be voided as the label before, and the parcel would have none.
func TestTheLabelBeforeIsNotTheReprints(t *testing.T) {
	t.Parallel()
	for name, spelled := range map[string]struct{ account, id string }{
		"AsItIs":       {"SIM-1", ""},
		"OtherAccount": {"sim-1", ""},
		"OtherID":      {"SIM-1", "what the portal calls it"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v, was := setupVoiding(t)
			id := v.left(reprintOf(v.order))
			label := v.carrier.byKey[v.carrier.calls[0].CarrierKey]
			label.Document = carrier.Document{}
			if spelled.id != "" {
				label.ID = spelled.id
			}
			s := settle.Settlement{
				IntentID: id, Verdict: settle.Bought, Account: spelled.account, Label: &label, Actor: "ops", Why: "the portal",
			}
			require.ErrorIs(t, settleWithoutKey(t.Context(), v.box, s), settle.ErrLabelKnown)
			v.requireUntouched(was)
			require.Equal(t, machine.InDoubt, v.row(id).State)
		})
	}
}

// TestSettleRefusesASlip: what is settled is final, and its caller is told.
func TestSettleRefusesASlip(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, other := b.bought()
	id := b.left(submission())
	slip := charged(id, "SIM-1")
	slip.Label.TrackingNo = other.TrackingNo
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, slip), settle.ErrLabelKnown)
	slip = charged(id, "0SIM-1")
	require.NoError(t, b.db.QueryRow(t.Context(), `SELECT carrier_label_id FROM labels`).Scan(&slip.Label.ID))
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, slip), settle.ErrLabelKnown)
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, charged(id, "SIM-2")), settle.ErrOtherAccount)
	require.Equal(t, machine.InDoubt, b.row(id).State)
	require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(id, "0SIM-1")))
	require.Equal(t, 2, b.count(`SELECT count(*) FROM labels WHERE account = 'SIM-1'`), "as it is configured, not as the bill prints it")
}

// TestSettlementsTakeTurns: they wait for locks as other changes do, and must leave connections to those who order.
func TestSettlementsTakeTurns(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	id := b.left(submission())
	var leave func()
	for caller := range b.box.changes.Limit() {
		var err error
		leave, err = b.box.changes.Acquire(t.Context(), itoa(caller))
		require.NoError(t, err)
	}
	ctx, hangUp := context.WithCancel(t.Context())
	settled := make(chan error, 1)
	go func() { settled <- settleWithoutKey(ctx, b.box, charged(id, "SIM-1")) }()
	hangUp()
	require.ErrorIs(t, <-settled, problem.ErrUnavailable)
	require.Equal(t, machine.InDoubt, b.row(id).State)
	leave()
	require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(id, "SIM-1")))
}

// charged is what a bill proves.
func charged(id uuid.UUID, account string) settle.Settlement {
	return settle.Settlement{
		IntentID: id, Verdict: settle.Bought, Account: account, Actor: "ops", Why: "the invoice",
		Label: &carrier.Label{ID: "L9", TrackingNo: "GRD9", Service: "ground", Cost: carrier.Money{Cents: 600, Currency: "USD"}},
	}
}

// TestAFormerAccountMayHaveBeenCharged: the account was changed between two calls, or since the calls that a restore has
// lost, and the bill is the former one's.
func TestAFormerAccountMayHaveBeenCharged(t *testing.T) {
	t.Parallel()
	t.Run("CalledAgain", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		id := b.left(submission())
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts, Actor: "jane", Why: "support was wrong",
		}))
		b.carrier.account = "SIM-2"
		b.carrier.will(reply{answer: unknown})
		require.NoError(t, b.work(id))
		require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(id, "SIM-1")))
	})
	t.Run("Restored", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		b.recover(b.clock())
		b.carrier.account = "SIM-2"
		b.workUntilSettled(id)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(id, "SIM-1")))
	})
}
