package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// isDecided is true of a finding that has a person's decision, or had one when it cleared or grew.
const isDecided = `coalesce(cleared_from, state) IN ('acknowledged', 'disputed', 'credited')`

// withheldFromPaid is true of a finding "f" that an earlier release withheld from a paid invoice. It stays until the invoice is paid
// in full, so that a wider allowance cannot make its amount payable.
const withheldFromPaid = `f.withheld_from_paid AND (
	SELECT coalesce(sum(p.cents), 0) FROM invoice_payments p
	WHERE (p.carrier, reconcile_key(p.invoice_no), reconcile_key(p.account), p.currency) = (f.carrier, reconcile_key(f.invoice_no), reconcile_key(f.account), f.currency)
) < (
	SELECT max(coalesce(i.stated_cents, i.cents)) FROM invoices i
	WHERE (i.carrier, i.invoice_no, i.account, i.currency) = (f.carrier, f.invoice_no, f.account, f.currency)
)`

// decisionsQuery reads the decided findings in scope. An unknown_charge finding also stays while another finding of its parcel
// is decided, because its line would otherwise change that finding's amount. A disputed charge has its own record.
var decisionsQuery = `
	WITH examined AS NOT MATERIALIZED (SELECT * FROM scope_findings WHERE carrier = ANY (@billers))
	SELECT ` + record.StoredColumns + `
	FROM examined f
	WHERE ` + isDecided + ` OR ` + withheldFromPaid + ` OR kind = 'unknown_charge' AND tracking_no <> '' AND (state <> 'cleared' OR credited_cents > 0)
		AND (invoice_no, tracking_no) IN (SELECT invoice_no, tracking_no FROM examined WHERE ` + isDecided + `)`

// loadDecisions tells the rules which findings must stay as they are, and which held amounts people have approved.
func (e *evaluation) loadDecisions(ctx context.Context) error {
	e.rules.Approvals, e.rules.Decided, e.rules.Stored = make(map[string]reconcile.Stake), make(map[string]bool), make(map[string]int64)
	e.rules.Accepted, e.refundsEnded = make(map[string]int64), make(map[string]bool)
	if e.inRanges() {
		e.findings.source = examinedFirst
		if err := e.analyze("scope_findings")(ctx); err != nil {
			return err
		}
	}
	for s, err := range stream(ctx, e, "decisions", decisionsQuery, e.args(), record.ScanStored) {
		if err != nil {
			return err
		}
		if s.Decision != "" {
			e.rules.Stored[s.ID] = s.Covered.Amount()
		}
		if s.Decision == reconcile.Acknowledged && s.Hold() > 0 {
			if e.rules.Approvals[s.ID] = s.Covered; s.WrittenOffOn == 0 {
				e.rules.Accepted[s.ID] = s.Covered.Amount()
			}
		}
		if s.Kind == reconcile.VoidCreditMissing && (s.State == reconcile.Acknowledged || s.State == reconcile.CreditedBack) {
			e.refundsEnded[s.ID] = true
		}
		e.rules.Decided[s.ID] = s.Kind != reconcile.DisputedCharge && (s.Kind != reconcile.VoidCreditMissing || e.claimedEarly(s))
	}
	var id string
	var cents int64
	return e.each(ctx, `
		SELECT finding_id, difference_cents FROM scope_findings WHERE carrier = @carrier AND key = '' AND kind = 'small_differences' AND state IN ('new', 'open')`,
		[]any{&id, &cents}, func() { e.rules.Stored[id] = cents })
}

// claimedEarly reports whether a refund was decided as overdue before the current rules would call it so.
func (e *evaluation) claimedEarly(s record.Stored) bool {
	return s.Severity != reconcile.Info && int(e.latest-invoice.DateOf(s.VoidedAt, e.rules.Zone)) < e.rules.RefundDays
}

// reviewDecisions compares the findings that may have changed with what a person decided about them.
func (e *evaluation) reviewDecisions(ctx context.Context) error {
	var ids []string
	var id string
	err := e.each(ctx, `
		SELECT finding_id FROM findings f JOIN staged_findings s USING (finding_id)
		WHERE f.carrier = @carrier AND NOT `+record.CreditedWithoutAmount+` AND (
			f.cleared_from IS NOT NULL OR (f.state = 'credited') <> (s.state = 'credited') OR f.state IN ('acknowledged', 'disputed', 'credited')
			AND (f.severity, f.currency, f.billed_cents, f.difference_cents) <> (s.severity, s.currency, s.billed_cents, s.difference_cents))`,
		[]any{&id}, func() { ids = append(ids, id) })
	for batch := range slices.Chunk(ids, batchRows) {
		err = cmp.Or(err, e.reviewBatch(ctx, batch))
	}
	return err
}

func (e *evaluation) reviewBatch(ctx context.Context, ids []string) error {
	rows, _ := e.conn.Query(ctx, `SELECT `+record.Columns+` FROM staged_findings WHERE finding_id = ANY ($1)`, ids)
	changed, err := pgx.CollectRows(rows, record.Scan)
	if err != nil {
		return err
	}
	stored, err := storedFindings(ctx, e.conn, `findings`, ids)
	for _, f := range changed {
		switch was := stored[f.ID]; {
		case f.Settled:
			if was.State != reconcile.CreditedBack {
				err = cmp.Or(err, record.Credit(ctx, e.conn, f.ID, Actor, "its credits settle it"))
			}
		case was.Decision == reconcile.CreditedBack && f.Outstanding() > 0:
			err = cmp.Or(err, record.Uncredit(ctx, e.conn, was.Finding, Actor, "its credits do not settle it"))
			if was.Decision = record.Uncredited(was.Finding); was.Decision == reconcile.Disputed {
				err = cmp.Or(err, e.reviewDecision(ctx, f, was))
			}
		case was.Decision != "":
			err = cmp.Or(err, e.reviewDecision(ctx, f, was))
		}
	}
	return err
}

// reviewDecision suspends a decision while the amount exceeds it. A finding that exceeds it with another
// severity or currency needs a new one.
func (e *evaluation) reviewDecision(ctx context.Context, f reconcile.Finding, was record.Stored) error {
	now, suspended := f.Stake(), was.State == reconcile.Open
	change, outgrown := now.Outgrows(was.Covered)
	why := fmt.Sprintf("reopened, it was %s: it %s", was.Decision, change)
	switch {
	case outgrown && (now.Severity != was.Covered.Severity || now.Currency != was.Covered.Currency):
		return record.Change(ctx, e.conn, f, reconcile.Open, Actor, why)
	case outgrown && !suspended:
		return record.Suspend(ctx, e.conn, was, Actor, why)
	case !outgrown && suspended && !slices.Contains(e.findings.undecidable, f.ID):
		return record.Resume(ctx, e.conn, was, Actor, "back within the amount that was decided")
	}
	return nil
}
