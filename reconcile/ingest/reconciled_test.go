package ingest_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"waybill/app/cli/reconcile"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// books is a database with one label of 12.40 USD, against which tests reconcile files.
type books struct {
	t       *testing.T
	pool    *pgxpool.Pool
	carrier string
}

func withLabel(t *testing.T, carrier, account string) books {
	t.Helper()
	b := books{t, testdb.New(t), carrier}
	b.exec(`
		WITH i AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version,
				carrier, reference, request, state, label_id, created_at, finished_at)
			VALUES (gen_random_uuid(), 'shop', 'k', sha256(''), 'r', 1, 1, 1, $1, 'REF', '{}', 'purchased', gen_random_uuid(), $3, $3)
			RETURNING *
		)
		`+testdb.InsertLabels(`i`, testdb.Columns{"account": "$2", "tracking_no": "'770000000011'", "cost_cents": "1240"}),
		carrier, account, "2015-03-02 12:00Z")
	return b
}

func (b books) exec(sql string, args ...any) {
	b.t.Helper()
	testdb.Exec(b.t, b.pool, sql, args...)
}

// run reconciles files and returns the output.
func (b books) run(wantStatus int, files ...string) string {
	b.t.Helper()
	args := []string{"run", "--database-url", b.pool.Config().ConnString(), "--carrier", b.carrier, "--as-of", "2015-03-31", "--out", b.t.TempDir()}
	var out strings.Builder
	status := reconcile.Program{}.Run(b.t.Context(), append(args, files...), func(string) string { return "" }, &out, &out)
	require.Equal(b.t, wantStatus, status, out.String())
	return out.String()
}

func saved(t *testing.T, content string) string {
	t.Helper()
	return testfile.Temp(t, "invoice.csv", content)
}

const fedexHeader = "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID," +
	"Transportation Charge Amount,Net Charge Amount,Shipment Date,Tracking ID Charge Description,Tracking ID Charge Amount\n"

// fedexWorkbook stores a row's values as numeric cells, exactly as they are written.
func fedexWorkbook(t *testing.T, row string) string {
	t.Helper()
	f := excelize.NewFile()
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.SetSheetRow("Sheet1", "A1", new(strings.Split(strings.TrimSpace(fedexHeader), ","))))
	for i, value := range strings.Split(row, ",") {
		require.NoError(t, f.SetCellDefault("Sheet1", string(rune('A'+i))+"2", value))
	}
	path := filepath.Join(t.TempDir(), "invoice.xlsx")
	require.NoError(t, f.SaveAs(path))
	return path
}

func TestWorkbooksWithExponentsMatchTheLabel(t *testing.T) {
	t.Parallel()
	b := withLabel(t, "fedex", "510087000")
	for _, file := range []string{
		fedexWorkbook(t, "510087000,20150316,812300001,12.4,770000000011,12.4,12.4,2.0150302E7"),
		fedexWorkbook(t, "5.10087E8,2.0150316E7,8.12300001E8,1.24E1,7.70000000011E11,1240E-2,1.24E+1,20150302"),
		saved(t, fedexHeader+"510087000,20150316,812300001,12.40,770000000011,12.40,12.40,20150302,,\n"),
	} {
		require.Contains(t, b.run(0, file), "Invoice 812300001 of 2015-03-16, account 510087000, USD: pay 12.40, hold 0.00")
	}
	lost := fedexWorkbook(t, "510087000,20150316,812300002,12.4,9.4001118992231975E21,12.4,12.4,20150302")
	require.Contains(t, b.run(3, lost), "lost its digits")
}

func TestSummaryShipmentWithoutTrackingNumberIsHeld(t *testing.T) {
	t.Parallel()
	out := withLabel(t, "ups", "A12345").run(1, saved(t,
		"Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Invoice Section\n"+
			"A12345,7,2015-03-16,67.40,770000000011,12.40,Outbound/Shipping API\n"+
			"A12345,7,2015-03-16,67.40,,25.00,Outbound/Shipping API\n"+
			"A12345,7,2015-03-16,67.40,,25.00,Outbound/Shipping API\n"+
			"A12345,7,2015-03-16,67.40,,5.00,Service Charges\n"))
	require.Contains(t, out, "pay 17.40, hold 50.00")
	require.Regexp(t, `no matching label +50.00`, out)
}

func TestNewReaderVersionReplacesTheStoredReading(t *testing.T) {
	t.Parallel()
	b := withLabel(t, "fedex", "510087000")
	file := saved(t, fedexHeader+"510087000,20150316,7,14.88,770000000011,12.40,14.88,20150302,Turkey VAT on Freight,2.48\n")
	b.run(0, file)
	// This is how version 1 stored the file.
	b.exec(`UPDATE invoice_files SET options = regexp_replace(options, '^v\d+', 'v1')`)
	b.exec(`UPDATE invoices SET content = 1, fingerprint = 1, digests = '{1}'`)
	b.exec(`UPDATE invoice_lines SET kind = 'unknown' WHERE kind = 'tax'`)

	require.Contains(t, b.run(0, file), "pay 14.88, hold 0.00")
	current := testdb.Value[string](t, b.pool, `
		SELECT string_agg(kind, ',' ORDER BY kind) FROM invoice_lines JOIN invoices USING (invoice_id) WHERE NOT superseded`)
	require.Equal(t, "freight,tax", current)
}
