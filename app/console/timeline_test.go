package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/order/records"
	"waybill/outbox/query"
	"waybill/test/accounts"
)

func TestTimelineNamesCarriersAndCauses(t *testing.T) {
	t.Parallel()
	type entry = query.TimelineEntry
	sold := entry{Kind: "buy", Outcome: "bought"}
	failover := []entry{
		{Kind: "buy", Outcome: "rejected", Reason: "refused_for_good"},
		{Kind: "settle", Outcome: "skipped", Reason: "refused", Carrier: "ups"},
		{Kind: "settle", Outcome: "skipped", Reason: "paused", Carrier: "usps"},
		{Kind: "settle", Outcome: "failed_over", Reason: "failed_over", Carrier: "fedex"},
		sold,
	}
	choices := records.Request{Choices: []records.Choice{{Carrier: "ups"}, {Carrier: "usps"}, {Carrier: "fedex"}}}
	for name, tt := range map[string]struct {
		parcel
		want []string
	}{
		"failover": {parcel{Request: choices, Timeline: failover}, []string{
			"ups refused the order: Sending the same order again would not help.",
			"Skipped usps: The account was paused.",
			"Moved from ups to fedex: Cause at ups: The carrier refused the order, so this choice is not tried again.",
			"fedex sold a label: ",
		}},
		"failover by an earlier release": {
			parcel{Request: choices, Timeline: []entry{{Kind: "settle", Outcome: "failed_over"}, sold}},
			[]string{"Moved from ups to fedex: ", "fedex sold a label: "},
		},
		"erased choices": {
			parcel{Timeline: []entry{{Kind: "buy", Outcome: "rejected"}, {Kind: "settle", Outcome: "failed_over", Carrier: "fedex"}}},
			[]string{"The carrier refused the order: ", "Moved from the carrier to fedex: "},
		},
		"above the maximum cost": {parcel{
			Intent: query.Intent{End: "over_price"}, Request: records.Request{Shipment: carrier.Shipment{MaxCostCents: new(int64(500))}},
			Timeline: []entry{sold, {
				Kind: "buy", Outcome: "unknown", Reason: "bought_otherwise_than_ordered", CarrierCode: "over_price", CarrierLabelID: "1", Currency: "USD",
			}, {Kind: "void", Outcome: "voided"}},
		}, []string{
			"fedex sold a label above the maximum cost: The order allows at most 5.00\u00a0USD. Waybill rejected the order and discarded the label.",
			"fedex voided the label: ",
		}},
		"deadline": {
			parcel{Intent: query.Intent{End: "expired"}, Timeline: []entry{{Kind: "settle", Outcome: "expired", Reason: "withdrawn"}}},
			[]string{"Order expired: The order passed its deadline before a label was bought."},
		},
	} {
		tt.Carrier = "fedex"
		var got []string
		for _, s := range tt.Steps() {
			got = append(got, s.Title+": "+strings.Join(s.Details, " "))
		}
		require.Equal(t, tt.want, got, name)
	}
}

func TestTimelineFoldsRepeats(t *testing.T) {
	t.Parallel()
	miss := query.TimelineEntry{Kind: "find", Outcome: "none", Reason: "search_found_none"}
	failure := query.TimelineEntry{Kind: "find", Outcome: "failed", Reason: "lookup_failed"}
	p := parcel{Timeline: []query.TimelineEntry{
		{Kind: "buy", Outcome: "unknown", Reason: "search_first"},
		miss, miss, miss, failure, miss, miss,
		{Kind: "find", Outcome: "found", Reason: "lookup_found_several", TrackingNo: "1"},
		{Kind: "find", Outcome: "found", Reason: "lookup_found_several", TrackingNo: "2"},
		{Kind: "find", Outcome: "none", Reason: "lookup_found_none"},
	}}
	p.Carrier = "ups"
	for i := range p.Timeline {
		p.Timeline[i].At = time.Unix(int64(i), 0)
	}
	var got []string
	steps := p.Steps()
	for _, s := range steps[1:] {
		got = append(got, fmt.Sprintf("%d × %s%s: %s", s.Times, s.Title, s.TrackingNo, strings.Join(s.Details, " ")))
	}
	require.Equal(t, []string{
		"3 × A search at ups found no label: " + reasons["search_found_none"],
		"1 × A search at ups failed: " + reasons["lookup_failed"],
		"2 × A search at ups found no label: ",
		"1 × A search at ups found a label1: " + reasons["lookup_found_several"],
		"1 × A search at ups found a label2: ",
		"1 × A lookup at ups found no label: " + reasons["lookup_found_none"],
	}, got)
	require.Equal(t, [2]int64{1, 3}, [2]int64{steps[1].At.Unix(), steps[1].LastAt.Unix()})
}

