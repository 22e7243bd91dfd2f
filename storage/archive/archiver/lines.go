package archiver

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/storage/archive"
)

// invoiceDay is one carrier's settled invoices of one date that still have lines to archive.
type invoiceDay struct {
	Carrier string
	Day     time.Time
	IDs     []int64
}

func (a *Archiver) moveLines(ctx context.Context, cutoff time.Time, after func(Progress) error) error {
	var days []invoiceDay
	err := a.survey(ctx, func(tx pgx.Tx) (err error) {
		rows, _ := tx.Query(ctx, `
		SELECT v.carrier, v.invoice_date, array_agg(v.invoice_id)
		FROM invoices AS v
		WHERE `+settledInvoice+` AND EXISTS (SELECT FROM invoice_lines AS s WHERE s.invoice_id = v.invoice_id AND `+settledLine+` OFFSET 0)
		GROUP BY 2, 1 ORDER BY 2, 1`, cutoff)
		days, err = pgx.CollectRows(rows, pgx.RowToStructByPos[invoiceDay])
		return err
	})
	if err != nil {
		return fmt.Errorf("listing settled invoices: %w", err)
	}
	for _, d := range days {
		for n := a.LinesPerFile; n == a.LinesPerFile; {
			if err := a.move(ctx, func(tx pgx.Tx) (err error) {
				n, err = a.moveNextLines(ctx, tx, d)
				return err
			}); err != nil {
				return fmt.Errorf("archiving invoice lines: %w", err)
			}
			if err := after(Progress{Dataset: archive.InvoiceLines, Examined: n, Archived: n}); err != nil {
				return err
			}
		}
	}
	return nil
}

// takeLines deletes up to limit settled lines of the invoices, and returns them.
func takeLines(ctx context.Context, tx pgx.Tx, invoiceIDs []int64, limit int) ([]archive.Line, error) {
	rows, _ := tx.Query(ctx, `
		WITH taken AS (
			DELETE FROM invoice_lines WHERE ctid = ANY (ARRAY(
				SELECT s.ctid FROM invoices AS v
				CROSS JOIN LATERAL (SELECT s.ctid FROM invoice_lines AS s WHERE s.invoice_id = v.invoice_id AND `+settledLine+` LIMIT $2) AS s
				WHERE v.invoice_id = ANY ($1)
				LIMIT $2
			))
			RETURNING *
		)
		SELECT s.invoice_id, v.carrier, v.account, v.invoice_no, v.invoice_date - date '1970-01-01' AS invoice_date, v.currency,
			s.file_id, s.row_no, s.line_no, s.kind, s.correction, s.informative, s.tracking_no, s.master_no, s.original_no,
			s.carrier_label_id, s.reference, s.ship_date - date '1970-01-01' AS ship_date, s.charge_text, s.cents
		FROM taken AS s JOIN invoices AS v USING (invoice_id)
		ORDER BY s.invoice_id, s.row_no, s.line_no, s.cents`, invoiceIDs, limit)
	return pgx.CollectRows(rows, pgx.RowToStructByName[archive.Line])
}

// indexCharges records under which tracking numbers an evaluation must load file $1: those on its lines, and those of
// the labels that its lines name by the carrier's id.
const indexCharges = `
	WITH RECURSIVE accounts (account) AS (
		SELECT min(account) FROM labels WHERE carrier = $2
		UNION ALL
		SELECT (SELECT min(account) FROM labels WHERE carrier = $2 AND account > a.account) FROM accounts AS a WHERE a.account IS NOT NULL
	), s AS (
		SELECT DISTINCT * FROM unnest($3::text[], $4::text[], $5::text[], $6::text[]) AS s (tracking_no, master_no, original_no, carrier_label_id)
	), keys (key) AS (
		SELECT ` + archive.LineKey + ` FROM s
		UNION SELECT reconcile_key(master_no) FROM s WHERE master_no <> ''
		UNION SELECT reconcile_key(original_no) FROM s WHERE original_no <> ''
		UNION SELECT ` + archive.LabelKey + `
		FROM s, LATERAL (
			SELECT tracking_no, carrier_label_id FROM archived_orders WHERE carrier_label_id = s.carrier_label_id
			UNION ALL
			SELECT tracking_no, carrier_label_id FROM labels
			WHERE carrier = $2 AND account = ANY (ARRAY(TABLE accounts)) AND carrier_label_id = s.carrier_label_id
			UNION ALL
			SELECT l.tracking_no, l.carrier_label_id FROM all_labels AS l WHERE ` + archive.HasSuffix + ` AND ` + archive.CarriersID + ` = s.carrier_label_id
			UNION ALL
			SELECT l.tracking_no, l.carrier_label_id
			FROM label_pieces AS p, LATERAL (SELECT * FROM all_labels AS l WHERE l.label_id = p.label_id LIMIT 1) AS l
			WHERE p.carrier_piece_id = s.carrier_label_id AND p.carrier_piece_id <> ''
		) AS l
		WHERE s.carrier_label_id <> ''
	)
	INSERT INTO archived_charges (key_hash, file_id) SELECT charge_hash(key), $1 FROM keys ORDER BY 1`

func (a *Archiver) moveNextLines(ctx context.Context, tx pgx.Tx, d invoiceDay) (int, error) {
	lines, err := takeLines(ctx, tx, d.IDs, a.LinesPerFile)
	if err != nil || len(lines) == 0 {
		return 0, err
	}
	f, err := stage(ctx, a, tx, archive.File{Dataset: archive.InvoiceLines, Day: d.Day}, lines)
	if err != nil {
		return 0, err
	}
	var invoices []int64
	var tracking, masters, originals, labels []string
	for i, l := range lines {
		if i == 0 || l.InvoiceID != lines[i-1].InvoiceID {
			invoices = append(invoices, l.InvoiceID)
		}
		tracking, masters = append(tracking, l.TrackingNo), append(masters, l.MasterNo)
		originals, labels = append(originals, l.OriginalNo), append(labels, l.CarrierLabelID)
	}
	batch := &pgx.Batch{}
	batch.Queue(`UPDATE archive_files SET carrier = $2, invoice_ids = $3 WHERE file_id = $1`, f.ID, d.Carrier, invoices)
	batch.Queue(indexCharges, f.ID, d.Carrier, tracking, masters, originals, labels)
	return len(lines), tx.SendBatch(ctx, batch).Close()
}
