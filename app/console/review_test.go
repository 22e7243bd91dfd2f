package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

func TestDecideAcrossInvoices(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	first := v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 645}, line{"freight", "STRAY1", 900})
	const strays = "/findings?group=billed_no_label"
	form := []string{"group", "billed_no_label", "action", "ack", "why", "Inbound", "seen"}
	stale := v.sees(strays, "Apply to 1 finding").input(t, "seen")
	v.bill("A2", today()-1, "USD", line{"freight", "TRACK1", 645}, line{"freight", "STRAY2", 800}, line{"service_credit", "", -300})
	v.post("/findings/groups", append(form, stale)...).requireStatus(t, http.StatusConflict)

	v.sees("/findings", "each of these groups: Billed without a matching label , sim: 2 findings, 17.00 USD "+
		"Billing errors , sim: 1 finding, 6.45 USD Credits without a charge , sim: 1 finding, 3.00 USD")
	require.NotContains(t, v.signIn(caller.FinanceRead).sees("/findings", "Billing errors").text(), "Decide")
	require.NotContains(t, v.sees("/findings?state=all").text(), "Decide")
	seen := v.sees(strays).input(t, "seen")
	for _, notice := range []string{"Updated 2 findings.", "Updated 0 findings."} {
		v.does("/findings/groups", append(form, seen)...)
		page := v.sees(first, notice, "1 unallocated credit", "Quoted 6.45 USD Billed 15.45 USD Difference 9.00 USD")
		require.NotContains(t, page.text(), "Needs review")
	}
	v.exec(`UPDATE findings SET dispute_by = '2030-01-02'`)
	v.sees("/findings", "All groups: 2 findings", "First due 2030-01-02")

	v.exec(`UPDATE invoice_totals SET detail = detail - 'causes'`)
	require.NotContains(t, v.sees(first).text(), "Quoted", "an earlier release stored no causes")
}

func TestSmallDifferences(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	var lines []line
	for n := 2; n < 8; n++ {
		tracking := fmt.Sprint("TRACK", n)
		v.bought(fmt.Sprint(n), tracking)
		lines = append(lines, line{"freight", tracking, 645}, line{"accessorial", tracking, 50})
	}
	page := v.sees(v.bill("A1", today(), "USD", lines...), "Surcharge: "+markup+" 6 0.00 USD 3.00 USD 3.00 USD in one finding 3.00 USD")
	require.NotContains(t, page.body, markup)
	finding := v.decide(reconcile.SmallDifferences, store.Dispute)
	v.sees(finding, "Parcels 6", "TRACK2 Surcharge: "+markup+" 6.45 USD 0.50 USD")
	require.Contains(t, v.sees("/disputes").body, finding+"/parcels.csv")
	require.Equal(t, 6, strings.Count(v.get(finding+"/parcels.csv").body, ",6.45,0.50,0.00,USD\n"))
}

func TestEachCauseHasTheSumOfItsOwnLines(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bought("2", "TRACK2")
	path := v.bill("A1", today(), "USD", line{"freight", "TRACK1", 645}, line{"address_correction", "TRACK1", 2100},
		line{"residential", "TRACK1", 366}, line{"freight", "TRACK2", 645}, line{"residential", "TRACK2", 366})
	v.sees(path, "without review: 3.66 USD", "Adjustment 21.00 USD withheld", "Adjustment 3.66 USD withheld",
		"Address correction 1 0.00 USD 21.00 USD 21.00 USD Residential address 2 3.66 USD 3.66 USD 7.32 USD")
	v.sees(v.decide(reconcile.Adjustment, store.Acknowledge), ": 3.66 USD", ": 21.00 USD")
	v.sees(path, "Address correction 1 21.00 USD 0.00 USD 21.00 USD Residential address 2 7.32 USD 0.00 USD 7.32 USD")
	require.NotContains(t, v.sees("/months/preview?month=2015-03", "The month ends at midnight in UTC for sim.").text(), "Days begin")
}

func TestTaxAndCustomsFindingsGiveTheirFigures(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bought("2", "TRACK2")
	v.exec(`UPDATE label_intents SET request = request::jsonb || '{"customs": {"currency": "EUR", "items": [{"quantity": 2, "unit_value_cents": 1000}]}}'
		WHERE intent_id = (SELECT intent_id FROM labels WHERE tracking_no = 'TRACK2')`)
	path := v.bill("A1", today(), "USD", line{"freight", "TRACK1", 645}, line{"tax", "TRACK1", 129}, line{"freight", "TRACK2", 645}, line{"duty", "TRACK2", 20000})
	v.sees(path, "Tax above the lawful rate 1 0.00 USD 0.82 USD")
	finding := func(kind reconcile.Kind) string {
		return "/findings/" + v.value(`SELECT finding_id FROM findings WHERE kind = '`+string(kind)+`' AND hold_cents > 0`)
	}
	v.sees(finding(reconcile.Unverified), "12.71 percentage points above")
	v.sees(finding(reconcile.TaxOrDuty), "declares goods of 20.00 EUR, which explains customs charges of up to 71.74 USD")
}
