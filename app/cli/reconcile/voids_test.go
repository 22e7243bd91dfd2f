package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/storage/archive/archivetest"
)

// voidWithoutRefund voids a label as a carrier does that bills only on a scan.
func (b *bundle) voidWithoutRefund(n int, at time.Time) {
	b.t.Helper()
	b.exec(`UPDATE labels SET void_state = 'voided', voided_at = $2, void_code = $3 WHERE tracking_no = $1`, tracking(n), at, carrier.CodeNothingToRefund)
}

func TestALabelWithNothingToRefundIsClaimedOnlyIfDisputed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: int64(n) * 1000})
	}
	b.buy(label{n: 4, cents: 400, voidedAt: bought})
	b.voidWithoutRefund(1, bought)
	b.voidWithoutRefund(3, bought) // It is never billed.
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-05", "freight 2 20.00")
	require.Equal(t, exitClean, b.nightly(config, 6).status)
	require.Equal(t, map[string]int64{"freight": 2000, "payable": -2000}, b.marchLedger())

	b.voidWithoutRefund(2, bought.AddDate(0, 0, 7))
	b.bill("I2", "2015-03-09", "freight 1 10.00", "freight 4 4.00")
	for _, args := range [][]string{nil, {"--full"}} {
		b.nightly(config, 10, args...)
		require.ElementsMatch(t, []string{"I1 20.00 0.00", "I2 14.00 0.00"}, b.owed(), args)
		require.Equal(t, []string{tracking(4)}, b.columns(b.reported("2015-03-10/sim/disputes-sim-SIM-1.csv"), "tracking_no"), args)
	}
	require.Equal(t, map[string]int64{"held": 3400, "payable": -3400}, b.marchLedger())
	require.Contains(t, b.must("findings", "groups", "--group=billing_errors"), "1 finding, 4.00 USD")
	accepted, disputed := b.findingID("voided_label_scanned", tracking(1)), b.findingID("voided_label_scanned", tracking(2))
	require.Contains(t, b.must("findings", "show", accepted), "If it was shipped, acknowledge the finding to approve the charge.")
	require.NotContains(t, b.must("disputes", "file", "--carrier=sim", "--preview"), disputed)

	b.decide("ack", accepted)
	b.decide("dispute", disputed)
	require.ElementsMatch(t, []string{
		tracking(2) + " 20.00 Charged for a label that was cancelled", tracking(4) + " 4.00 Charged after the label was cancelled",
	}, b.columns(b.must("disputes", "file", "--carrier=sim"), "tracking_no", "amount_claimed", "reason"))
	require.Equal(t, map[string]int64{"freight": 1000, "held": 2400, "payable": -3400}, b.marchLedger())

	b.bill("CN", "2015-03-20", "void_credit 2 -20.00", "void_credit 4 -4.00")
	require.Equal(t, exitClean, b.nightly(config, 21).status)
	b.must("close", "2015-03")
	require.Equal(t, map[string]int64{"freight": 1000, "payable": -1000}, b.netBy(b.must("journal", "2015-03"), "ledger_code"))
	require.Equal(t, exitClean, b.run("--as-of=2015-09-30").status, "no refund becomes overdue")
}

func TestALabelWithNothingToRefundIsLiveUntilItsVoid(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 2; n++ {
		b.buy(label{n: n, cents: int64(n) * 1000})
		b.voidWithoutRefund(n, bought.AddDate(0, 1, 1))
	}
	b.bill("I1", "2015-03-09", "freight 1 10.00")
	b.run("--as-of=2015-04-30")
	require.Equal(t, map[string]int64{"freight": 3000, "accrued": -2000, "payable": -1000}, b.marchLedger())
	b.must("close", "2015-03")
	require.Equal(t, map[string]int64{"freight": -3000, "accrued": 2000, "held": 1000}, b.netBy(b.must("journal", "2015-04", "--preview"), "ledger_code"))
}

func TestAnArchivedLabelStillHasNothingToRefund(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2, voidedAt: bought})
	b.voidWithoutRefund(1, bought)
	archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir()))
	require.Zero(t, b.count("labels"))
	b.bill("I1", "2015-03-09", "freight 1 8.40", "freight 2 8.40")
	b.run()
	require.ElementsMatch(t, []string{"warning voided_label_scanned SIM000001 8.40", "error billed_voided SIM000002 8.40"}, b.exceptions())
}
