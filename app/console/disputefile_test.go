package console

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

func TestCreateDisputeFile(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	download := func(page response) string {
		links := page.links()
		if at := slices.IndexFunc(links, func(l string) bool { return strings.Contains(l, "disputes.csv") }); at >= 0 {
			return strings.TrimPrefix(links[at], root)
		}
		return ""
	}
	create := func(page response) response {
		return v.post("/disputes", "carrier", page.input(t, "carrier"), "account", page.input(t, "account"), "seen", page.input(t, "seen"))
	}
	v.bill("A0", today()-3, "USD", line{"freight", "TRACK1", 645})
	v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 1000}, line{"freight", "STRAY", 900})
	stale := v.sees("/disputes", "1 new, to be marked as disputed 10.00 USD")
	v.bill("A2", today()-1, "USD", line{"freight", "TRACK1", 1645})
	create(stale).requireStatus(t, http.StatusConflict)
	v.post("/disputes", "carrier", "sim", "account", "SIM-1").requireStatus(t, http.StatusBadRequest)
	v.does("/findings", "item", v.value(`SELECT finding_id || ':new' FROM findings WHERE invoice_no = 'A2'`), "action", "dispute", "why", "Checked")
	v.exec(`UPDATE findings SET disputed_on = disputed_on - 45`)

	page := v.sees("/disputes", "2 1 new, to be marked as disputed 26.45 USD", "A1 Account SIM-1 New claim 10.00 USD", "1 finding: may be a valid charge")
	require.NotContains(t, page.text(), "not marked as disputed")
	require.Empty(t, download(page), "a file with untracked claims is not offered")
	require.NotContains(t, v.signIn(caller.FinanceRead).sees("/disputes").text(), "Create dispute file")
	require.Equal(t, 3, strings.Count(v.get("/exports/disputes.csv?carrier=sim").body, "\n"))
	require.Equal(t, "1", v.value(`SELECT count(*) FROM findings WHERE state = 'disputed'`), "a GET marks nothing")

	create(page).requireStatus(t, http.StatusSeeOther)
	link := download(v.sees("/disputes", "with 2 claims, and marked 1 finding", "26.45 USD Oldest: 45 days 10.00 USD 16.45 USD", "All disputed and awaiting credit 26.45 USD"))
	require.Regexp(t, `^finding_id.*\n.*,16.45,USD,.*,disputed,.*\n.*,10.00,USD,.*,disputed,.*\n$`, v.get(link).requireStatus(t, http.StatusOK).body)
	require.Equal(t, "new", v.value(`SELECT state FROM findings WHERE tracking_no = 'STRAY'`))

	v.decide(reconcile.BilledNoLabel, store.Dispute)
	v.get(link).requireStatus(t, http.StatusConflict)
}
