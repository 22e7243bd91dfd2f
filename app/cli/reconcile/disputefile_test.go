package reconcile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDisputeFileMarksExactlyItsClaims(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, voidedAt: bought})
	b.buy(label{n: 2, cents: 1000})
	b.buy(label{n: 3, voidedAt: bought})
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 4.00", "freight 2 10.00", "freight NOTOURS 25.00")
	b.bill("I2", "2015-03-16", "freight 2 10.00")
	b.nightly(config, 16)
	require.Contains(t, b.reported("2015-03-16/sim/report.html"), "waybill reconcile disputes file --carrier sim")
	require.Len(t, b.table("2015-03-16/sim/disputes-sim-SIM-1.csv"), 2)
	file := []string{"disputes", "file", "--carrier=sim"}
	twice, void := b.findingID("billed_twice"), b.findingID("billed_voided")

	require.Regexp(t, "^"+twice+"\tnew\t.*\t10.00 USD\n"+void+"\tnew\t.*\t4.00 USD\n$", b.must(append(file, "--preview")...))
	require.Empty(t, b.columns(b.must(append(file, "--disputed-only")...), "finding_id"))
	b.refuses([]string{"disputes", "file", "--carrier=smi"}, `"smi" has no invoices`)
	b.refuses(append(file, "--account=SIM-2"), `["SIM-1"]`)
	require.Empty(t, b.must("disputes"), "neither a night nor a preview marks anything")

	sent := b.must(append(file, "--why=claim 4711")...)
	require.Equal(t, []string{twice + " 10.00 disputed", void + " 4.00 disputed"}, b.columns(sent, "finding_id", "amount_claimed", "state"))
	require.Equal(t, "sim\tUSD\t2\t14.00\t14.00\t0.00\t0.00\t0.00\t0.00\t0.00\n", b.must("disputes", "--database-url="+b.url))
	require.Contains(t, b.must("findings", "show", void), "claim 4711")

	b.exec(`UPDATE findings SET disputed_on = disputed_on - 45`)
	changes := b.count("finding_changes")
	require.Equal(t, sent, b.must(file...))
	require.Equal(t, changes, b.count("finding_changes"))

	b.bill("I3", "2015-03-23", "freight 3 7.00")
	b.nightly(config, 23)
	require.Contains(t, b.command(file...).stderr, "The file has 3 claims for 21.00 USD: 1 newly marked as disputed, and 2 disputed earlier.")
	require.Equal(t, "sim\tUSD\t3\t21.00\t7.00\t14.00\t0.00\t0.00\t0.00\t0.00\n", b.must("disputes"))
}

func TestDisputeFileCoversOneAccount(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, voidedAt: bought})
	b.buy(label{n: 2, voidedAt: bought, account: "SIM-2"})
	b.bill("I1", "2015-03-09", "freight 1 4.00")
	b.file("I2.csv", strings.ReplaceAll(printInvoiceFile("I2", "2015-03-09", "9.00", row{tracking: tracking(2), amount: "9.00"}), "SIM-1", "SIM-2"))
	b.run()
	b.refuses([]string{"disputes", "file", "--carrier=sim"}, `["SIM-1" "SIM-2"]`)
	require.Equal(t, []string{"9.00"}, b.columns(b.must("disputes", "file", "--carrier=sim", "--account=SIM-2"), "amount_claimed"))
	require.Equal(t, 1, b.count("findings WHERE state = 'disputed'"))
}
