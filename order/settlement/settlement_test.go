package settlement

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier"
	"waybill/order/records"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/storage/accountid"
	"waybill/test/accounts"
	"waybill/test/testdb"
)

type testBundle struct {
	Settler
	t      *testing.T
	orders int
}

func setup(t *testing.T) *testBundle {
	t.Helper()
	pool, alive := testdb.Pool(t, testdb.URL(t)), context.WithoutCancel(t.Context())
	box, err := outbox.New(alive, pool, outbox.Config{Logger: zaptest.NewLogger(t), Metrics: outbox.NewMetrics(prometheus.NewRegistry()), Now: time.Now})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(alive)) })
	carriers := accounts.Start(t).Catalog
	var all []accountid.Account
	for _, identity := range carriers.Identities() {
		all = append(all, accountid.Account(identity))
	}
	_, err = accountid.Register(t.Context(), pool, all, "test")
	require.NoError(t, err)
	b := &testBundle{Settler: Settler{Outbox: box, Records: records.Store{DB: pool}, Carriers: carriers}, t: t}
	b.exec(`INSERT INTO callers VALUES ('shop')`)
	return b
}

func (b *testBundle) exec(sql string, args ...any) {
	b.t.Helper()
	testdb.Exec(b.t, b.Records.DB, sql, args...)
}

func (b *testBundle) value(sql string) string {
	b.t.Helper()
	return testdb.Value[string](b.t, b.Records.DB, `SELECT (`+sql+`)::text`)
}

// doubtful stores the next order, which needs review at the first account and lists the others as fallbacks.
func (b *testBundle) doubtful(at ...string) query.Intent {
	b.t.Helper()
	b.orders++
	key := strconv.Itoa(b.orders)
	shipment := func(account string) carrier.Shipment {
		us := carrier.Address{Country: "US"}
		return carrier.Shipment{Service: accounts.Ground[account], WeightG: 100, ShipFrom: us, ShipTo: us, Format: carrier.PDF}
	}
	s := accept.Submission{
		CallerID: "shop", Key: key, RequestID: "test", Carrier: at[0], Shipment: shipment(at[0]),
		Parcel: query.Parcel{ParcelNo: 1, LabelVersion: 1}.WithOrder("", key, false),
	}
	if len(at) > 1 {
		s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: at[1], Shipment: shipment(at[1])}}}
	}
	_, err := b.Outbox.Orders.Accept(b.t.Context(), s)
	require.NoError(b.t, err)
	intent, err := b.Outbox.IntentByKey(b.t.Context(), "shop", key)
	require.NoError(b.t, err)
	b.loseResponse(intent)
	return intent
}

func (b *testBundle) loseResponse(i query.Intent) {
	b.t.Helper()
	b.exec(`
		UPDATE label_intents SET state = 'in_doubt', settled_by = 'person', attempts = attempts + 1, calls = calls + 1,
			open_calls = 1, first_called_at = coalesce(first_called_at, now()), called_account = 'A-1'
		WHERE intent_id = $1`, i.ID)
	b.exec(`INSERT INTO carrier_calls (intent_id, kind, outcome, reason) VALUES ($1, 'buy', 'unknown', 'outcome_unknown')`, i.ID)
}

