package console

import (
	"context"
	"encoding/csv"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/order/printing/printingtest"
	"waybill/order/records"
	"waybill/test/testfile"
)

// search submits the search form and returns the path that it leads to.
func (v *visitor) search(text string, pairs ...string) string {
	v.t.Helper()
	got := v.post("/orders/search", append(pairs, "q", text)...).requireStatus(v.t, http.StatusSeeOther)
	return strings.TrimPrefix(got.header.Get("Location"), root)
}

// found returns the intents that the filter form lists.
func (v *visitor) found(text string, pairs ...string) []string {
	v.t.Helper()
	return v.listed(v.search(text, append(pairs, "list", "1")...))
}

// set merges fields into an intent's request.
func (f *fixture) set(intent, fields string) {
	f.t.Helper()
	f.exec(`UPDATE label_intents SET request = request::jsonb || $2::text::jsonb WHERE intent_id = $1`, intent, fields)
}

func (f *fixture) addPieces(label string, trackingNos ...string) {
	f.t.Helper()
	f.exec(`UPDATE labels SET pieces = $2 WHERE label_id = $1`, label, len(trackingNos))
	f.exec(`INSERT INTO label_pieces SELECT $1, n, tracking_no, '' FROM unnest($2::text[]) WITH ORDINALITY AS t (tracking_no, n)`, label, trackingNos)
}

// history stores finished orders "H1", "H2" and so on, a second apart and ending yesterday.
func (f *fixture) history(n int) {
	f.t.Helper()
	f.exec(`
		INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_text, parcel_no, label_version, carrier,
			reference, request, state, created_at, finished_at)
		SELECT gen_random_uuid(), 'shop', 'h' || n, sha256(''), '', 'H' || n, 1, 1, 'sim', 'R' || n,
			json_build_object('ship_to', json_build_object('name', 'Customer ' || n || 'x')), 'failed', at, at
		FROM generate_series(1, $1::integer) AS n, LATERAL (SELECT now() - interval '1 day' - ($1 - n) * interval '1 second') AS t (at)`, n)
}

// index runs the background indexer, with the console's privileges, until it has caught up.
func (f *fixture) index() {
	f.t.Helper()
	const positions = `SELECT string_agg(concat(indexed_id, verified_id), '') FROM order_search_progress UNION ALL SELECT '' ORDER BY 1 DESC NULLS LAST LIMIT 1`
	for before := "unknown"; before != f.value(positions); {
		before = f.value(positions)
		f.exec(`UPDATE order_search_progress SET rests_until = now()`)
		_, err := f.consoles[0].Records.Index(f.t.Context())
		require.NoError(f.t, err)
	}
}

