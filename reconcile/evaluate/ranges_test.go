package evaluate

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

var printedOn = invoice.DateOf(printed, time.UTC)

// results is what a night must have in common with a full evaluation.
type results struct {
	Tracked  []string
	Accruals string
	Invoices []*reconcile.Invoice
	Payables []reconcile.Payable
	Labels   []reconcile.LabelTotal
}

// run evaluates in a mode, some days after the invoices.
func (e *edges) run(mode Mode, day invoice.Date, r Request) (got results, o Outcome, err error) {
	ctx := e.t.Context()
	s, err := Open(ctx, e.pool.Config().ConnConfig, mode)
	require.NoError(e.t, err)
	defer s.Close(ctx)
	r.Carrier, r.AsOf, r.KeyTTL, r.Rules.GraceDays = "sim", printedOn+day, time.Hour, new(14)
	r.RangeRows = e.rangeRows
	var accruals report.Accruals
	o, err = s.Evaluate(ctx, r, func(f reconcile.Finding) error {
		if accruals.Add(f); f.Tracked() && f.State != reconcile.Acknowledged {
			got.Tracked = append(got.Tracked, fmt.Sprintln(f.ID, f.Kind, f.Why, f.TrackingNo, f.Billed, f.Difference, f.Tax, f.Credited))
		}
		if f.Kind == reconcile.Pending {
			require.Equal(e.t, r.Incremental, f.LabelID == "", "only a full evaluation lists each waiting label")
		}
		return nil
	})
	var export strings.Builder
	require.NoError(e.t, accruals.WriteCSV(&export, r.AsOf))
	slices.Sort(got.Tracked)
	got.Accruals, got.Invoices, got.Payables, got.Labels = export.String(), o.Invoices, o.Payables, o.Labels
	return got, o, err
}

func (e *edges) mustRun(mode Mode, day invoice.Date, r Request) results {
	e.t.Helper()
	got, _, err := e.run(mode, day, r)
	require.NoError(e.t, err)
	return got
}

func (e *edges) requireNightEqualsFull(day invoice.Date, after string) {
	e.t.Helper()
	full := e.mustRun(DryRun, day, Request{})
	require.Equal(e.t, full, e.mustRun(Keep, day, Request{Incremental: true}), "day %d after %s", day, after)
}

// buy adds labels that no invoice bills, with their intents, keys and calls.
func (e *edges) buy(labels int, day invoice.Date, reason string, recorded invoice.Date) {
	e.t.Helper()
	testdb.Exec(e.t, e.pool, `
		WITH wanted AS (
			SELECT n, 'NEW' || n AS number, gen_random_uuid() AS label_id, gen_random_uuid() AS intent_id,
				$3::timestamptz + n % 24 * interval '1 hour' AS at
			FROM generate_series($1::integer + 1, $1::integer + $2::integer) AS n
		), intents AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
				reference, request, state, label_id, created_at, finished_at)
			SELECT intent_id, 'caller' || n % 2, number, sha256(''), 'r', n, 1, 1, 'sim', number, '{}', 'purchased', label_id, at, at FROM wanted
		), bought AS (
			INSERT INTO labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no, cost_cents,
				currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at, billed_on_use)
			SELECT label_id, intent_id, 'caller' || n % 2, n, 1, 1, 'sim', 'SIM-1', 'ground', number, CASE WHEN n % 11 > 0 THEN 840 ELSE 0 END,
				CASE WHEN n % 7 > 0 THEN 'USD' ELSE 'EUR' END, 'pdf', number, 'carrier', number, 'C' || n, 'call', at, n % 5 = 0
			FROM wanted
		), keys AS (
			INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, state, response_status, response_body, created_at, expires_at)
			SELECT 'caller' || n % 2, number, sha256(''), 'completed', 201,
				convert_to(json_build_object('label_id', label_id, 'tracking_no', number)::text, 'UTF8'), at, now() + interval '1 day'
			FROM wanted
		)
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, tracking_no, recorded_at)
		SELECT intent_id, 'buy', 'bought', $4, number, greatest(at, $5::timestamptz) FROM wanted ORDER BY at`,
		e.labels, labels, (printedOn + day).Start(time.UTC), reason, (printedOn + recorded).Start(time.UTC))
	e.labels += labels
}

