package console

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/migrations"
	"waybill/order/settlement/history"
)

const states = `SELECT string_agg(state, ',' ORDER BY created_at) FROM label_intents`

func (f *fixture) reference(id string) string {
	f.t.Helper()
	return f.value(`SELECT reference FROM label_intents WHERE intent_id = $1`, id)
}

// checkboxes returns the values of a preview's confirmations.
func (r response) checkboxes() (values []string) {
	for _, match := range regexp.MustCompile(`type="checkbox" name="item" value="([^"]*)"`).FindAllStringSubmatch(r.body, -1) {
		values = append(values, match[1])
	}
	return values
}

func TestImplausibleSettlementNeedsConfirmation(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.bought("1", "TWIN")
	v.exec(`UPDATE labels SET learned_by = 'call', service = 'ground'`)
	id := v.doubtful("2", "")
	post := func(path, tracking, confirmation string) response {
		return v.post(path, "item", id+":1", "verdict", "bought", "why", "Portal", "tracking."+id, tracking, "label."+id, "L2",
			"cost."+id, "600", "service."+id, markup, "confirm", confirmation)
	}
	review := post("/doubt/review", "oops", "").requireStatus(t, http.StatusOK)
	for _, warning := range []string{
		`"oops" does not look like a tracking number`, "but the order asks for ground", "The cost is 600.00 USD, but recent labels of this account cost 6.45 USD.",
	} {
		require.Contains(t, review.text(), warning)
	}
	require.NotContains(t, review.body, markup)
	confirmation := review.input(t, "confirm")
	require.Contains(t, post("/doubt/settle", "oops", "").requireStatus(t, http.StatusBadRequest).body, `value="oops"`, "the input is kept")
	post("/doubt/settle", "other", confirmation).requireStatus(t, http.StatusBadRequest)
	require.Contains(t, post("/doubt/review", "TWIN", "").requireStatus(t, http.StatusBadRequest).text(), "belongs to another parcel")
	require.Equal(t, "purchased,in_doubt", v.value(states))
	post("/doubt/settle", "oops", confirmation).requireStatus(t, http.StatusSeeOther)
	v.sees("/audit", "Portal (warnings confirmed)")
}

func TestSelectionIsSettledAsPreviewed(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	first, second, seen := v.doubtful("1", ""), v.doubtful("2", ""), v.doubtful("3", "SEEN")
	decision := []string{"verdict", "not_bought_give_up", "why", "Ticket 7"}
	preview := v.post("/doubt/review", append(decision, "item", first+":1", "item", second+":1", "item", seen+":1")...)
	require.Contains(t, preview.text(), "Not bought: give up 2 orders Skipped 1 order")
	require.Equal(t, "in_doubt,in_doubt,in_doubt", v.value(states))

	v.loseResponse(second, "")
	items := preview.input(t, "item")
	v.does("/doubt/settle", "verdict", "not_bought_try_again", "why", "Another verdict", "item", items)
	v.sees("/doubt", "Settled 0 orders.")
	v.does("/doubt/settle", append(decision, "item", items)...)
	v.sees("/doubt", "Settled 1 order. Skipped order 2: The order has changed")
	require.Equal(t, "failed,in_doubt,in_doubt", v.value(states))
}

func TestSettleFromHistory(t *testing.T) {
	t.Parallel()
	v := setupAs(t, Settings{}, func(role string) migrations.Roles { return migrations.Roles{Console: role} }).signIn(caller.Operator)
	good, absent, odd, voided := v.doubtful(markup, ""), v.doubtful("2", ""), v.doubtful("3", ""), v.doubtful("4", "")
	file := fmt.Sprintf("Recipient,Reference,Tracking Number,Label ID,Cost,Status\n%[1]s,%[2]s,TRACK0001,L1,6.00,\n"+
		"%[1]s,%[3]s,<I>TEXT</I>,L3,7.50,\n%[1]s,%[4]s,TRACK0004,L4,6.00,Voided\n%[1]s,%[1]s,TRACK0005,L5,6.00,\n",
		personal, v.reference(good), v.reference(odd), v.reference(voided))
	path := v.postFile("/doubt/history?carrier=sim", markup, file).location(t)
	preview := v.sees(path, "Bought 2 orders · 13.50 USD Voided 1 order Not in the file 1 order Unmatched 1 row", "Settle 1 order and the confirmed orders")
	require.NotContains(t, strings.ToLower(preview.body), "<i>")
	require.NotContains(t, preview.body, personal)
	v.signIn(caller.Operator).get(path).requireStatus(t, http.StatusNotFound)

	v.post(path, "item", preview.input(t, "item")).requireStatus(t, http.StatusBadRequest)
	v.does(path, "why", "Portal", "item", preview.input(t, "item"), "item", odd+":1", "item", absent+":1")
	require.Equal(t, "purchased,in_doubt,in_doubt,in_doubt", v.value(states), "warnings and absent orders need an explicit decision")
	v.sees(path, "Settled 1 order. Skipped order 3:", "Skipped order 2: The order is not in the file.", "Already settled 1 order")

	v.does(path, "why", "Portal", "item", preview.input(t, "item"), "item", preview.checkboxes()[0])
	path += "&absent=not_bought_try_again"
	preview = v.sees(path, "Settled 1 order. Already settled, and not changed: 1 order.", "you may pay twice")
	v.does(path, "why", "Portal", "item", preview.input(t, "item"))
	require.Equal(t, "purchased,pending,purchased,in_doubt", v.value(states))
	require.Regexp(t, `Not in shipping history \w{12}: Portal .* row 3: Portal \(warnings confirmed\) .* row 2: Portal`, v.sees("/audit").text())

	path = v.postFile("/doubt/history?carrier=sim", "excel.csv", "Reference,Tracking\n"+v.reference(voided)+",9.4E+21\n").location(t)
	require.Contains(t, v.get(path).requireStatus(t, http.StatusBadRequest).text(), `Row 2: Tracking "9.4E+21" was turned into a number`)
	tooLarge := v.postFile("/doubt/history?carrier=sim", "year.csv", strings.Repeat("x", history.MaxBytes+1))
	require.Contains(t, tooLarge.requireStatus(t, http.StatusRequestEntityTooLarge).text(), "larger than 16 MiB")
}
