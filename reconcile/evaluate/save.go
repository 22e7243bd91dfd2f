package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Actor is recorded for the changes that an evaluation makes itself.
const Actor = "reconcile"

// save stores the result in one transaction. It works from the findings' current state, because a
// person may have decided since the snapshot.
func (e *evaluation) save(ctx context.Context, tx pgx.Tx) error {
	e.tx = tx
	err := e.exec(ctx, "locking findings", `ANALYZE staged_findings (finding_id)`,
		`SELECT FROM findings WHERE carrier = @carrier AND state IN `+activeStates+` ORDER BY finding_id FOR UPDATE`)
	if err != nil {
		return err
	}
	return inOrder(ctx, e.byHash(e.reopenOutgrown, e.saveFindings), e.readCleared, e.saveInvoices, e.saveCheckpoint)
}

// reopenOutgrown reopens findings that exceed what a person decided about.
func (e *evaluation) reopenOutgrown(ctx context.Context) error {
	reasons := make(map[string]string)
	var id, state string
	var was, is reconcile.Stake
	err := e.each(ctx, `
		SELECT finding_id, f.state, f.severity, f.billed_cents, f.difference_cents, f.currency,
			s.severity, s.billed_cents, s.difference_cents, s.currency
		FROM findings f JOIN staged_findings s USING (finding_id)
		WHERE f.carrier = @carrier AND f.state IN ('acknowledged', 'disputed', 'credited')`,
		[]any{&id, &state, &was.Severity, &was.Billed, &was.Difference, &was.Currency, &is.Severity, &is.Billed, &is.Difference, &is.Currency},
		func() {
			if why, outgrown := is.Outgrows(was); outgrown {
				reasons[id] = fmt.Sprintf("reopened, it was %s: it %s", state, why)
			}
		})
	for id, why := range reasons {
		err = cmp.Or(err, record.Change(ctx, e.tx, id, reconcile.Open, Actor, why))
	}
	return err
}

// saveFindings updates what was found and clears what was not. A never_billed finding stays if its
// label is from before --since and so was not examined.
func (e *evaluation) saveFindings(ctx context.Context) error {
	facts := strings.TrimSuffix(strings.TrimPrefix(record.Columns, "finding_id,"), ", state, first_seen")
	return e.exec(ctx, "saving findings", `
		INSERT INTO findings AS f (`+record.Columns+`, last_seen)
		SELECT DISTINCT ON (finding_id) *, @as_of::date FROM staged_findings ORDER BY finding_id, abs(difference_cents) DESC
		ON CONFLICT (finding_id) DO UPDATE
		SET (`+facts+`) = (excluded.`+strings.ReplaceAll(facts, ",", ", excluded.")+`),
			state = CASE WHEN f.state = 'cleared' OR f.state = 'new' AND f.first_seen < excluded.last_seen THEN 'open' ELSE f.state END,
			last_seen = greatest(excluded.last_seen, f.first_seen), cleared_on = NULL`, `
		UPDATE findings f
		SET state = 'cleared', cleared_on = @as_of
		WHERE carrier = @carrier AND state IN `+activeStates+` AND first_seen <= @as_of
			AND NOT EXISTS (SELECT FROM staged_findings s WHERE s.finding_id = f.finding_id)
			AND NOT EXISTS (
				SELECT FROM scope_labels l
				WHERE f.kind = 'never_billed' AND l.label_id = `+labelOfFinding+` AND l.bought_at < @begin
					AND NOT EXISTS (SELECT FROM staged_numbers n WHERE n.key = `+labelKey+`)
			)`,
		`INSERT INTO reconcile_runs (carrier, as_of) VALUES (@carrier, @as_of) ON CONFLICT DO NOTHING`)
}

func (e *evaluation) readCleared(ctx context.Context) (err error) {
	const cleared = ` FROM findings WHERE carrier = @carrier AND cleared_on = @as_of`
	rows, _ := e.tx.Query(ctx, `SELECT `+record.Columns+cleared+` ORDER BY finding_id LIMIT 100`, e.args())
	if e.Cleared, err = pgx.CollectRows(rows, record.Scan); err != nil {
		return err
	}
	return e.tx.QueryRow(ctx, `SELECT greatest(count(*) - 100, 0)`+cleared, e.args()).Scan(&e.MoreCleared)
}

func (e *evaluation) saveInvoices(ctx context.Context) error {
	if err := e.exec(ctx, "saving invoices", `DELETE FROM invoice_totals WHERE carrier = @carrier`); err != nil {
		return err
	}
	var rows [][]any
	for _, v := range e.resolved.Versions {
		stated := &v.StatedCents
		if v.Unstated {
			stated = nil
		}
		rows = append(rows, []any{
			v.Parts[0].ID, v.Carrier, v.Account, v.InvoiceNo, v.Currency, record.Day(v.Date), stated, v.Lines.Count, v.Lines.Cents,
			v.Transfers.Cents, v.Foots(),
		})
	}
	return copyRows(ctx, e.tx, "invoice_totals",
		"invoice_id, carrier, account, invoice_no, currency, invoice_date, stated_cents, lines, cents, transfer_cents, foots", rows)
}

// saveCheckpoint stores the settings. An evaluation that is not incremental discards the checkpoint.
func (e *evaluation) saveCheckpoint(ctx context.Context) error {
	statements := []string{`DELETE FROM reconcile_results WHERE carrier = @carrier`}
	if e.previous != nil {
		statements[0] += ` AND key IN (TABLE scope_keys)`
	}
	var next *checkpoint
	if e.Incremental {
		next = &e.next
		statements = append(statements, `INSERT INTO reconcile_results SELECT @carrier, * FROM staged_results`)
	}
	if err := e.exec(ctx, "saving results", statements...); err != nil {
		return err
	}
	var lastCopy int64
	if len(e.copies) > 0 {
		lastCopy = e.copies[len(e.copies)-1].ID
	}
	_, err := e.tx.Exec(ctx, `
		INSERT INTO reconcile_checkpoints (carrier, settings, last_copy, checkpoint) VALUES ($1, $2, $3, $4)
		ON CONFLICT (carrier) DO UPDATE SET settings = $2, last_copy = $3, checkpoint = $4`, e.Carrier, e.Settings, lastCopy, next)
	return err
}