func TestPartialSearch(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	lead, viewer := f.signIn(caller.Operator), f.signIn(caller.FinanceRead)
	id, label := f.bought("#SO-1001", "1Z999AA10123456784")
	f.addPieces(label, "1Z999AA10123456784", "1Z999AA10198765432")
	f.set(id, `{"ship_to": {"name": "Zoë O'Brien-Łuk", "company": "ÄRZTE Straße 株式会社", "postal_code": "SW1A 1AA", "country": "GB"},
		"references": ["PO 7781-X", ""], "customs": {"invoice_no": "CI/2026/0042"}}`)
	f.exec(`UPDATE labels SET custom_reference = 'Dock Eleven'`)
	returned := f.doubtful("2", "")
	f.set(returned, `{"return": true, "ship_from": {"name": "Ada Sender", "country": "US"}, "ship_to": {"name": "Warehouse", "country": "US"}}`)
	reference := f.value(`SELECT lower(substr(reference, 3)) FROM label_intents WHERE intent_id = $1`, id)

	for _, text := range []string{"456784", "999 aa1", "765432", "1z999aa10198765432", "#so-1001", "so-100", "ci/2026", reference} {
		require.Equal(t, []string{id}, viewer.found(text), text)
	}
	for _, text := range []string{"zoe", "OBRIEN", "luk zoë", "arzte strasse", "式会社", "sw1a1aa", "o'brien, sw1a", "po7781", "dock eleven"} {
		require.Equal(t, []string{id}, lead.found(text), text)
		require.Empty(t, viewer.found(text), text)
		require.Empty(t, lead.listed("/orders?list=1&q="+url.QueryEscape(text)), "a plain URL finds no recipient")
	}
	require.Equal(t, []string{returned}, lead.found("ada"))
	for _, text := range []string{"warehouse", "zoe ada", "zo", "%%%", "___", `\`, "6784so"} {
		require.Empty(t, lead.found(text), text)
	}
	require.Contains(t, lead.sees("/orders", "Zoë O'Brien-Łuk", "Return from").body, "<th>Recipient")
	require.NotContains(t, viewer.sees("/orders").body, "Zoë")
	lead.post("/orders/search", "q", strings.Repeat("a", maxSearch+1)).requireStatus(t, http.StatusBadRequest)
}

func TestAPartialMatchIsListedAndNeverOpened(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Support)
	id, _ := v.bought("1", "TRACK1")
	v.set(id, `{"ship_to": {"name": "Li Wu", "postal_code": "02134", "country": "US"}}`)
	for _, text := range []string{"2134", "02134", "Li Wu", "Wu Li", "wu, li", "rack"} {
		require.Equal(t, []string{id}, v.listed(v.search(text)), text)
	}
	require.Empty(t, v.found("Wu Lu"))
}

func TestAnEmptyListAdvisesOnlyWhatWorksThere(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	desk, viewer := f.signIn(caller.Support), f.signIn(caller.FinanceRead)
	require.NotContains(t, desk.sees(desk.search("Delia"), "recipient's name").text(), "invoice")
	require.NotContains(t, desk.sees("/orders?q=Delia", "A link does not search recipients").text(), "recipient's name")
	require.NotContains(t, viewer.sees(viewer.search("Delia"), "invoice number").text(), "recipient")
	require.NotContains(t, desk.sees("/orders?shop=none", "No order matches these filters").text(), "how to send one")
	desk.sees("/orders", "how to send one")
}

func TestScannedBarcodeOpensItsOrder(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Support)
	usps, _ := v.bought("1", "9400111899223197428497")
	fedex, label := v.bought("2", "794953535000")
	v.addPieces(label, "794953535000", "794953535011")
	for text, want := range map[string]string{
		"420972059400111899223197428497": usps, "]C1420972051234\x1d9400111899223197428497": usps, "9400 1118 9922 3197 4284 97": usps,
		"9622001900000000000000794953535000": fedex + "?piece=1", "9622001900000000000000794953535011": fedex + "?piece=2",
	} {
		require.Equal(t, root+"/orders/"+want, v.get(v.search(text)).header.Get("Location"), text)
	}
}

func TestEarlierIndexRowsGainEmailAddresses(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Support)
	v.history(1)
	v.index()
	v.set(v.value(`SELECT intent_id FROM label_intents`), `{"ship_to": {"email": "Ada.Jones+shop@example.com", "country": "US"}}`)
	v.exec(`UPDATE order_search SET with_email = false`)
	const address = "ada.jones+shop@example.com"
	v.index()
	require.Empty(t, v.found(address))
	v.exec(testfile.Migration(t, "0104_convert_old_rows.sql"))
	v.index()
	require.Len(t, v.found(address), 1)
	require.NotContains(t, v.sees(v.search(address, "list", "1")).body, "still being indexed")
	require.Empty(t, v.signIn(caller.FinanceRead).found(address))
}

func TestSearchTextStaysOutOfURLs(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.history(records.PageSize + 1)
	path := v.search("Customer")
	page := v.sees(path, "Next page", "Export CSV")
	for _, link := range append(regexp.MustCompile(`(?:href|action)="[^"]*"`).FindAllString(page.body, -1), path) {
		require.NotContains(t, strings.ToLower(link), "customer")
	}
	require.Len(t, v.listed(path), records.PageSize+1)
	v.signIn(caller.Operator).get(path).requireStatus(t, http.StatusGone)
	v.get("/orders?s=x").requireStatus(t, http.StatusGone)
}

func TestExactMatchLeadsToItsOrder(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	exact, _ := v.bought("10001", "TRACK1")
	neighbour := v.doubtful("2", "")
	v.set(neighbour, `{"ship_to": {"postal_code": "10001", "country": "US"}}`)
	order := strings.TrimPrefix(v.get(v.search("10001")).header.Get("Location"), root)
	require.Contains(t, order, "/orders/"+exact+"?s=")
	all := regexp.MustCompile(`href="/console([^"]*)">Show all results`).FindStringSubmatch(v.sees(order).body)
	require.Equal(t, []string{neighbour, exact}, v.listed(html.UnescapeString(all[1])))
	v.sees(html.UnescapeString(all[1]), "Exact matches: 10001, parcel 1")

	invoice := v.bill("FX-998877", today(), "USD", fee(100))
	require.Equal(t, root+invoice, v.get(v.search("x-9988")).header.Get("Location"))
}

