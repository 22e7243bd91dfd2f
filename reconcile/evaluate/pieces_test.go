package evaluate

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/test/testdb"
)

// oneLabel stores the label SIM000000, which costs 30.00, without invoice lines.
func oneLabel(t *testing.T, change string) *edges {
	t.Helper()
	e := &edges{t: t, pool: testdb.New(t), chance: rand.New(rand.NewPCG(1, 2))}
	e.sow(1)
	e.lines = nil
	e.exec(`UPDATE labels SET cost_cents = 3000, currency = 'USD', account = 'SIM-1', bought_at = '2015-03-10', void_state = 'none', voided_at = NULL;` + change)
	return e
}

func (e *edges) exec(sql string) {
	e.t.Helper()
	testdb.Exec(e.t, e.pool, sql)
}

func (e *edges) bill(invoiceNo string, numbers map[string]int64) {
	for number, cents := range numbers {
		e.lines = append(e.lines, invoice.Line{
			Source: invoice.Source{Row: len(e.lines) + 1}, InvoiceNo: invoiceNo, LineNo: number, Kind: invoice.Freight,
			TrackingNo: number, Amount: carrier.Money{Cents: cents, Currency: "USD"},
		})
	}
	e.store(invoiceNo)
}

// requireFindings checks that the nightly evaluation and a full one both find these kinds.
func (e *edges) requireFindings(want ...reconcile.Kind) {
	e.t.Helper()
	for _, r := range []Request{{Incremental: true}, {}} {
		got, _ := e.evaluate(r)
		var kinds []reconcile.Kind
		for _, f := range got.tracked {
			kinds = append(kinds, f.Kind)
		}
		require.ElementsMatch(e.t, want, kinds, "incremental: %t", r.Incremental)
	}
}

func TestPiecesAreMatchedWithoutAMasterNumber(t *testing.T) {
	t.Parallel()
	e := oneLabel(t, `
		UPDATE labels SET pieces = 3;
		INSERT INTO label_pieces SELECT label_id, no, number, '' FROM labels, unnest('{SIM000000,0077,SIM3}'::text[]) WITH ORDINALITY AS p (number, no)`)
	e.bill("INV-1", map[string]int64{"77": 1000})
	e.requireFindings(reconcile.NeverBilled)
	e.bill("INV-2", map[string]int64{"SIM000000": 1000, "SIM3": 1000})
	e.requireFindings()
	e.bill("INV-3", map[string]int64{"SIM3": 1000})
	e.requireFindings(reconcile.BilledTwice)
}

func TestPiecesAreMatchedByTheCarriersID(t *testing.T) {
	t.Parallel()
	e := oneLabel(t, `
		UPDATE labels SET pieces = 2;
		INSERT INTO label_pieces SELECT label_id, no, number, 'shp_' || no FROM labels, unnest('{SIM000000,SIM2}'::text[]) WITH ORDINALITY AS p (number, no)`)
	bill := func(invoiceNo, id string) {
		e.bill(invoiceNo, map[string]int64{id: 1500})
		e.exec(`UPDATE invoice_lines SET carrier_label_id = tracking_no, tracking_no = '' WHERE tracking_no LIKE 'shp_%'`)
	}
	bill("INV-1", "shp_2")
	e.requireFindings(reconcile.NeverBilled)
	bill("INV-2", "shp_1")
	e.requireFindings()
	e.bill("INV-3", map[string]int64{"SIM2": 1500})
	e.requireFindings(reconcile.BilledTwice)
}

func TestAScanWithdrawsTheClaimForAVoidLabel(t *testing.T) {
	t.Parallel()
	const scan = `
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scanned_at, scan_recorded_at)
		SELECT label_id, carrier, caller_id, bought_at, bought_at, 1, 'scanned', '2015-03-12', now() FROM labels`
	const void = `UPDATE labels SET void_state = 'voided', voided_at = '2015-03-11'`

	billed := oneLabel(t, void)
	billed.bill("INV-1", map[string]int64{"SIM000000": 3000})
	billed.requireFindings(reconcile.BilledVoided)
	billed.exec(scan)
	billed.requireFindings(reconcile.VoidedLabelScanned)

	// Nothing about this label is open when its scan arrives.
	unbilled := oneLabel(t, void)
	unbilled.bill("INV-1", map[string]int64{"OTHER": 100})
	unbilled.requireFindings(reconcile.BilledNoLabel)
	unbilled.exec(scan)
	unbilled.requireFindings(reconcile.BilledNoLabel, reconcile.VoidedLabelScanned, reconcile.NeverBilled)
}