// billNew adds every third of the labels that buy has added to an invoice, which has to be stored.
func (e *edges) billNew(number string) {
	for _, tracking := range testdb.Column[string](e.t, e.pool, `SELECT tracking_no FROM labels WHERE tracking_no LIKE 'NEW%' AND order_id % 3 = 0 ORDER BY 1`) {
		e.line(tracking, 0, 1)
		e.lines[len(e.lines)-1].InvoiceNo = number
	}
}

func (e *edges) count(query string) int { return testdb.Value[int](e.t, e.pool, query) }

func TestNightsInTinyRangesEqualFull(t *testing.T) {
	t.Parallel()
	for seed := range *carrySeeds {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			e := &edges{t: t, pool: testdb.New(t), chance: rand.New(rand.NewPCG(seed, 111)), rangeRows: 23}
			e.sow(150)
			e.store("INV-1")
			e.buy(40, -1, "bought_at_once", -1)
			e.requireNightEqualsFull(0, "the first night")

			e.buy(40, 1, "bought_at_once", 1)
			e.buy(5, 1, "lookup_found_several", 1)
			e.store("INV-2")
			e.requireNightEqualsFull(1, "an invoice")

			e.billNew("INV-3")
			e.store("INV-3")
			e.requireNightEqualsFull(2, "waiting labels were billed")

			testdb.Exec(t, e.pool, `
				UPDATE labels SET void_state = 'voided', voided_at = $1::timestamptz + order_id % 3 * interval '1 day'
				WHERE tracking_no LIKE 'NEW%' AND order_id % 4 = 0`, (printedOn + 3).Start(time.UTC))
			e.requireNightEqualsFull(3, "voids, some of them after that day")

			testdb.Exec(t, e.pool, `UPDATE invoices SET superseded = true WHERE invoice_no = 'INV-3'`)
			e.requireNightEqualsFull(6, "a withdrawal")
			e.requireSameBooks("a withdrawal", -2, 0, 4, 30)

			e.buy(10, 0, "found_by_lookup", 7)
			for _, day := range []invoice.Date{7, 13, 14, 15, 15 + returnDays} {
				require.Equal(t, e.mustRun(DryRun, day, Request{}).Accruals, e.mustRun(Keep, day, Request{Incremental: true}).Accruals, "day %d", day)
			}
			testdb.Exec(t, e.pool, `UPDATE invoices SET superseded = false`)
			full, night := e.mustRun(DryRun, 200, Request{}), e.mustRun(Keep, 200, Request{Incremental: true})
			require.Equal(t, full.Accruals, night.Accruals)
			require.Equal(t, full.Tracked, night.Tracked)
			e.requireSameBooks("returns became old", 0, 150)
		})
	}
}

func TestWaitingIsFree(t *testing.T) {
	t.Parallel()
	e := &edges{t: t, pool: testdb.New(t)}
	e.buy(100, 0, "bought_at_once", 0)
	first, o, err := e.run(Keep, 0, Request{Incremental: true})
	require.NoError(t, err)
	require.EqualValues(t, 100, o.CompletedKeys)
	require.Zero(t, e.count(`SELECT count(*) FROM reconcile_results`))

	// An idle night reads no label and no response, so it cannot notice these changes.
	testdb.Exec(t, e.pool, `UPDATE labels SET cost_cents = 1; UPDATE idempotency_keys SET response_body = ''`)
	idle, o, err := e.run(Keep, 0, Request{Incremental: true})
	require.NoError(t, err)
	require.Equal(t, first, idle)
	require.Zero(t, o.CompletedKeys)

	e.buy(1, 1, "bought_at_once", 1)
	testdb.Exec(t, e.pool, `UPDATE idempotency_keys SET response_body = ''`)
	for range 2 {
		require.Len(t, e.mustRun(Keep, 1, Request{Incremental: true}).Tracked, 1, "a new response is checked, and again while its finding is open")
	}
	require.Len(t, e.mustRun(Keep, 14, Request{Incremental: true}).Tracked, 1+80, "the grace has ended for all but the returns")
}

