package evaluate

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/test/testdb"
)

var carrySeeds = flag.Uint64("carry.seeds", 1, "the number of histories that TestCarriedBooksEqualFull generates")

// TestCarriedBooksEqualFull compares the books for days before and after the checkpoint, both before and after a run has seen
// each change. Nothing falls back to a full evaluation here, so a doubt fails the test.
func TestCarriedBooksEqualFull(t *testing.T) {
	t.Parallel()
	for seed := range *carrySeeds {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			e := &edges{t: t, pool: testdb.New(t), chance: rand.New(rand.NewPCG(seed, 86))}
			e.sow(400)
			for i := range e.lines {
				if l := &e.lines[i]; l.Kind == invoice.Tax && l.TrackingNo == "" {
					l.InvoiceNo = "INV-1" // Tax that another invoice repeats is a reason for doubt.
				}
			}
			e.store("INV-1", "INV-2")
			testdb.Exec(t, e.pool, `
				UPDATE labels SET order_id = NULL, order_text = reference, shop = 'shop' || order_id % 3;
				UPDATE labels SET voided_at = voided_at + interval '12 days' WHERE shop = 'shop1';
				UPDATE invoices SET superseded = true, invoice_date = invoice_date + 7 WHERE invoice_no = 'INV-2'`)
			e.evaluate(Request{Incremental: true})
			const decide = `UPDATE findings SET state = 'acknowledged', dormant = false, written_off_on = CASE WHEN finding_id < 'F-8' THEN last_seen END
				WHERE state IN ('new', 'open')`
			for _, change := range []string{
				decide,
				`UPDATE invoices SET superseded = false`,
				decide,
				`UPDATE findings SET state = 'open', dormant = false, written_off_on = NULL WHERE state = 'acknowledged' AND finding_id < 'F-2'`,
				`UPDATE invoices SET superseded = invoice_no = 'INV-2'`,
			} {
				testdb.Exec(t, e.pool, change)
				e.requireSameBooks(change, 10)
				e.evaluate(Request{Incremental: true})
				require.Equal(t, checkpointVersion, testdb.Value[checkpoint](t, e.pool, `SELECT checkpoint FROM reconcile_checkpoints`).Version, change)
				e.requireSameBooks(change, -1, 3, 60)
			}
			_, carried := e.books(16, true)
			require.NotEmpty(t, carried.WrittenOff)
		})
	}
}

func (e *edges) requireSameBooks(after string, days ...invoice.Date) {
	for _, day := range days {
		want, full := e.books(day, false)
		got, incremental := e.books(day, true)
		require.Equal(e.t, want, got, "day %d after %s", day, after)
		require.Equal(e.t, full.Payables, incremental.Payables, "day %d after %s", day, after)
	}
}

// books returns every amount that a journal depends on, some days after the first invoice.
func (e *edges) books(day invoice.Date, incremental bool) (map[string]int64, Outcome) {
	ctx := e.t.Context()
	s, err := Open(ctx, e.pool.Config().ConnConfig, DryRun)
	require.NoError(e.t, err)
	defer s.Close(ctx)
	r, err := s.Saved(ctx, "sim")
	require.NoError(e.t, err)
	r.AsOf, r.Books, r.Incremental = invoice.DateOf(printed, time.UTC)+day, true, incremental
	r.RangeRows = e.rangeRows
	amounts := make(map[string]int64)
	add := func(what string, c Cost, cents int64) {
		amounts[fmt.Sprintln(what, c.Canonical(), c.Shop, ledger.For(c.Kind))] += cents
	}
	outcome, err := s.Evaluate(ctx, r, func(f reconcile.Finding) error {
		if f.Kind == reconcile.Pending {
			f.ID = fmt.Sprintln(f.Account, f.Shop, f.Expected.Currency, f.Why)
			amounts["waiting "+f.ID] += f.Count()
		}
		amounts["accrued "+f.ID] += f.Accrued()
		amounts["held "+f.ID] = f.Held()
		if f.LabelID == "" {
			f.Shop = ""
		}
		if f.Hold() > 0 && f.DisputeStatus() == reconcile.WrittenOff {
			for _, p := range f.Divide(f.Hold() - f.Tax) {
				add("written off", Cost{f.InvoiceKey(), f.Shop, p.Kind}, p.Cents)
			}
		}
		if f.Kind == reconcile.VoidCreditMissing && !f.State.Decided() {
			amounts["refund "+f.ID] = f.Outstanding()
		}
		return nil
	})
	require.NoError(e.t, err)
	for what, costs := range map[string]map[Cost]int64{"cost": outcome.Costs, "recorded": outcome.Recorded, "written off": outcome.WrittenOff} {
		for c, cents := range costs {
			add(what, c, cents)
		}
	}
	maps.DeleteFunc(amounts, func(_ string, cents int64) bool { return cents == 0 })
	return amounts, outcome
}
