//go:build compat

package compat

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testLedgerAccountsAreCorrected upgrades a closed month in which the release has booked duty and import VAT to one ledger account:
// in a hold, in a recorded credit and in a write-off. That month must not change, and the next one must correct it.
func testLedgerAccountsAreCorrected(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "565.00", append(freightLines(20),
		"duty,HELD,45.00", "brokerage,HELD,15.00", "import_tax,HELD,100.00", "duty,GIVENUP,60.00", "import_tax,GIVENUP,100.00", "duty,ALONE,5.00")...)
	b.night(1)
	finding := func(parcel string) string {
		return b.Query(`SELECT finding_id FROM findings WHERE tracking_no = $1`, parcel)[0]
	}
	const signed = " --actor=ann --why=checked "
	b.finance(
		"findings dispute"+signed+finding("HELD")+" "+finding("GIVENUP")+" "+finding("ALONE"),
		"disputes add I1 --tracking=T1 --amount=3.33"+signed,
		"credits record "+finding("GIVENUP")+" --amount=40.00 --date=2015-03-12 --reference=CR-1"+signed,
		"findings write-off"+signed+finding("GIVENUP"),
	)
	b.nightOf("2015-03-31", 0)
	b.finance("close 2015-03 --actor=ann")
	balances := func(months ...string) map[string]int {
		sums := map[string]int{}
		for _, month := range months {
			for key, cents := range b.journalSums(month) {
				sums[strings.Fields(key)[1]] += cents
			}
		}
		maps.DeleteFunc(sums, func(_ string, cents int) bool { return cents == 0 })
		return sums
	}
	want := map[string]int{"freight": 236_67, "held": 168_33, "write_offs": 120_00, "payable": -525_00}
	wrong := maps.Clone(want)
	wrong["duty"], wrong["import_tax"] = 120_00, -120_00
	require.Equal(t, wrong, balances("2015-03"))
	stored := func() string {
		return b.finance("journal 2015-03", "journal 2015-03 --detail", "findings list --state=all", "invoices", "disputes")
	}
	before := stored()

	b.migrate()
	require.Equal(t, before, stored())
	preview := b.finance("journal 2015-04 --detail --preview")
	b.nightOf("2015-04-30", 0)
	require.Equal(t, preview, b.finance("journal 2015-04 --detail --preview"), "the release's stored results must not count")
	require.Equal(t, preview, b.finance("journal 2015-04 --detail --preview --full"))
	b.finance("close 2015-04 --actor=ann")
	require.Equal(t, before, stored())
	require.Equal(t, want, balances("2015-03", "2015-04"))
	require.NotContains(t, b.finance("journal 2015-04"), ",current,")

	b.Run(2, "reconcile", "disputes", "add", "I1", "--tracking=T1", "--amount=2.00", "--why=other")
	require.Equal(t, before, stored(), "the release's claim is not replaced unseen")
	b.finance("findings ack"+signed+finding("HELD"), "close 2015-05 --actor=ann")
	require.Equal(t, map[string]int{"duty": 60_00, "import_tax": 100_00, "held": -160_00}, balances("2015-05"))
}
