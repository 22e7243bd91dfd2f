package evaluate

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/test/testdb"
)

// TestPlainNumbersAreWhatTheRulesSay evaluates thousands of numbers, most of them nearly plain, with
// and without the SQL shortcut.
func TestPlainNumbersAreWhatTheRulesSay(t *testing.T) {
	t.Parallel()
	e := newEdges(t, 3000)
	e.store("INV-1", "INV-2")
	quick, plain := e.evaluate(Request{})
	whole, none := e.evaluate(Request{withoutShortcut: true})
	require.Equal(t, whole, quick)
	require.Zero(t, none)
	require.Greater(t, plain, 700)
	require.Less(t, plain, 2000)
}

// TestIncrementalEqualsFull adds and withdraws an invoice whose lines link to earlier shipments.
func TestIncrementalEqualsFull(t *testing.T) {
	t.Parallel()
	e := newEdges(t, 1500)
	e.store("INV-1")
	for _, change := range []func(){
		func() { e.store("INV-2") },
		func() {
			testdb.Exec(t, e.pool, `UPDATE invoices SET superseded = true WHERE invoice_no = 'INV-2'`)
		},
	} {
		e.evaluate(Request{Incremental: true})
		change()
		e.evaluate(Request{Incremental: true})
		incremental, examined := e.evaluate(Request{Incremental: true})
		full, all := e.evaluate(Request{})
		require.Equal(t, full.tracked, incremental.tracked)
		require.Equal(t, full.Invoices, incremental.Invoices)
		require.Equal(t, full.Labels, incremental.Labels)
		require.Less(t, examined, all/10, "settled numbers are not examined again")
	}
}

func newEdges(t *testing.T, numbers int) *edges {
	t.Helper()
	e := &edges{t: t, pool: testdb.New(t), chance: rand.New(rand.NewPCG(1, 2))}
	e.sow(numbers)
	return e
}

func reference(n int) string { return fmt.Sprintf("WB%026d", n) }

// edges are numbers that differ in one thing or another from the simplest.
type edges struct {
	t      *testing.T
	pool   *pgxpool.Pool
	chance *rand.Rand
	labels int
	lines  []invoice.Line
	// rangeRows is the size of a range, or 0 for the default.
	rangeRows int64
}

// sow makes so many numbers.
func (e *edges) sow(n int) {
	e.t.Helper()
	var intents, labels [][]any
	for i := range n {
		number := fmt.Sprintf("SIM%06d", i)
		cents := e.some(e.rarely(), int64(840), 0, 841, 740, 1680)
		for range e.some(e.rarely(), 1, 0, 2) {
			intent, label := e.label(number, cents)
			intents, labels = append(intents, intent), append(labels, label)
		}
		if e.rarely() {
			e.parts(number)
			continue
		}
		for range e.some(e.rarely(), 1, 2, 3) {
			e.line(number, i, n)
		}
	}
	ctx := e.t.Context()
	require.NoError(e.t, pgx.BeginFunc(ctx, e.pool, func(tx pgx.Tx) error {
		return errors.Join(
			copyRows(ctx, tx, "label_intents", `intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
				label_version, carrier, reference, request, state, settled_by, label_id, created_at, finished_at`, intents),
			copyRows(ctx, tx, "labels", `label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service,
				tracking_no, cost_cents, currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by,
				bought_at, void_state, voided_at`, labels))
	}))
}

// rarely is true for what is not as it is with the simplest. Three numbers of four have something of the kind.
func (e *edges) rarely() bool { return e.chance.IntN(12) == 0 }

// some is the usual, or one of others.
func (e *edges) some(other bool, usual int64, others ...int64) int64 {
	if !other {
		return usual
	}
	return others[e.chance.IntN(len(others))]
}

func (e *edges) text(other bool, usual string, others ...string) string {
	if !other {
		return usual
	}
	return others[e.chance.IntN(len(others))]
}

// printed is the day of every invoice.
var printed = time.Date(2015, 3, 15, 0, 0, 0, 0, time.UTC)

func (e *edges) label(number string, cents int64) (intent, row []any) {
	e.labels++
	n, intentID, labelID := e.labels, uuid.New().String(), fmt.Sprintf("0195a000-0000-7000-8000-%012d", e.labels)
	age := e.some(e.rarely(), 10, -3, -2, -1, 0, 198, 199, 200, 201, 400)
	at := printed.AddDate(0, 0, -int(age)).Add(time.Duration(e.some(e.rarely(), 10, 0, 23)) * time.Hour)
	state, voided := "none", (*time.Time)(nil)
	if e.rarely() {
		state, voided = "voided", new(at.AddDate(0, 0, int(e.some(e.rarely(), 1, 20))))
	}
	return []any{
		intentID, "fulfilment", reference(n), make([]byte, 32), "r", n, 1, 1, "sim", reference(n), "{}", "purchased",
		nil, labelID, at, at,
	}, []any{
		labelID, intentID, "fulfilment", n, 1, 1, "sim", e.text(e.rarely(), "SIM-1", "0SIM-1", "SIM-2"), "ground",
		number, cents, e.text(e.rarely(), "USD", "EUR"), "pdf", reference(n), "carrier", reference(n),
		fmt.Sprint("C", n), "call", at, state, voided,
	}
}

