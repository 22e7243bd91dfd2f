package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/books"
	"waybill/reconcile/store"
	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

func TestExportedLinesNameTheirLabels(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, l := range []label{
		{n: 1},
		{n: 2, tracking: "00ab-2"},
		{n: 3},
		{n: 4, tracking: "REUSED", boughtAt: bought.AddDate(0, 0, -150)},
		{n: 5, tracking: "REUSED"},
		{n: 6, tracking: "TWICE"},
		{n: 7, tracking: "TWICE"},
		{n: 8, account: "OTHER"},
		{n: 9, account: "easypost"},
		{n: 10},
		{n: 11, boughtAt: bought.AddDate(0, 0, -80)},
	} {
		b.buy(l)
	}
	b.exec(`
		UPDATE labels SET pieces = 2 WHERE order_id = 1003;
		INSERT INTO label_pieces SELECT label_id, 1, tracking_no, carrier_label_id FROM labels WHERE pieces = 2
		UNION ALL SELECT label_id, 2, 'PIECE', 'P2' FROM labels WHERE pieces = 2;
		UPDATE labels SET carrier = 'easypost' WHERE order_id IN (1009, 1010);
		UPDATE labels SET carrier_label_id = 'C1~' || label_id WHERE order_id = 1011;
		UPDATE labels SET shop = '=acme' WHERE order_id = 1001;
		UPDATE label_intents SET shop = '=acme' WHERE order_id = 1001;
		UPDATE label_intents SET finished_at = now() WHERE order_id = 1011`)
	file := "invoice_no,invoice_date,carrier,account,currency,kind,amount,invoice_total,line_no,tracking_no,carrier_label_id,ship_date\n"
	lines := []struct{ cells, order string }{
		{tracking(1) + ",,", "1001"},
		{"AB2,,", "1002"},
		{tracking(3) + ",C3,", "1003"},
		{"PIECE,,", "1003"},
		{",P2,", "1003"},
		{"REUSED,,", "1005"},
		{"TWICE,,", ""},
		{tracking(8) + ",,", ""},
		{tracking(9) + ",,", "1009"},
		{",C1,", "1001"},
		{",C1,2014-12-20", "1011"},
		{"CHILD,,", "1010"},
		{"RENUMBERED,,", "1002"},
		{"UNKNOWN,,", ""},
	}
	var want []string
	for n, l := range lines {
		file, want = file+fmt.Sprintf("I1,2015-03-09,sim,SIM-1,USD,freight,1.00,%d.00,%d,%s\n", len(lines), n+1, l.cells), append(want, l.order)
	}
	b.file("I1.csv", file)
	b.run()
	// The neutral format has no columns for these numbers.
	b.exec(`UPDATE invoice_lines SET master_no = $1 WHERE tracking_no = 'CHILD'`, tracking(10))
	b.exec(`UPDATE invoice_lines SET original_no = 'AB2' WHERE tracking_no = 'RENUMBERED'`)
	b.run("--rules=" + b.rulesFile("carriers: {sim: {late_days: 100}}"))
	require.Equal(t, []string{tracking(8), "TWICE", "UNKNOWN"}, testdb.Value[[]string](t, b.pool, `
		SELECT array_agg(tracking_no ORDER BY tracking_no) FROM findings WHERE kind IN ('billed_no_label', 'ambiguous_match') AND state <> 'cleared'`))

	export := func() string {
		invoices, err := store.New(b.pool).AllInvoices(t.Context(), store.InvoiceFilter{})
		require.NoError(t, err)
		var out strings.Builder
		require.NoError(t, books.Books{DB: b.pool}.WriteLines(t.Context(), &out, invoices[0]))
		return out.String()
	}
	got := export()
	require.Equal(t, want, b.columns(got, "order_id"))
	require.Contains(t, got, ",USD,'=acme,fulfilment,1001,"+label{n: 1}.labelID()+"\n")

	b.exec(`UPDATE findings SET state = 'acknowledged' WHERE state <> 'cleared'`)
	archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir()))
	require.Equal(t, 10, b.count("archived_orders"))
	require.Equal(t, got, export())
}