func TestSearchFollowsChanges(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	id := v.doubtful("7001", "")
	require.Equal(t, []string{id}, v.found("700"))
	v.does("/doubt/settle", "item", id+":1", "verdict", "bought", "why", "Checked", "tracking."+id, "TRACK4711", "label."+id, "L1", "cost."+id, "1.00")
	require.Equal(t, []string{id}, v.found("k4711"), "bought after it was indexed")
	v.exec(`UPDATE labels SET custom_reference = 'Pallet Nine'`)
	require.Equal(t, []string{id}, v.found("pallet"))
}

func TestErasureClearsTheIndex(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	const stored = `SELECT count(*) FROM order_search WHERE personal <> '' OR btrim(personal_words) <> '' OR identifiers LIKE '%inv55%'`
	id, _ := v.bought("1", "TRACK4711")
	v.set(id, `{"customs": {"invoice_no": "INV-55"}, "ship_to": {"name": "PERSONAL", "email": "ada@example.com", "country": "US"}}`)
	require.Equal(t, []string{id}, v.found("ada@example.com"))
	require.Equal(t, []string{id}, v.found(personal))
	require.Equal(t, "1", v.value(stored))

	_, err := v.Orders.Outbox.Maintenance.EraseOrder(t.Context(), "", "1", "ops", "Asked")
	require.NoError(t, err)
	require.Equal(t, "0 {}", v.value(stored)+" "+v.value(`SELECT trigrams FROM order_search`), "in the erasure's own transaction")
	require.Empty(t, v.found(personal))
	require.Empty(t, v.found("ada@example.com"))
	require.Equal(t, []string{id}, v.found("k4711"))
	require.Equal(t, "0", v.value(stored))
}

// The statement is that of any release. The indexer must not store what it could read before the commit.
func TestIndexerWaitsForAnErasure(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	f.bought("1", "TRACK1")
	indexed := make(chan error, 1)
	require.NoError(t, pgx.BeginFunc(t.Context(), f.Records.DB, func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), `UPDATE label_intents SET erased_at = now(), request = '{}'`)
		go func() {
			_, err := f.consoles[0].Records.RefreshIndex(t.Context())
			indexed <- err
		}()
		const waiting = `SELECT count(*) FROM pg_locks WHERE NOT granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`
		for len(indexed) == 0 && f.value(waiting) == "0" {
			continue
		}
		return err
	}))
	require.NoError(t, <-indexed)
	require.Empty(t, f.value(`SELECT personal FROM order_search`))
}

func TestIndexCoversHistory(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.history(10_300) // More than a search reads without the trigram index.
	first := v.value(`SELECT intent_id FROM label_intents WHERE order_text = 'H1'`)
	v.exec(`UPDATE label_intents SET shop = 'outlet', carrier = 'old' WHERE intent_id = $1`, first)
	filters := func() {
		require.Equal(t, []string{first}, v.listed("/orders?shop=outlet"))
		require.Equal(t, []string{first}, v.listed("/orders?carrier=old"))
	}
	v.sees(v.search("customer 1x"), "still being indexed")
	filters()
	v.index()
	filters()
	require.NotContains(t, v.sees(v.search("customer 1x", "list", "1")).body, "still being indexed")
	require.Equal(t, []string{first}, v.found("customer 1x"))
	require.Len(t, v.found("00x"), 103)
	require.Equal(t, []string{first}, v.found("customer", "shop", "outlet"))

	// This order commits after the first pass has moved beyond its time.
	late := v.doubtful("late", "")
	v.exec(`UPDATE label_intents SET created_at = now() - interval '1 hour' WHERE intent_id = $1`, late)
	v.exec(`UPDATE order_search_progress SET indexed_at = now()`)
	v.index()
	require.Equal(t, []string{late}, v.found("lat"))
}

func TestSweepFillsTheIndex(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	f.history(3)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { f.consoles[0].Sweep(ctx); close(done) }()
	for i := 0; f.value(`SELECT count(*) FROM order_search`) != "3"; i++ {
		require.Less(t, i, 200_000)
	}
	cancel()
	<-done
}