func TestServicesHaveNames(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	catalog := accounts.Start(t).Catalog
	for _, c := range v.consoles {
		c.Carriers, c.Orders.Carriers, c.Settler.Carriers = catalog, catalog, catalog
	}
	id := v.doubtful("1", "")
	v.set(id, `{"service": "02"}`)
	v.exec(`UPDATE label_intents SET carrier = 'ups', choices = NULL`)
	for _, path := range []string{"/orders", "/orders/" + id, "/doubt", "/doubt/" + id} {
		v.sees(path, "2nd_day_air")
	}
	service := v.get("/doubt/"+id).input(t, "service."+id)
	require.Equal(t, "2nd_day_air", service)
	v.does("/doubt/settle", "item", id+":1", "verdict", "bought", "why", "Site", "tracking."+id, "1Z5R89390357567127", "cost."+id, "8.25", "service."+id, service)
	require.Equal(t, "02", v.value(`SELECT service FROM labels`), "the label keeps the carrier's code")
}

func TestTimelineHasTheReasonsOfDecisions(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "")
	v.does("/doubt/settle", "item", id+":1", "verdict", "not_bought_try_again", "why", "Checked")
	v.post("/orders/"+id+"/cancel").requireStatus(t, http.StatusBadRequest)
	v.does("/orders/"+id+"/cancel", "why", "Ordered twice")
	page := v.sees("/orders/"+id, "Purchase sent to sim", "Cancellation requested Ordered twice", "Order cancelled The order was cancelled on request.")
	require.NotContains(t, page.text(), "deadline")
	require.Equal(t, "Ordered twice", v.value(`SELECT reason FROM audit_log WHERE action = 'intent.cancel'`))

	id, label := v.bought("2", "TRACK2")
	v.exec(`UPDATE labels SET replaced_at = now()`)
	v.does("/labels/"+label+"/void", "seen", "1", "why", "Wrong box")
	require.Regexp(t, "Replaced by a later version .* Void requested Wrong box .* staff/key:", v.sees("/orders/"+id).text())
}

func TestSettlementDerivesTheLabelID(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	catalog := accounts.Start(t).Catalog
	for _, c := range v.consoles {
		c.Carriers, c.Orders.Carriers, c.Settler.Carriers = catalog, catalog, catalog
	}
	settle := func(order, account, country string, pairs ...string) (string, response) {
		id := v.doubtful(order, "")
		v.set(id, `{"service": "`+accounts.Ground[account]+`", "ship_to": {"country": "`+country+`"}}`)
		v.exec(`UPDATE label_intents SET carrier = $2, choices = NULL WHERE intent_id = $1`, id, account)
		require.Equal(t, account == "easypost", strings.Contains(v.sees("/doubt/"+id).text(), "Carrier's label id"))
		return id, v.post("/doubt/settle", append(pairs, "item", id+":1", "verdict", "bought", "why", "Site", "tracking."+id, "7700 000"+order, "cost."+id, "8.25")...)
	}
	for order, tt := range map[string][3]string{
		"1": {"fedex", "US", "77000001"}, "2": {"ups", "US", "77000002"}, "3": {"usps", "US", "77000003"}, "4": {"usps", "CA", "international-77000004"},
	} {
		id, got := settle(order, tt[0], tt[1])
		got.requireStatus(t, http.StatusSeeOther)
		require.Equal(t, tt[2], v.value(`SELECT carrier_label_id FROM labels WHERE intent_id = $1`, id))
	}
	_, got := settle("5", "easypost", "US")
	require.Contains(t, got.requireStatus(t, http.StatusBadRequest).text(), "shipment id or label id")
}

func TestSettlementTakesEveryPiece(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("1", "FIRST")
	v.exec(`UPDATE label_intents SET pieces = 3`)
	v.set(id, `{"pieces": [{"weight_g": 10}, {"weight_g": 20}, {"weight_g": 70}]}`)
	v.sees("/doubt/"+id, "Numbers of pieces 2 to 3")
	form := []string{"item", id + ":1", "verdict", "bought", "why", "Site", "pieces." + id}
	require.Contains(t, v.post("/doubt/review", append(form, "SECOND")...).text(), "Enter 2 tracking numbers")
	require.Contains(t, v.post("/doubt/settle", append(form, "SECOND FIRST")...).text(), "one tracking number for each piece: give 3 different numbers")
	v.does("/doubt/settle", append(form, "SECOND02\r\nTHIRD003")...)
	v.sees("/orders/"+id, "3 pieces FIRST SECOND02 THIRD003", "Pieces 10 g 20 g 70 g")
}

func (v *visitor) inZone(name string) { v.header = http.Header{"Cookie": {zoneCookie + "=" + name}} }

