package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// recorded is the outcome that sums [reconcile.Payable.Recorded].
const recorded = "recorded"

// decidedKeys selects the keys that every evaluation examines because a person has allocated their credits or disputed
// their charges. A finding that such a credit settles may have been written off, and so be dormant.
const decidedKeys = `
	SELECT key FROM allocations WHERE fixed_by = '' AND carrier = @carrier AND source_id <> ''
	UNION ALL
	SELECT f.key FROM allocations a JOIN findings f ON f.finding_id = a.target_id WHERE a.fixed_by = '' AND a.carrier = @carrier
	UNION ALL
	SELECT reconcile_key(tracking_no) FROM disputed_charges WHERE carrier = @carrier`

// stageDisputes reads the lines that people have disputed. It lists their numbers as shipments, which are never plain.
func (e *evaluation) stageDisputes(ctx context.Context) error {
	line := reconcile.LineKey{InvoiceKey: reconcile.InvoiceKey{Carrier: e.Carrier}}
	var d reconcile.ChargeDispute
	return e.each(ctx, `
		WITH disputed AS (
			SELECT s.key, s.account, s.invoice_no, s.currency, s.line_no, s.tracking_no, d.finding_id, d.cents, d.reason
			FROM disputed_charges d
			JOIN staged_bills b ON (reconcile_key(b.account), reconcile_key(b.invoice_no), b.currency, b.part_no)
				= (reconcile_key(d.account), reconcile_key(d.invoice_no), d.currency, 0)
			JOIN staged_lines s ON (s.bill_no, s.line_no) = (b.bill_no, d.line_no)
			WHERE d.carrier = @carrier AND b.carrier = @carrier AND EXISTS (SELECT FROM disputed_charges WHERE carrier = @carrier)
				AND reconcile_key(d.tracking_no) IN (s.key, nullif(reconcile_key(s.carrier_label_id), ''))
		), listed AS (
			INSERT INTO staged_shipments SELECT DISTINCT key, key FROM disputed WHERE key <> '' AND key NOT IN (SELECT key FROM staged_shipments)
		)
		SELECT account, invoice_no, currency, line_no, tracking_no, finding_id, cents, reason FROM disputed`,
		[]any{&line.Account, &line.InvoiceNo, &line.Currency, &line.LineNo, &line.TrackingNo, &d.FindingID, &d.Cents, &d.Reason}, func() {
			e.rules.Disputes[reconcile.LineKey{InvoiceKey: line.Canonical(), LineNo: line.LineNo, TrackingNo: line.TrackingNo}] = d
		})
}

// loadAllocations reads the stored allocations of the keys in scope.
func (e *evaluation) loadAllocations(ctx context.Context) error {
	inScope, counts := `true`, `true`
	if e.inRanges() { // A later allocation may concern a key that has not been read.
		inScope, counts = `key = ANY (ARRAY(TABLE replaced_keys))`, `allocation_id <= @next_allocation`
	}
	columns := `SELECT allocation_id, source_id, target_id, cents - tax_cents, tax_cents, fixed_by <> '', replaced_at_cents, key
		FROM (SELECT * FROM ` + record.Allocations + ` a WHERE ` + counts + `) AS a`
	var all []reconcile.Allocation
	var al reconcile.Allocation
	var key string
	var sources []string
	err := e.each(ctx, columns+` WHERE fixed_by = '' AND carrier = @carrier AND coalesce(credited_on <= @as_of, true)
		UNION ALL `+columns+` WHERE fixed_by <> '' AND carrier = @carrier AND starts_with(source_id, 'C-') AND `+inScope+`
		ORDER BY 1`, []any{&al.ID, &al.CreditID, &al.FindingID, &al.Net, &al.Tax, &al.Fixed, &al.ReplacedAt, &key}, func() {
		if all = append(all, al); !al.Fixed && al.CreditID != "" {
			sources = append(sources, key)
		}
		if al.FindingID == "" {
			e.useCredit(al.CreditID, al.Net+al.Tax)
		}
		if !al.Fixed && al.FindingID != "" && e.mode.saves() {
			e.credits.unapplied[al.ID] = al
		}
	})
	if err == nil && e.mode.saves() {
		err = e.exec(ctx, "staging credits", `
			CREATE TEMPORARY TABLE staged_credits (LIKE invoice_credits);
			CREATE TEMPORARY TABLE staged_applied (LIKE applied_credits)`)
	}
	if err != nil {
		return fmt.Errorf("reading allocations: %w", err)
	}
	if len(all) > 0 { // A credit stays listed once a person has allocated it.
		e.rules.Allocations = reconcile.NewAllocations(all, nil)
	}
	if e.allocated, err = e.creditsOf(ctx, sources); len(all) > 0 {
		e.rules.Allocations = reconcile.NewAllocations(all, e.allocated)
	}
	return err
}

