package report_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/report"
)

func TestThePageSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	run := report.Run{MoreCleared: 1000, Files: []report.File{{Name: "a.csv", Rejected: 2, Refused: "It ends early."}}}
	for n := range 30 {
		i := placed(fmt.Sprint("I", n), "SIM-1", "USD", 0, map[reconcile.Bucket][]int64{reconcile.Matched: {100_00}})
		i.Unstated = true
		run.Invoices, run.Cleared = append(run.Invoices, i), append(run.Cleared, finding(n, reconcile.BilledTwice))
	}
	_, dir := publish(t, parameters, run.Cleared, run)
	page := files(t, dir)[report.PageName]
	for _, text := range []string{
		"And 18 more in", "And 5 invoices in", "And 1,020 more.", "2 rows rejected. It ends early.",
		`<td class="n">not stated</td>`, `Of which no total is stated</th><td></td><td class="n">3,000.00`, "<td>no total is stated",
	} {
		require.Contains(t, page, text)
	}
}