func TestRefreshLeavesTheDaysPurchasesToTheNight(t *testing.T) {
	t.Parallel()
	e := &edges{t: t, pool: testdb.New(t)}
	today := invoice.DateOf(time.Now(), time.UTC) - printedOn
	e.mustRun(Keep, today-3, Request{Incremental: true})
	e.buy(48, today-1, "bought_at_once", today-1)
	testdb.Exec(t, e.pool, `
		UPDATE labels SET bought_at = now() - interval '2 hours';
		UPDATE carrier_calls SET recorded_at = now() - interval '2 hours';
		UPDATE label_intents SET created_at = now() - interval '2 hours';
		UPDATE idempotency_keys SET created_at = now() - interval '2 hours'`)
	_, o, err := e.run(Keep, today, Request{Incremental: true, refresh: true})
	require.NoError(t, err)
	require.Zero(t, o.CompletedKeys)
	require.Empty(t, o.Labels)

	night, o, err := e.run(Keep, today, Request{Incremental: true})
	require.NoError(t, err)
	require.EqualValues(t, 48, o.CompletedKeys)
	require.Equal(t, e.mustRun(DryRun, today, Request{}), night)
}

// published returns everything that a reader can see of the stored results.
func (e *edges) published() string {
	ctx := e.t.Context()
	var parcels []store.Parcel
	for _, f := range testdb.Column[string](e.t, e.pool, `SELECT finding_id || invoice_no FROM findings WHERE kind = 'small_differences' ORDER BY 1`) {
		id, number := f[:22], f[22:]
		require.NoError(e.t, store.New(e.pool).EachParcel(ctx, reconcile.Finding{ID: id, Carrier: "sim", InvoiceNo: number}, 0, func(p store.Parcel) error {
			parcels = append(parcels, p)
			return nil
		}))
	}
	return fmt.Sprint(parcels, testdb.Column[string](e.t, e.pool, `
		SELECT t::text FROM findings t UNION ALL SELECT t::text FROM invoice_totals t UNION ALL SELECT t::text FROM invoice_credits t
		UNION ALL SELECT t::text FROM applied_credits t UNION ALL SELECT t::text FROM reconcile_checkpoints t ORDER BY 1`))
}

func TestAnInterruptedNightChangesNothing(t *testing.T) {
	t.Parallel()
	e := newEdges(t, 40)
	e.rangeRows = 60
	e.buy(60, -1, "bought_at_once", -1)
	e.overcharge("INV-1")
	e.store("INV-1")
	e.requireNightEqualsFull(0, "the first night")
	before := e.published()
	require.Contains(t, before, "{NEW", "a finding lists parcels")
	e.billNew("INV-2")
	e.store("INV-2")

	killed, unpublished := errors.New("killed"), 0
	for transactions := 1; e.published() == before; transactions++ {
		left := transactions
		_, _, err := e.run(Keep, 1, Request{Incremental: true, afterCommit: func() error {
			if left--; left == 0 {
				return killed
			}
			return nil
		}})
		if err == nil { // The number of transactions depends on what the previous attempt has left.
			break
		}
		require.ErrorIs(t, err, killed)
		published := e.count(`SELECT run FROM reconcile_checkpoints`) > 1
		require.Equal(t, published, e.published() != before, "after %d transactions", transactions)
		if e.count(`SELECT count(*) FROM reconcile_results JOIN reconcile_checkpoints USING (carrier) WHERE added_by > run`) > 0 {
			unpublished++
			e.requireSameBooks("a kill", 1)
		}
	}
	require.NotZero(t, unpublished)
	e.requireNightEqualsFull(1, "the kills")
	require.Zero(t, e.count(`SELECT count(*) FROM reconcile_results WHERE removed_by IS NOT NULL`))
}

