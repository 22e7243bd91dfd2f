package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/reconcile"
)

// listDoubts fixes which intents await manual review, and which ones an invoice has settled since the checkpoint.
func (e *evaluation) listDoubts(ctx context.Context) error {
	if e.mode.forBooks() {
		return nil
	}
	return inOrder(ctx, e.fill("unconfirmed_intents", `
		SELECT intent_id::text, carrier, coalesce(called_account, '') AS account, reference, coalesce(order_id, 0) AS order_id,
			coalesce(order_text, '') AS order_text, shop, parcel_no, label_version, caller_id, idem_key AS idempotency_key,
			coalesce(last_call_until, first_called_at, created_at) AS called_at, attempts, created_at
		FROM label_intents WHERE carrier = @carrier AND state = 'in_doubt' AND settled_by = 'person' AND created_at < @end`),
		e.fill("settled_intents", `
			SELECT intent_id FROM carrier_calls WHERE actor = @actor AND recorded_at >= @watermark AND kind = 'settle' AND outcome = 'bought'`),
		e.analyze("unconfirmed_intents (reference), settled_intents"))
}

// confirmDoubts removes the intents whose reference is on a line in scope, unless that line belongs to another intent's label.
func (e *evaluation) confirmDoubts(ctx context.Context) error {
	return e.exec(ctx, "looking for the lines of doubts", `
		WITH named AS MATERIALIZED (
			SELECT * FROM staged_lines WHERE reference = ANY (ARRAY(SELECT reference FROM unconfirmed_intents))
		)
		DELETE FROM unconfirmed_intents
		WHERE reference IN (
			SELECT s.reference FROM named s
			WHERE NOT EXISTS (
				SELECT FROM scope_labels l
				WHERE l.carrier = ANY (@partners) AND l.key = s.key AND reconcile_key(l.account) = reconcile_key(s.account)
					AND coalesce(nullif(s.ship_date, 0), s.invoice_date) - ((l.bought_at AT TIME ZONE @zone)::date - date '1970-01-01')
						BETWEEN 0 - @early AND @late
			)
		)`)
}

// noteSettled keeps a finding for each label in scope that an invoice proved, with its first freight line.
func (e *evaluation) noteSettled(ctx context.Context) error {
	var l reconcile.Label
	var c invoice.Line
	selected := append(labelColumns(&l),
		columns.Read("(SELECT name FROM invoice_files f WHERE f.file_id = s.file_id)", &c.Source.File),
		columns.Read("s.row_no", &c.Source.Row),
		columns.Read("s.invoice_no", &c.InvoiceNo),
		columns.Read("s.invoice_date", &c.InvoiceDate),
		columns.Read("s.line_no", &c.LineNo),
		columns.Read("s.charge_text", &c.Text))
	rows, _ := e.conn.Query(ctx, `
		SELECT DISTINCT ON (l.label_id) `+selected.SQL()+`
		FROM settled_intents c
		JOIN scope_labels l ON l.intent_id = c.intent_id AND l.lost_no = 0
		JOIN staged_lines s ON s.reference = l.reference AND s.kind = 'freight'
		WHERE l.carrier = @carrier AND EXISTS (TABLE settled_intents)
		ORDER BY l.label_id, s.invoice_date, s.invoice_no COLLATE "C", s.line_no COLLATE "C", s.part_no, s.row_no`, e.args())
	found, err := pgx.CollectRows(rows, scanThen(selected, func() reconcile.Finding { return reconcile.AboutSettled(l, c) }))
	if err != nil {
		return fmt.Errorf("reading settled intents: %w", err)
	}
	e.settled = append(e.settled, found...)
	return nil
}

// checkDoubts reports the intents that an invoice settled, and those that no invoice confirms.
func (e *evaluation) checkDoubts(ctx context.Context) error {
	slices.SortStableFunc(e.settled, func(a, b reconcile.Finding) int { return cmp.Compare(a.LabelID, b.LabelID) })
	if err := e.find(ctx, e.settled...); err != nil {
		return err
	}
	type doubt struct {
		reconcile.Doubt
		CalledAt, CreatedAt time.Time
	}
	return e.check("doubts", `SELECT * FROM unconfirmed_intents ORDER BY created_at, intent_id`,
		func(row pgx.CollectableRow) (reconcile.Finding, error) {
			d, err := pgx.RowToStructByNameLax[doubt](row)
			d.Called = invoice.DateOf(d.CalledAt, e.rules.Zone)
			f, _ := e.rules.JudgeDoubt(d.Doubt)
			return f, err
		})(ctx)
}