func (b *testBundle) sight(i query.Intent, number string) {
	b.t.Helper()
	b.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, tracking_no, carrier_label_id)
		VALUES ($1, 'find', 'found', 'search_found_label', $2, $2)`, i.ID, number)
}

func (b *testBundle) plan(account string, absent settle.Verdict, lines ...string) *Plan {
	b.t.Helper()
	p, err := b.PlanHistory(b.t.Context(), History{Account: account, Absent: absent, Content: []byte(strings.Join(lines, "\n"))})
	require.NoError(b.t, err)
	return p
}

func (b *testBundle) apply(p *Plan, entries ...Entry) Report {
	items := make([]Item, len(entries))
	for i, e := range entries {
		items[i] = e.Item()
	}
	return b.Apply(b.t.Context(), p, items, "ada", "Portal")
}

// summary returns the outcome, the note and the warnings of an order.
func summary(p *Plan, id uuid.UUID) string {
	for _, e := range p.Entries {
		if e.IntentID == id {
			return strings.TrimSpace(fmt.Sprintf("%s %s%s", e.Outcome, e.Note, strings.Join(e.Warnings, " ")))
		}
	}
	return ""
}

// number returns the nth of some valid UPS tracking numbers.
func number(n int) string {
	return fmt.Sprintf("1Z0000000000%03d00%d", n, (100-n/100-2*(n/10%10)-n%10)%10)
}

func TestHistoryOutcomes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	lines, want := []string{"Reference,Tracking Number,Cost,Status,Service"}, map[uuid.UUID]string{}
	add := func(says string, rows ...string) query.Intent {
		i := b.doubtful("ups")
		for _, row := range rows {
			lines = append(lines, i.Reference+","+row)
		}
		want[i.ID] = says
		return i
	}
	settled := func(i query.Intent, n int) {
		_, err := b.Outbox.Settlements.Settle(t.Context(), settle.Key{}, settle.Settlement{
			IntentID: i.ID, Verdict: settle.Bought, Account: "A-1", Actor: "bob", Why: "Earlier",
			Label: &carrier.Label{ID: number(n), TrackingNo: number(n), Cost: carrier.Money{Cents: 600, Currency: "USD"}},
		}, nil)
		require.NoError(t, err)
	}
	add("^bought$", number(1)+",6.00,,UPS Ground")
	add("^bought$", number(2)+",6.00,Void,", number(3)+",7.25,,3")
	add("^bought$", number(4)+",6.00,,", number(4)+",1.10,Adjustment,")
	add("^bought The service is 01, but the order asks for 03", number(5)+",6.00,,Next Day Air")
	add("^bought .* wrong check digit", "1Z5R89390357567128,6.00,,")
	add("^voided", number(6)+",6.00,Purchase,", number(6)+",6.00,Refund,")
	add("^ambiguous .* more than one label", number(7)+",6.00,,", number(8)+",6.00,,")
	add("^ambiguous .* negative", number(9)+",-6.00,,")
	add("^ambiguous .* no tracking number", ",6.00,,")
	add("^ambiguous Another order", number(10)+",6.00,,")
	add("^ambiguous Another order", number(10)+",6.00,,")
	b.sight(add("^ambiguous .* but the evidence shows OTHER", number(11)+",6.00,,"), "OTHER")
	settled(add("^already settled$", number(12)+",6.00,,"), 12)
	settled(add("^conflict .* "+number(14), number(13)+",6.00,,", number(14)+",6.00,,"), 13)
	add("^skipped This label belongs to another", number(12)+",6.00,,")
	add("^not in the file$")
	b.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code)
		VALUES ($1, 'buy', 'rejected', 'label_for_another_recipient', 'other_recipient')`, add("^ambiguous .* another recipient", number(20)+",6.00,,").ID)
	b.exec(`UPDATE label_intents SET settled_by = 'lookup' WHERE intent_id = $1`, add("^skipped .* still checking", number(15)+",6.00,,").ID)
	elsewhere, fallback := b.doubtful("fedex"), b.doubtful("fedex", "ups")
	want[elsewhere.ID], want[fallback.ID] = "^skipped .* different account", "^bought The order was last sent to fedex, but this is the history of ups.$"
	lines = append(lines, elsewhere.Reference+","+number(16)+",6.00,,", fallback.Reference+","+number(17)+",6.00,,",
		"WB00000000031M2000000G000004,"+number(18)+",6.00,,", "SO-1,"+number(19)+",6.00,,")

	const everything = `SELECT md5(string_agg(i::text, '' ORDER BY order_id)) || (SELECT count(*) FROM carrier_calls) FROM label_intents AS i`
	before := b.value(everything)
	p := b.plan("ups", "", lines...)
	require.Equal(t, before, b.value(everything), "a preview changes nothing")
	for id, says := range want {
		require.Regexp(t, says, summary(p, id))
	}
	require.Len(t, p.Groups()[len(p.Groups())-1].Entries, 2, "unmatched rows")
	require.Equal(t, Costs{Sums: []carrier.Money{{Cents: 3125, Currency: "USD"}}, Unknown: 1}, p.Costs())

	approved := append(p.Ready(), p.Flagged()...)
	require.Len(t, b.apply(p, approved...).Settled, 6)
	require.Equal(t, "ups 03 600 f,ups 03 725 f,ups 03 0 t,ups 01 600 f,ups 03 600 f,ups 03 600 f", b.value(`
		SELECT string_agg(concat_ws(' ', carrier, service, cost_cents, cost_unknown), ',' ORDER BY order_id) FROM labels
		WHERE intent_id IN (SELECT intent_id FROM carrier_calls WHERE actor = 'ada')`))
	before = b.value(everything)
	for _, again := range []*Plan{p, b.plan("ups", "", lines...)} {
		report := b.apply(again, approved...)
		require.Equal(t, Report{Finished: report.Finished}, report)
	}
	require.Equal(t, before, b.value(everything), "a repeat changes nothing")
}

