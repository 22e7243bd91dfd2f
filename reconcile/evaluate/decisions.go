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
	rows, _ := e.tx.Query(ctx, `SELECT `+record.Columns+` FROM staged_findings WHERE finding_id = ANY ($1)`, ids)
	changed, err := pgx.CollectRows(rows, record.Scan)
	if err != nil {
		return err
	}
	stored, err := storedFindings(ctx, e.tx, ids)
	for _, f := range changed {
		switch was := stored[f.ID]; {
		case f.Settled:
			if was.State != reconcile.CreditedBack {
				err = cmp.Or(err, record.Credit(ctx, e.tx, f.ID, Actor, "its credits settle it"))
			}
		case was.Decision == reconcile.CreditedBack && f.Outstanding() > 0:
			err = cmp.Or(err, record.Uncredit(ctx, e.tx, was.Finding, Actor, "its credits do not settle it"))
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
		return record.Change(ctx, e.tx, f, reconcile.Open, Actor, why)
	case outgrown && !suspended:
		return record.Suspend(ctx, e.tx, was, Actor, why)
	case !outgrown && suspended && !slices.Contains(e.findings.undecidable, f.ID):
		return record.Resume(ctx, e.tx, was, Actor, "back within the amount that was decided")
	}
	return nil
}