// parts bills a price in parts, with a discount that may look like a credit, a part that may be a correction
// and one that may be on another invoice.
func (e *edges) parts(number string) {
	for i, cents := range [][]int64{{420, 420}, {740, 200, -100}, {840, 100, -100}}[e.chance.IntN(3)] {
		e.line(number, 0, 1)
		l := &e.lines[len(e.lines)-1]
		l.Kind, l.Amount.Cents = invoice.Freight, cents
		l.Correction = i > 0 && e.chance.IntN(4) == 0
		l.InvoiceNo = e.text(i > 0 && e.chance.IntN(4) == 0, "INV-1", "INV-2")
		if i > 0 {
			l.Kind = invoice.Accessorial
		}
	}
}

func (e *edges) line(number string, i, n int) {
	elsewhere := fmt.Sprintf("SIM%06d", (i+1)%n)
	kind := invoice.Freight
	if e.rarely() {
		kind = invoice.Kinds()[e.chance.IntN(len(invoice.Kinds()))]
	}
	l := invoice.Line{
		Source: invoice.Source{Row: len(e.lines) + 1}, Carrier: "sim", Account: e.text(e.rarely(), "SIM-1", "0SIM-1"),
		InvoiceNo: e.text(e.rarely(), "INV-1", "INV-2"), LineNo: fmt.Sprint(len(e.lines)), Kind: kind, Correction: e.rarely(),
		InvoiceDate: invoice.DateOf(printed, time.UTC), TrackingNo: e.text(e.rarely(), number, ""),
		MasterTrackingNo: e.text(e.rarely(), "", number, elsewhere), OriginalTrackingNo: e.text(e.rarely(), "", number, elsewhere),
		Reference: e.text(e.rarely(), "", reference(i+1)), Text: `Ground \N` + "\ta", Unstated: true,
		Amount: carrier.Money{
			Cents: e.some(e.rarely(), 840, 420, 0, 100, -100, -840, 839), Currency: e.text(e.rarely(), "USD", "EUR"),
		},
	}
	if e.rarely() {
		l.ShipDate = l.InvoiceDate - invoice.Date(e.some(true, 0, 1, 9, 10, 12, 13))
	}
	e.lines = append(e.lines, l)
}

// store stores the lines of the named invoices. No file format has all of their fields.
func (e *edges) store(numbers ...string) {
	lines := slices.DeleteFunc(slices.Clone(e.lines), func(l invoice.Line) bool { return !slices.Contains(numbers, l.InvoiceNo) })
	testdb.Exec(e.t, e.pool, `
		WITH l AS (
			SELECT v, v ->> 'InvoiceNo' AS invoice_no, v #>> '{Amount,Currency}' AS currency, (v #>> '{Amount,Cents}')::bigint AS cents
			FROM jsonb_array_elements($1) AS v
		), f AS (
			INSERT INTO invoice_files (carrier, sha256, name, format, lines, rejected, first_as_of)
			VALUES ('sim', repeat(md5($1::text), 2), 'edges.csv', '', 0, 0, $2) RETURNING file_id
		), i AS (
			INSERT INTO invoices (file_id, carrier, account, invoice_no, currency, invoice_date, lines, cents, foots, digests, first_as_of)
			SELECT (TABLE f), 'sim', 'SIM-1', invoice_no, currency, $2, count(*), sum(cents), true, '{1}', $2 FROM l GROUP BY 4, 5
			RETURNING *
		)
		INSERT INTO invoice_lines
		SELECT invoice_id, file_id, (v #>> '{Source,Row}')::integer, v ->> 'LineNo', v ->> 'Kind', (v -> 'Correction')::boolean,
			v ->> 'TrackingNo', v ->> 'MasterTrackingNo', v ->> 'OriginalTrackingNo', v ->> 'Reference',
			date '1970-01-01' + nullif((v -> 'ShipDate')::integer, 0), v ->> 'Text', l.cents
		FROM l JOIN i USING (invoice_no, currency)`, lines, printed)
}

type evaluated struct {
	Outcome
	all, tracked []reconcile.Finding
}

// evaluate also returns how many plain numbers were examined.
func (e *edges) evaluate(r Request) (got evaluated, plain int) {
	ctx := e.t.Context()
	s, err := Open(ctx, e.pool.Config().ConnConfig, Keep)
	require.NoError(e.t, err)
	defer s.Close(ctx)
	r.Carrier, r.AsOf, r.KeyTTL = "sim", invoice.DateOf(printed, time.UTC)+16, time.Hour
	got.Outcome, err = s.Evaluate(ctx, r, func(f reconcile.Finding) error {
		if got.all = append(got.all, f); f.Tracked() {
			got.tracked = append(got.tracked, f)
		}
		return nil
	})
	require.NoError(e.t, err)
	require.NoError(e.t, s.conn.QueryRow(ctx, `SELECT count(*) FROM staged_numbers WHERE plain`).Scan(&plain))
	return got, plain
}
