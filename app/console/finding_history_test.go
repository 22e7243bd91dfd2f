package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

func TestOnlyAWriteOffIsShownAsOne(t *testing.T) {
	t.Parallel()
	const note = store.WriteOffPrefix + "too small to claim"
	v := clerk(t)
	v.bill("A1", today(), "USD", line{"freight", "STRAY", 900})
	id := v.value(`SELECT finding_id FROM findings WHERE kind = 'billed_no_label'`)
	for _, action := range []store.Action{store.Acknowledge, store.Note} {
		v.does("/findings", "item", id+":"+v.value(`SELECT state FROM findings WHERE finding_id = $1`, id), "action", string(action), "why", note+" "+string(action))
	}
	require.NotContains(t, v.sees("/audit", "Acknowledged finding", note+" ack", note+" note").text(), "Wrote off")
	require.NotContains(t, v.sees("/findings/"+id, note+" ack").text(), "Written off")

	// An earlier release stored no action.
	v.exec(`UPDATE finding_changes SET action = NULL WHERE action = 'ack'`)
	require.NotContains(t, v.sees("/audit", "Wrote off finding", "too small to claim ack").text(), note+" ack")
	v.sees("/findings/"+id, "Written off too small to claim ack")

	v.decide(reconcile.BilledNoLabel, store.WriteOff)
	require.Equal(t, "Checked", v.value(`SELECT why FROM finding_changes WHERE action = 'write_off'`))
}

func TestDisputesListsTheClaimsToWithdraw(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("A1", today(), "USD", line{"freight", "STRAY", 900})
	v.decide(reconcile.BilledNoLabel, store.Dispute)
	require.NotContains(t, v.sees("/disputes").text(), "Claims to withdraw")
	v.exec(`UPDATE invoice_lines SET tracking_no = '', kind = 'invoice_level'; UPDATE reconcile_checkpoints SET checkpoint = NULL`)
	v.bill("A2", today(), "USD", fee(500))
	v.sees("/disputes", "Claims to withdraw", "STRAY A1", "Marked as disputed 9.00 USD 9.00 USD")
}
