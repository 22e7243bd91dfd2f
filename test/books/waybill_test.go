package books

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/app/cli/reconcile"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

const timeZone = "America/Chicago"

// settings are the files that `reconcile nightly` reads.
var settings = map[string]string{
	"reconcile.yaml": `
out: reports
timezone: ` + timeZone + `
rules: rules.yaml
sources:
  - {folder: invoices}
  - {folder: feed, columns: feed.yaml}
`,
	"feed.yaml": `
columns: {transaction_id: ID, invoice_date: Date, kind: Type, tracking_no: Tracking, amount: Amount}
constants: {carrier: post, account: P1, currency: USD}
`,
	"rules.yaml": `
carriers:
  acme:
    ledger: {freight: "6100", held: "1410 Disputed, freight", payable: "liabilities:carriers"}
    shop_ledger:
      outlet: {freight: "6110", accrued: "2310"}
  post:
    ledger: {freight: "6100", prepaid: "1420"}
`,
}

// ledgerCode repeats the codes in the rules.
func ledgerCode(carrier, ledger, shop string) string {
	codes := map[string]string{
		"acme freight": "6100", "acme held": "1410 Disputed, freight", "acme payable": "liabilities:carriers",
		"acme freight outlet": "6110", "acme accrued outlet": "2310",
		"post freight": "6100", "post prepaid": "1420",
	}
	return cmp.Or(codes[carrier+" "+ledger+" "+shop], codes[carrier+" "+ledger], ledger)
}

// waybill is an installation: a database and a folder of settings, invoices and reports.
type waybill struct {
	t    *testing.T
	pool *pgxpool.Pool
	dir  string
	zone *time.Location

	lastCommand string
}

func install(t *testing.T) *waybill {
	t.Helper()
	zone, err := time.LoadLocation(timeZone)
	require.NoError(t, err)
	w := &waybill{t: t, pool: testdb.New(t), dir: t.TempDir(), zone: zone}
	for _, name := range []string{"invoices", "feed"} {
		require.NoError(t, os.Mkdir(w.path(name), 0o700))
	}
	for name, content := range settings {
		w.write(name, content)
	}
	return w
}

// installWithDefaults returns an installation without a rules file. Its reconcile.yaml ends with the given settings.
func installWithDefaults(t *testing.T, more string) *waybill {
	t.Helper()
	w := install(t)
	w.write("reconcile.yaml", "out: reports\nsources: [{folder: invoices}]\n"+more)
	return w
}

// nightly runs a night that may report findings, but no problem with its input.
func (w *waybill) nightly(asOf day, flags ...string) {
	w.t.Helper()
	status, stdout, stderr := w.try(append([]string{"nightly", "--config", w.path("reconcile.yaml"), "--as-of", asOf.String()}, flags...)...)
	require.Contains(w.t, []int{0, 1}, status, "waybill reconcile %s\n%s%s", w.lastCommand, stdout, stderr)
}

// claims returns the rows of all dispute files of a night.
func (w *waybill) claims(asOf day) (rows []row) {
	w.t.Helper()
	files, err := filepath.Glob(w.path("reports", asOf.String(), "*", "disputes-*.csv"))
	require.NoError(w.t, err)
	for _, file := range files {
		rows = append(rows, parseTable(w.t, testfile.Read(w.t, file), ',')...)
	}
	return rows
}

// toReview returns the findings that need a decision.
func (w *waybill) toReview() []row {
	w.t.Helper()
	return only(w.list("findings", "list"), func(r row) bool { return r["severity"] != "info" })
}

func (w *waybill) path(names ...string) string { return filepath.Join(w.dir, filepath.Join(names...)) }

func (w *waybill) write(name, content string) {
	w.t.Helper()
	require.NoError(w.t, os.WriteFile(w.path(name), []byte(content), 0o600))
}

func (w *waybill) read(names ...string) string {
	w.t.Helper()
	return testfile.Read(w.t, w.path(names...))
}

// reconcile runs a command that must succeed.
func (w *waybill) reconcile(args ...string) (stdout, stderr string) {
	w.t.Helper()
	status, stdout, stderr := w.try(args...)
	require.Zero(w.t, status, "waybill reconcile %s\n%s%s", w.lastCommand, stdout, stderr)
	return stdout, stderr
}

// try runs a command that may be refused.
func (w *waybill) try(args ...string) (status int, stdout, stderr string) {
	var out, errs bytes.Buffer
	env := map[string]string{"DATABASE_URL": w.pool.Config().ConnString(), "USER": "clerk"}
	began := time.Now()
	status = reconcile.Program{RangeRows: *rangeRows}.Run(w.t.Context(), args, func(name string) string { return env[name] }, &out, &errs)
	w.lastCommand = strings.Join(args, " ")
	if *trace {
		w.t.Logf("%s (%d ms)\n%s", w.lastCommand, time.Since(began).Milliseconds(), &errs)
	}
	return status, out.String(), progressLine.ReplaceAllString(errs.String(), "")
}

// progressLine matches what a command prints only if it has run for some time.
var progressLine = regexp.MustCompile(`(?m)^(Step \d+ of \d+|progress after \w+): .*\n`)

// list runs a command that prints tab-separated rows, and their header on standard error.
func (w *waybill) list(args ...string) []row {
	w.t.Helper()
	rows, header := w.reconcile(args...)
	return parseTable(w.t, header+rows, '\t')
}

// row is a line of a table, by column name.
type row map[string]string

func parseTable(t *testing.T, text string, separator rune) (rows []row) {
	t.Helper()
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord = separator, -1 // Lists omit empty fields at the end.
	records, err := r.ReadAll()
	require.NoError(t, err)
	require.NotEmpty(t, records)
	for _, record := range records[1:] {
		r := row{}
		for i, value := range record {
			r[records[0][i]] = value
		}
		rows = append(rows, r)
	}
	return rows
}

func (r row) cents(column string) int64 { return parseCents(r[column]) }

// key joins the values of some columns.
func (r row) key(columns ...string) string {
	values := make([]string, len(columns))
	for i, name := range columns {
		values[i] = r[name]
	}
	return strings.Join(values, " ")
}

func parseCents(amount string) int64 {
	whole, fraction, _ := strings.Cut(amount, ".")
	cents, err := strconv.ParseInt(whole+fraction, 10, 64)
	if err != nil || len(fraction) != 2 {
		panic(fmt.Sprintf("%q is not an amount with two decimals", amount))
	}
	return cents
}

func decimal(cents int64) string {
	if cents < 0 {
		return "-" + decimal(-cents)
	}
	return fmt.Sprintf("%d.%02d", cents/100, cents%100)
}