func TestDaysAreLocal(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today(), "USD", fee(1000))
	v.exec(`UPDATE invoice_totals SET due_date = '2025-12-31'`)
	v.exec(`INSERT INTO purchase_stats VALUES ('2025-12-31 07:45Z', 'sim', 'USD', 0, 3, 0, 0, 0), ('2025-12-31 08:00Z', 'sim', 'USD', 0, 5, 0, 0, 0)`)
	for _, c := range v.consoles {
		c.Now = func() time.Time { return time.Date(2026, 1, 1, 7, 23, 0, 0, time.UTC) }
	}
	for _, unknown := range []string{"", "Local", "Mars/Olympus", "../UTC"} {
		v.inZone(unknown)
		require.Equal(t, "2025-12-31", v.sees("/invoices", "Overdue", "midnight in UTC", "The day ends in UTC for sim.").input(t, "as_of"))
	}
	v.exec(`UPDATE reconcile_checkpoints SET settings = settings || '{"Timezone": "Pacific/Honolulu"}'`)
	require.Equal(t, "2025-11-30", v.sees("/months", "The day ends in Pacific/Honolulu for sim.").input(t, "as_of"))

	v.inZone("America/Los_Angeles")
	page := v.sees(path, "midnight in America/Los_Angeles")
	require.NotContains(t, page.text(), "Overdue")
	require.Equal(t, "2025-12-31", page.input(t, "date"))
	v.sees("/?period=month", "Dec 30: 3 Dec 31: 5")
	v.sees("/", "Dec 31, 00:00 PST: 5")
}

func TestChartEdgesFollowTheClock(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"America/Los_Angeles", "Asia/Kathmandu", "America/Santiago", "Australia/Lord_Howe"} {
		for now := time.Date(2026, 1, 1, 0, 7, 0, 0, loadZone(name)); now.Year() == 2026; now = now.Add(5*time.Hour + 17*time.Minute) {
			for _, period := range periods {
				edges := period.edges(now)
				require.IsIncreasing(t, edges)
				require.False(t, now.Before(edges[period.bars-1]), "%s", now)
				require.True(t, now.Before(edges[period.bars]), "%s", now)
			}
		}
	}
}

func TestAdviceNamesTheFormsControls(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	page := v.sees(v.uploadFile("a.csv", invoiceHeader+"A1,03/04/2026,sim,SIM-1,USD,1,invoice_level,,,,Fee,1.00,1.00\n"), "set the date order", "Date order")
	require.NotContains(t, page.text(), "--")
	require.NotContains(t, v.sees(v.uploadFile("b.csv", "not,an\ninvoice,file\n"), "Choose Map columns").text(), "--")
	require.NotContains(t, v.get(v.uploadFile("c.csv", "x")+"?format=x").requireStatus(t, http.StatusBadRequest).text(), "--")
}

func TestTimelineHasThePrintAndTheManifest(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.stock(1, 2)
	wave := v.take()
	v.exec(`UPDATE labels SET held = true WHERE order_id = 2`)
	v.manifest()
	const either = "Label printed|Added to a manifest"
	require.NotRegexp(t, either, v.sees("/orders/"+v.intentOf(1)).text())
	v.prints(wave, "first", "1", "last", "1")
	v.makeForms()
	require.Regexp(t, "Label printed .*"+v.keyID+" Added to a manifest", v.signIn(caller.Support).sees("/orders/"+v.intentOf(1)).text())
	require.NotRegexp(t, either, v.sees("/orders/"+v.intentOf(2)).text())
}

func TestSupportSeesPlainWords(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	desk, supervisor, path := f.signIn(caller.Support), f.signIn(caller.Operator), "/orders/"+f.doubtful("1", "")
	f.exec(`UPDATE label_intents SET normalized = '/ship_to/phone /ship_from/postal_code /return_address/street2 /customs/items/0/hs_code'`)
	desk.sees(path, "Recipient's phone Sender's postal code Return address street line 2 Customs item 1 hs code")
	for _, call := range []struct {
		kind, outcome, code, message string
		technical                    bool
	}{
		{"buy", "unknown", "no_answer", "sent, but no response: read tcp 127.0.0.1:1->127.0.0.1:2: read: connection reset by peer", true},
		{"buy", "not_bought", "not_sent", "not sent: dial tcp 127.0.0.1:1: connect: connection refused", true},
		{"buy", "unknown", "address", "The address was not found: 1 Connection Road", false},
		{"buy", "unknown", "http_500", "The rating service timed out: context deadline exceeded", false},
		{"find", "failed", "", "looking up the label: context deadline exceeded", true},
	} {
		f.exec(`INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
			SELECT intent_id, $1, $2, '', $3, $4 FROM label_intents`, call.kind, call.outcome, call.code, call.message)
		supervisor.sees(path, call.message)
		require.Equal(t, !call.technical, strings.Contains(desk.sees(path).text(), call.message), call.message)
	}
	desk.sees(path, "The connection to the carrier failed", "could not be sent")
}
