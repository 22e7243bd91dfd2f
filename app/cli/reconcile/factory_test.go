package reconcile

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/report"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// bundle is a fresh database, a folder of invoices and a place for the report.
type bundle struct {
	t    *testing.T
	url  string
	pool *pgxpool.Pool
	in   string
	out  string
	env  map[string]string
}

func setup(t *testing.T) *bundle {
	t.Helper()
	pool := testdb.New(t)
	return &bundle{t: t, env: map[string]string{}, url: pool.Config().ConnString(), pool: pool, in: t.TempDir(), out: filepath.Join(t.TempDir(), "report")}
}

// strict saves rules that allow no difference, for tests that follow small amounts through the books. The default account is sim.
func (b *bundle) strict(accounts ...string) *bundle {
	b.exec(`
		INSERT INTO reconcile_checkpoints (carrier, settings, sources, last_copy)
		SELECT unnest(coalesce($1::text[], '{sim}')), '{"Rules": {"Tolerances": {"total": {}, "price": {}}}, "KeyTTL": 86400000000000}', '{"rules": "flag"}', 0`,
		accounts)
	return b
}

// bought is when labels are bought unless a test says otherwise: a month before the as-of day.
var bought = time.Date(2015, 3, 1, 10, 0, 0, 0, time.UTC)

// label is a label to insert. Its ids follow from n, so that reports can be compared.
type label struct {
	n        int
	cents    int64
	account  string
	tracking string
	boughtAt time.Time
	voidedAt time.Time

	// key says what the key record is like: "", "completed", "started", "refused".
	key string
	// answer replaces the saved answer's body.
	answer string
}

func (l label) labelID() string {
	return fmt.Sprintf("0195a000-0000-7000-8000-%012d", l.n)
}

func (l label) intentID() string {
	return fmt.Sprintf("0195b000-0000-7000-8000-%012d", l.n)
}

func tracking(n int) string { return fmt.Sprintf("SIM%06d", n) }

func reference(n int) string { return fmt.Sprintf("WB%026d", n) }

// buy inserts a label, its intent and its key record as a purchase leaves them.
func (b *bundle) buy(l label) label {
	b.t.Helper()
	if l.cents == 0 {
		l.cents = 840
	}
	if l.account == "" {
		l.account = "SIM-1"
	}
	if l.tracking == "" {
		l.tracking = tracking(l.n)
	}
	if l.boughtAt.IsZero() {
		l.boughtAt = bought
	}
	b.intent(l, "pending")
	state, voidedAt := "none", (*time.Time)(nil)
	if !l.voidedAt.IsZero() {
		state, voidedAt = "voided", &l.voidedAt
	}
	require.NoError(b.t, pgx.BeginFunc(b.t.Context(), b.pool, func(tx pgx.Tx) error {
		_, err := tx.Exec(b.t.Context(), testdb.InsertLabels(`label_intents AS i WHERE intent_id = $1`, testdb.Columns{
			"label_id": "$2", "account": "$3", "tracking_no": "$4", "cost_cents": "$5", "carrier_label_id": "$6",
			"bought_at": "$7", "void_state": "$8", "voided_at": "$9",
		}), l.intentID(), l.labelID(), l.account, l.tracking, l.cents, fmt.Sprint("C", l.n), l.boughtAt, state, voidedAt)
		if err != nil {
			return err
		}
		_, err = tx.Exec(b.t.Context(), `
			UPDATE label_intents
			SET state = 'purchased', label_id = $2, finished_at = $3
			WHERE intent_id = $1`, l.intentID(), l.labelID(), l.boughtAt)
		return err
	}))
	b.saveKey(l)
	return l
}

// export gives a label's order a customs declaration of 1,000.00.
func (b *bundle) export(l label) {
	b.t.Helper()
	testdb.Exec(b.t, b.pool, `UPDATE label_intents SET request = $2 WHERE intent_id = $1`, l.intentID(), `{
		"ship_from": {"country": "GB"}, "ship_to": {"country": "US"}, "customs": {"currency": "USD", "items": [{"quantity": 1, "unit_value_cents": 100000}]}}`)
}

func key(n int) string { return fmt.Sprintf("label:%d:1:v1", 1000+n) }

// intent inserts an intent that is not final; buy makes it so.
func (b *bundle) intent(l label, state string) {
	b.t.Helper()
	var settledBy *string
	if state == "in_doubt" {
		settledBy = new("person")
	}
	b.exec(`
		INSERT INTO label_intents (
			intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version,
			carrier, reference, request, state, settled_by, created_at
		) VALUES (
			$1, 'fulfilment', $2, decode(repeat('00', 32), 'hex'), 'r', $3, 1, 1, 'sim', $4,
			'{"ship_to": {"name": "Jane Doe", "street1": "1 Elm Street"}}', $5, $6, $7
		)`, l.intentID(), key(l.n), 1000+l.n, reference(l.n), state, settledBy, bought)
}

