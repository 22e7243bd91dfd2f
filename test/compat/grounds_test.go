//go:build compat

package compat

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// testGroundsOnPaidInvoices upgrades a paid invoice in a closed month, on which the release approved duty on a domestic parcel and
// the overcharge of a void label.
func testGroundsOnPaidInvoices(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.Query(`DELETE FROM labels WHERE order_id > 3 RETURNING ''`)
	b.Query(`DELETE FROM label_intents WHERE order_id > 3 RETURNING ''`)
	b.Query(`UPDATE label_intents SET request = '{"ship_from": {"country": "US"}, "ship_to": {"country": "US"}}' RETURNING ''`)
	b.bill("I1", "2015-03-09", "1066.00", "freight,T1,12.00", "duty,T1,900.00", "freight,T2,112.00", "freight,T3,42.00")
	b.night(1)
	idOf := func(kind, tracking string) string {
		return b.Query(`SELECT finding_id FROM findings WHERE kind = '` + kind + `' AND tracking_no = '` + tracking + `'`)[0]
	}
	b.finance("findings dispute --actor=ann --why=wrong "+idOf("over_billed", "T2"), "findings ack --actor=ann --why=heavy "+idOf("over_billed", "T3"))
	b.Query(`UPDATE labels SET void_state = 'voided', voided_at = '2015-03-20 12:00Z' WHERE tracking_no = 'T2' RETURNING ''`)
	require.Contains(t, b.nightOf("2015-03-31", 0), " 1066.00 to pay, 0.00 withheld")
	b.finance("payments record I1 --amount=1066.00 --date=2015-03-25 --reference=A --actor=ann", "close 2015-03 --actor=ann")
	march := b.journalSums("2015-03")

	b.migrate()
	require.Contains(t, b.nightOf("2015-04-01", 1), " 0.00 to pay, 1000.00 withheld")
	require.Equal(t, []string{"over_billed T2 disputed", "over_billed T3 acknowledged", "tax_or_duty T1 new"},
		b.Query(`SELECT concat_ws(' ', kind, tracking_no, state) FROM findings WHERE hold_cents > 0 AND state <> 'cleared' ORDER BY 1`))
	b.finance("findings dispute --actor=ann --why=domestic " + idOf("tax_or_duty", "T1"))
	require.Contains(t, b.finance("disputes"), "1000.00")

	b.bill("C1", "2015-04-10", "-1012.00", "duty,T1,-900.00", "void_credit,T2,-112.00")
	require.Contains(t, b.nightOf("2015-04-30", 0), " -1012.00 to pay, 0.00 withheld")
	b.finance("close 2015-04 --actor=ann")
	require.Equal(t, march, b.journalSums("2015-03"))
}