func TestFilters(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	evening, _ := v.bought("1", "TRACK1")
	morning, voided := v.bought("2", "TRACK2")
	moved := v.doubtful("3", "")
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE label_id = $1`, voided)
	v.exec(`UPDATE label_intents SET shop = 'shop' || parcel_no * coalesce(order_id, 0) % 2,
		created_at = (ARRAY['2025-12-25 07:23Z', '2025-12-25 08:00Z', '2025-12-27 00:00Z']::timestamptz[])[order_id]`)
	v.index()
	v.exec(`UPDATE label_intents SET carrier = 'backup' WHERE intent_id = $1`, moved)
	for query, want := range map[string][]string{
		"view=purchased": {evening}, "view=voided": {morning}, "view=in_doubt": {moved},
		"carrier=sim": {morning, evening}, "carrier=backup": {moved}, "shop=shop1": {moved, evening}, "shop=shop1&carrier=sim": {evening},
		"shop=SHOP1": {moved, evening}, "shop=Shop0": {morning},
		"from=2025-12-25&to=2025-12-25": {morning, evening}, "from=2025-12-26": {moved}, "q=track&view=voided": {morning},
	} {
		require.Equal(t, want, v.listed("/orders?"+query), query)
	}
	v.inZone("America/Los_Angeles")
	require.Equal(t, []string{evening}, v.listed("/orders?from=2025-12-24&to=2025-12-24"))
	reversed := v.get("/orders?from=2025-12-25&to=2025-12-24").requireStatus(t, http.StatusBadRequest)
	require.Contains(t, reversed.text(), "The first day is after the last day.")
	require.Equal(t, "2025-12-24", reversed.input(t, "to"))
}

func TestExportOrders(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	v.history(exportBatch + 1)
	id, _ := v.bought("=1+1", "TRACK1")
	v.set(id, `{"ship_to": {"name": "@SUM(A1), \"Jr\"", "postal_code": "02134", "country": "US"}}`)
	read := func(path string) [][]string {
		rows, err := csv.NewReader(strings.NewReader(v.get(path).requireStatus(t, http.StatusOK).body)).ReadAll()
		require.NoError(t, err)
		return rows[1:]
	}
	require.Len(t, read("/orders/export.csv"), exportBatch+2)
	rows := read(strings.Replace(v.search("02134"), "/orders", "/orders/export.csv", 1))
	require.Len(t, rows, 1)
	require.Subset(t, rows[0], []string{"'=1+1", "purchased", "TRACK1", "6.45", "USD", id, `'@SUM(A1), "Jr"`, "02134"})
	v.sees("/audit", "Exported orders with their recipients", "1 order")
}

func TestPrint(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	first, label := v.bought("1", "A")
	second, _ := v.bought("2", "B")
	v.addPieces(label, "A", "A2")
	v.exec(`UPDATE label_documents AS d SET format = 'zpl', content = ('^XA' || l.tracking_no || '^XZ')::bytea FROM labels AS l WHERE l.label_id = d.label_id`)
	v.exec(`INSERT INTO label_forms (label_id, file_no, kind, format, content) VALUES ($1, 1002, 'piece', 'zpl', '^XAA2^XZ')`, label)
	const wave = printingtest.Reset + "^XAA^XZ\n" + printingtest.Reset + "^XAA2^XZ\n" + printingtest.Reset + "^XAB^XZ\n"
	require.Equal(t, wave, v.post("/orders/print", "format", "zpl", "item", second, "item", first).body)
	require.Equal(t, wave, v.post("/orders/print", "format", "zpl", "all", "1", "carrier", "sim", "reprint", "1").body)

	v.exec(`DELETE FROM label_prints`)
	v.doubtful("3", "")
	page := v.post("/orders/print", "format", "zpl", "all", "1").requireStatus(t, http.StatusConflict)
	require.Contains(t, page.text(), "3 Parcel 1 – In doubt The purchase has not finished.")
	require.Contains(t, page.text(), "Go back Print the other 2 labels")
	others := []string{"format", page.input(t, "format")}
	for _, match := range regexp.MustCompile(`name="item" value="(.*?)"`).FindAllStringSubmatch(page.body, -1) {
		others = append(others, "item", match[1])
	}
	require.Equal(t, wave, v.post("/orders/print", others...).body)
	require.Contains(t, v.post("/orders/print", "format", "pdf", "item", first, "item", uuid.New().String()).text(), "2 labels cannot be printed")

	v.sees("/orders/"+first, "2 pieces A Download A2 Download")
	piece := v.get("/labels/" + label + "/files/1002?download")
	require.Equal(t, "^XAA2^XZ", piece.body)
	require.Contains(t, piece.header.Get("Content-Disposition"), "A-piece-2.zpl")

	v.history(500)
	for _, form := range [][]string{
		{"format", "zpl"}, {"format", "gif", "item", first}, {"format", "zpl", "item", "x"}, {"format", "zpl", "item", label}, {"format", "zpl", "all", "1"},
	} {
		v.post("/orders/print", form...).requireStatus(t, http.StatusBadRequest)
	}
}