// saveKey inserts the key record, if the label shall have one.
func (b *bundle) saveKey(l label) {
	b.t.Helper()
	if l.answer == "" {
		l.answer = fmt.Sprintf(`{"label_id": %q, "tracking_no": %q}`, l.labelID(), l.tracking)
	}
	status := 201
	switch l.key {
	case "":
		return
	case "started":
		b.exec(`
			INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, created_at)
			VALUES ('fulfilment', $1, decode(repeat('00', 32), 'hex'), $2)`, key(l.n), bought)
		return
	case "refused":
		status = 422
	}
	b.exec(`
		INSERT INTO idempotency_keys (
			caller_id, idem_key, request_hash, state, response_status, response_body, created_at, expires_at
		) VALUES ('fulfilment', $1, decode(repeat('00', 32), 'hex'), 'completed', $2, $3, $4::timestamptz, $4::timestamptz + interval '1 day')`,
		key(l.n), status, []byte(l.answer), bought)
}

func (b *bundle) exec(sql string, args ...any) {
	b.t.Helper()
	testdb.Exec(b.t, b.pool, sql, args...)
}

// row is a line of an invoice to print.
type row struct {
	kind     string
	tracking string
	ref      string
	amount   string
	// currency is USD and text Ground where they are empty.
	currency string
	text     string
}

// invoiceFile prints rows as an invoice of 2015-03-15 that states a total.
func (b *bundle) invoiceFile(name, number, total string, rows ...row) string {
	b.t.Helper()
	return b.file(name, printInvoiceFile(number, "2015-03-15", total, rows...))
}

func printInvoiceFile(number, date, total string, rows ...row) string {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	_ = w.Write(strings.Split("invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,"+
		"reference,ship_date,description,amount,invoice_total,recipient", ","))
	for i, r := range rows {
		kind := r.kind
		if kind == "" {
			kind = "freight"
		}
		_ = w.Write([]string{
			number, date, "sim", "SIM-1", cmp.Or(r.currency, "USD"), fmt.Sprint(i + 1), kind, r.tracking, r.ref, "", cmp.Or(r.text, "Ground"),
			r.amount, total, "Jane Doe",
		})
	}
	w.Flush()
	return out.String()
}

func (b *bundle) file(name, content string) string {
	b.t.Helper()
	path := filepath.Join(b.in, name)
	require.NoError(b.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// result is what a run told.
type result struct {
	status         int
	stdout, stderr string
}

// run runs the command over the folder of invoices, as of 2015-03-31; more arguments override.
func (b *bundle) run(args ...string) result {
	b.t.Helper()
	return b.runOver([]string{b.in}, args...)
}

func (b *bundle) runOver(files []string, args ...string) result {
	b.t.Helper()
	// The services' own address: it sizes their pools.
	address, err := url.Parse(b.url)
	require.NoError(b.t, err)
	query := address.Query()
	query.Set("pool_max_conns", "3")
	address.RawQuery = query.Encode()
	env := map[string]string{"DATABASE_URL": address.String()}
	all := append([]string{"run", "--carrier=sim", "--as-of=2015-03-31", "--out=" + b.out}, args...)
	var stdout, stderr bytes.Buffer
	status := Program{}.Run(b.t.Context(), append(all, files...), func(name string) string { return env[name] }, &stdout, &stderr)
	return result{status: status, stdout: stdout.String(), stderr: stderr.String()}
}

// exceptions reads the report: "severity kind tracking difference" for each finding.
func (b *bundle) exceptions() []string {
	b.t.Helper()
	var out []string
	for _, e := range b.exceptionRows() {
		out = append(out, strings.TrimSpace(strings.Join([]string{
			e["severity"], e["kind"], e["tracking_no"], e["difference"],
		}, " ")))
	}
	return out
}

func (b *bundle) exceptionRows() []map[string]string {
	b.t.Helper()
	rows := b.table(report.ExceptionsName)
	for _, e := range rows {
		_, err := uuid.Parse(e["label_id"])
		require.True(b.t, e["label_id"] == "" || err == nil)
	}
	return rows
}

func (b *bundle) reported(name string) string {
	b.t.Helper()
	return testfile.Read(b.t, filepath.Join(b.out, name))
}

// listing is what lies in the report's folder.
func (b *bundle) listing() []string {
	b.t.Helper()
	entries, err := os.ReadDir(b.out)
	require.NoError(b.t, err)
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// nothingReported proves that a run left nothing behind.
func (b *bundle) nothingReported() {
	b.t.Helper()
	entries, err := os.ReadDir(b.out)
	if err != nil {
		require.ErrorIs(b.t, err, os.ErrNotExist)
	}
	require.Empty(b.t, entries)
}