// creditsOf returns the credits under some keys, by id. They are needed before the matching, because a person
// may have allocated them to charges under any other key.
func (e *evaluation) creditsOf(ctx context.Context, keys []string) (map[string]reconcile.Credit, error) {
	credits := make(map[string]reconcile.Credit)
	if len(keys) == 0 {
		return credits, nil
	}
	args := e.args()
	args["keys"] = keys
	for group, err := range e.groups(ctx, `shipment = ANY (@keys)`, args) {
		if err != nil {
			return nil, err
		}
		group, _, _ = group.WithoutRepeats()
		verdict := e.rulesFor(group).Judge(group)
		for _, c := range verdict.Credits {
			credits[c.ID] = c
			if at := slices.IndexFunc(verdict.Placements, func(p reconcile.Placement) bool { return p.Charge == c.Line && p.Label != nil }); at >= 0 {
				e.creditShops[c.ID] = verdict.Placements[at].Label.Shop
			}
		}
	}
	return credits, nil
}

// creditRows stages the credits, and what they settle, for saving.
type creditRows struct {
	credits, applied [][]any
	// unapplied has the people's allocations that have settled nothing so far.
	unapplied map[int64]reconcile.Allocation
}

//nolint:gosec // G101 takes "credit" for a credential.
const (
	creditColumns  = `carrier, key, credit_id, account, invoice_no, currency, invoice_date, line_no, tracking_no, charge_text, cents, tax_cents`
	appliedColumns = `carrier, key, allocation_id, credit_id, finding_id, invoice_ids, applied_on, cents, tax_cents`
)

func (e *evaluation) stageCredits(ctx context.Context, key string, v reconcile.Verdict) error {
	if !e.mode.saves() {
		e.countUnallocated(v)
		return nil
	}
	rows := &e.credits
	for _, c := range v.Credits {
		l := c.Line
		if l.Carrier != e.Carrier {
			continue
		}
		rows.credits = append(rows.credits, []any{
			e.Carrier, key, c.ID, l.Account, l.InvoiceNo, l.Amount.Currency, record.Day(l.InvoiceDate), l.LineNo, l.TrackingNo, l.Text, c.Cents, c.Tax,
		})
	}
	for _, a := range v.Applications {
		switch {
		case a.Charge.Carrier != e.Carrier:
		case a.AllocationID != 0:
			delete(rows.unapplied, a.AllocationID)
			rows.applied = append(rows.applied, []any{e.Carrier, key, a.AllocationID, a.CreditID, a.FindingID, nil, nil, a.Net + a.Tax, a.Tax})
		case a.Reviewed:
			rows.applied = append(rows.applied, []any{
				e.Carrier, key, nil, a.CreditID, a.FindingID,
				[]string{e.billOf(a.Credit).ID(), e.billOf(a.Charge).ID()},
				record.Day(max(a.Credit.InvoiceDate, a.Charge.InvoiceDate)), a.Net + a.Tax, a.Tax,
			})
		}
	}
	return rows.flush(ctx, e.conn, batchRows)
}

// flush writes the staged rows once there are at least so many.
func (r *creditRows) flush(ctx context.Context, tx pgx.Tx, atLeast int) error {
	if len(r.credits)+len(r.applied) < atLeast {
		return nil
	}
	credits, applied := r.credits, r.applied
	r.credits, r.applied = nil, nil
	return cmp.Or(copyRows(ctx, tx, "staged_credits", creditColumns, credits), copyRows(ctx, tx, "staged_applied", appliedColumns, applied))
}

// saveCredits replaces the credits of the keys in scope, and what they settle.
func (e *evaluation) saveCredits(ctx context.Context) error {
	for _, al := range e.credits.unapplied {
		e.credits.applied = append(e.credits.applied, []any{e.Carrier, "", al.ID, al.CreditID, al.FindingID, nil, nil, 0, 0})
	}
	inScope := `carrier = @carrier`
	if e.previous != nil {
		inScope += ` AND key = ANY (ARRAY(TABLE replaced_keys))`
	}
	return cmp.Or(e.credits.flush(ctx, e.conn, 0), e.exec(ctx, "saving credits",
		`DELETE FROM invoice_credits WHERE `+inScope, `DELETE FROM applied_credits WHERE `+inScope,
		`DELETE FROM applied_credits WHERE carrier = @carrier AND allocation_id IS NOT NULL`,
		`INSERT INTO invoice_credits TABLE staged_credits`, `INSERT INTO applied_credits TABLE staged_applied`))
}

// addCreditsToPayables completes the payables with the recorded credits and the fixed offsets.
func (e *evaluation) addCreditsToPayables(ctx context.Context) error {
	rows, _ := e.conn.Query(ctx, record.FixedOffsets, e.Carrier)
	fixed, err := record.ScanFixedOffsets(rows)
	for i := range e.Payables {
		p := &e.Payables[i]
		if b := e.bills[p.InvoiceKey]; b != nil {
			p.Recorded = e.tally.sums[resultKey{Bill: b.id, Outcome: recorded}].Cents
		}
		p.Fixed = fixed
	}
	return err
}