func TestAnInterruptedNightAfterAChangeOfRulesIsRepeated(t *testing.T) {
	t.Parallel()
	e := newEdges(t, 40)
	e.buy(60, -1, "bought_at_once", -1)
	e.overcharge("INV-1")
	e.store("INV-1")
	e.requireNightEqualsFull(0, "the first night")
	testdb.Exec(t, e.pool, `UPDATE reconcile_checkpoints SET checkpoint = jsonb_set(checkpoint, '{Version}', '14')`)
	before := e.published()
	e.billNew("INV-2")
	e.store("INV-2")

	const unpublished = `SELECT count(*) FROM reconcile_results JOIN reconcile_checkpoints USING (carrier) WHERE added_by > run`
	killed := errors.New("killed")
	_, _, err := e.run(Keep, 1, Request{Incremental: true, afterCommit: func() error {
		if e.count(unpublished) > 0 {
			return killed
		}
		return nil
	}})
	require.ErrorIs(t, err, killed)
	require.Equal(t, before, e.published())
	e.requireSameBooks("the kill", 1)
	e.requireNightEqualsFull(1, "the kill")
	e.requireNightEqualsFull(2, "the repeated night")
	require.Zero(t, e.count(unpublished))
}

// overcharge bills the priced labels that buy has added a little above their price.
func (e *edges) overcharge(number string) {
	for _, tracking := range testdb.Column[string](e.t, e.pool, `
		SELECT tracking_no FROM labels WHERE tracking_no LIKE 'NEW%' AND currency = 'USD' AND cost_cents > 0 ORDER BY 1`) {
		l := invoice.Line{
			Source: invoice.Source{Row: len(e.lines) + 1}, InvoiceNo: number, LineNo: fmt.Sprint(len(e.lines)), Kind: invoice.Freight, TrackingNo: tracking,
		}
		l.Amount.Cents, l.Amount.Currency = 990, "USD"
		e.lines = append(e.lines, l)
	}
}

func TestChangesDuringANightCauseNoFalseFinding(t *testing.T) {
	t.Parallel()
	e := newEdges(t, 100)
	e.rangeRows = 15
	e.buy(60, -1, "bought_at_once", -1)
	e.store("INV-1")
	e.requireNightEqualsFull(0, "the first night")
	e.billNew("INV-2")
	e.store("INV-2")
	before := e.mustRun(DryRun, 1, Request{})

	var transactions int
	night := e.mustRun(Keep, 1, Request{Incremental: true, afterCommit: func() error {
		transactions++
		if transactions%3 == 0 {
			e.buy(1, 2, "bought_at_once", 2)
		}
		// The voids are dated after the night's day, as those during a real night are.
		_, err := e.pool.Exec(context.WithoutCancel(t.Context()), `
			WITH voided AS (UPDATE labels SET void_state = 'voided', voided_at = $2 WHERE order_id = 3 * $1::integer AND voided_at IS NULL)
			UPDATE findings SET state = 'acknowledged', dormant = false
			WHERE finding_id = (SELECT finding_id FROM findings WHERE state IN ('new', 'open') ORDER BY finding_id LIMIT 1) AND $1::integer % 2 = 0`,
			transactions, (printedOn + 2).Start(time.UTC))
		return err
	}})
	require.Greater(t, transactions, 20)
	require.Subset(t, before.Tracked, night.Tracked)
	require.Equal(t, before.Accruals, night.Accruals)
	require.Equal(t, before.Invoices, night.Invoices)
	require.Zero(t, e.count(`SELECT count(*) FROM findings WHERE state = 'cleared' AND cleared_from = 'acknowledged' AND key = ''`))
	e.requireNightEqualsFull(2, "changes during the night")
	e.requireSameBooks("changes during the night", 2)
}