func TestHistoryLabelIDsAndPieces(t *testing.T) {
	t.Parallel()
	b := setup(t)
	abroad, resold, boxes := b.doubtful("usps"), b.doubtful("easypost"), b.doubtful("ups")
	b.exec(`UPDATE label_intents SET request = jsonb_set(request::jsonb, '{ship_to,country}', '"CA"')::json WHERE intent_id = $1`, abroad.ID)
	b.exec(`UPDATE label_intents SET pieces = 2 WHERE intent_id = $1`, boxes.ID)
	const postal = ",9400100208303109500713"
	require.Contains(t, summary(b.plan("easypost", "", "Reference,Tracking", resold.Reference+postal), resold.ID), `Add a column "Label ID"`)
	first, second := boxes.Reference+","+number(1), boxes.Reference+","+number(2)
	require.Contains(t, summary(b.plan("ups", "", "Reference,Tracking", first), boxes.ID), "every piece")
	require.Contains(t, summary(b.plan("ups", "", "Reference,Tracking", second, first), boxes.ID), "which piece is the first")
	for _, p := range []*Plan{
		b.plan("usps", "", "Reference,Tracking", abroad.Reference+",RB123456785US"),
		b.plan("easypost", "", "Reference,Tracking,Label ID", resold.Reference+postal+",shp_1"),
		b.plan("ups", "", "Reference,Tracking,Lead Tracking Number,Cost", second+","+number(1)+",6.00", first+","+number(1)+",6.00"),
	} {
		require.Len(t, b.apply(p, p.Ready()...).Settled, 1)
	}
	require.Equal(t, "international-RB123456785US 1 t,shp_1 1 t,"+number(1)+" 2 t",
		b.value(`SELECT string_agg(concat_ws(' ', carrier_label_id, pieces, cost_unknown), ',' ORDER BY order_id) FROM labels`))
}

func TestAbsentOrders(t *testing.T) {
	t.Parallel()
	b := setup(t)
	early, first, absent, seen, restored := b.doubtful("ups"), b.doubtful("ups"), b.doubtful("ups"), b.doubtful("ups"), b.doubtful("ups", "fedex")
	elsewhere, last, late := b.doubtful("fedex"), b.doubtful("ups"), b.doubtful("ups")
	b.sight(seen, "SEEN")
	require.NoError(t, recovery.Store{DB: b.Records.DB}.Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ada", Why: "Test"}))
	// The workers have checked the orders again, and returned them to manual review.
	b.exec(`UPDATE label_intents SET settled_by = 'person', recovery_id = CASE WHEN intent_id = $1 THEN (SELECT recovery_id FROM recoveries) END`, restored.ID)
	lines := []string{"Reference,Tracking,Void", first.Reference + "," + number(1) + ",N", last.Reference + "," + number(2) + ",Y"}
	p := b.plan("ups", settle.TryAgain, lines...)
	for id, says := range map[uuid.UUID]string{
		absent.ID: "^not bought: try again$", early.ID: "may begin too late", late.ID: "exported too early", restored.ID: "Before the restore",
		seen.ID: "^skipped The evidence shows label SEEN", last.ID: "^voided", elsewhere.ID: "^$",
	} {
		require.Regexp(t, says, summary(p, id))
	}
	approved := p.Ready()
	require.Len(t, b.apply(p, approved...).Settled, 2)

	b.loseResponse(absent)
	require.Len(t, b.apply(p, approved...).Failed, 1, "the settlement is bound to the attempts")
	require.Contains(t, summary(b.plan("ups", settle.TryAgain, lines...), absent.ID), "skipped The order was already tried again")
	require.Contains(t, summary(b.plan("ups", settle.TryAgain, append(lines, "")...), absent.ID), "exported too early")

	_, err := b.PlanHistory(t.Context(), History{Account: "fedex", Absent: settle.GiveUp, Content: []byte(strings.Join(lines, "\n"))})
	require.ErrorContains(t, err, "the file lists no order of the account fedex")
}

func TestOneFailureDoesNotStopTheOthers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, broken, sighted, _ := b.doubtful("ups"), b.doubtful("ups"), b.doubtful("ups"), b.doubtful("ups")
	preview, err := b.PlanAccount(t.Context(), "ups", settle.GiveUp)
	require.NoError(t, err)
	b.sight(sighted, number(1))
	b.exec(fmt.Sprintf(`ALTER TABLE carrier_calls ADD CHECK (intent_id <> '%s') NOT VALID`, broken.ID))
	p, err := b.PlanAccount(t.Context(), "ups", settle.GiveUp)
	require.NoError(t, err)
	report := b.apply(p, preview.Ready()...)
	require.Error(t, report.Err)
	require.Len(t, report.Failed, 2)
	require.Contains(t, report.Failed[0].Note, "An error interrupted")
	require.Contains(t, report.Failed[1].Note, "The evidence shows label")
	require.Equal(t, "failed,in_doubt,in_doubt,failed", b.value(`SELECT string_agg(state, ',' ORDER BY order_id) FROM label_intents`))
}

func TestTooManyItems(t *testing.T) {
	t.Parallel()
	texts := make([]string, MaxOrders+1)
	for i := range texts {
		texts[i] = uuid.New().String() + ":1"
	}
	_, err := ParseItems(texts)
	require.ErrorIs(t, err, errTooMany)
	items, err := ParseItems(append(texts[1:], texts[1:]...))
	require.NoError(t, err)
	require.Len(t, items, MaxOrders)
}
