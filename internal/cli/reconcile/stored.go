package reconcile

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// reread tells the ledger which of the stored invoices that no file prints as they were were read from these very files.
func (r *reconciliation) reread(ctx context.Context) error {
	var accounts, numbers, currencies, contents []string
	for _, k := range r.ledger.Contradicted() {
		accounts, numbers, currencies = append(accounts, k.Account), append(numbers, k.InvoiceNo), append(currencies, k.Currency)
	}
	for _, f := range r.files {
		contents = append(contents, f.sha256)
	}
	if len(accounts) == 0 {
		return nil
	}
	rows, err := r.conn.Query(ctx, `
		SELECT i.account, i.invoice_no, i.currency, f.sha256
		FROM unnest($2::text[], $3::text[], $4::text[]) AS k (account, invoice_no, currency)
		JOIN invoices i ON i.carrier = $1 AND i.account = k.account AND i.invoice_no = k.invoice_no
			AND i.currency = k.currency
		-- Each is from one file.
		CROSS JOIN LATERAL (SELECT file_id FROM invoice_lines l WHERE l.invoice_id = i.invoice_id LIMIT 1) AS l
		JOIN invoice_files f USING (file_id)
		WHERE f.sha256 = ANY ($5)`, r.settings.carrier, accounts, numbers, currencies, contents)
	if err != nil {
		return fmt.Errorf("reading where earlier invoices are from: %w", err)
	}
	key := reconcile.InvoiceKey{Carrier: r.settings.carrier}
	var sha256 string
	_, err = pgx.ForEachRow(rows, []any{&key.Account, &key.InvoiceNo, &key.Currency, &sha256}, func() error {
		// What is not read to its end, or without some of its rows, says less than it did.
		number := slices.IndexFunc(r.files, func(f *inputFile) bool { return f.sha256 == sha256 && !f.incomplete() })
		if number >= 0 && r.ledger.Reread(key, number) {
			r.state.forgotten = append(r.state.forgotten, key)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("reading where earlier invoices are from: %w", err)
	}
	return nil
}

// forget deletes the stored invoices that never were any.
func (r *reconciliation) forget(ctx context.Context, tx pgx.Tx) error {
	for _, k := range r.state.forgotten {
		if _, err := tx.Exec(ctx, `
			DELETE FROM invoices
			WHERE carrier = $1 AND account = $2 AND invoice_no = $3 AND currency = $4`,
			k.Carrier, k.Account, k.InvoiceNo, k.Currency); err != nil {
			return err
		}
	}
	return nil
}

// stageStored adds the lines of earlier runs' invoices that no file of this one holds: a label that was
// billed last month and is billed again today is billed twice.
func (r *reconciliation) stageStored(ctx context.Context) error {
	if r.state == nil {
		return nil
	}
	var accounts, numbers, currencies []string
	for _, i := range r.ledger.Invoices() {
		if i.WithStored {
			accounts, numbers, currencies = append(accounts, i.Account), append(numbers, i.InvoiceNo), append(currencies, i.Currency)
		}
	}
	if len(accounts) == 0 {
		return nil
	}
	_, err := r.conn.Exec(ctx, `
		INSERT INTO staged_lines (
			file_no, row_no, bill_no, account, invoice_no, invoice_date, line_no, kind, correction, informative,
			tracking_no, master_no, original_no, reference, ship_date, charge_text, cents, currency, stated_cents
		)
		SELECT
			-l.file_id, l.row_no, -i.invoice_id, i.account, i.invoice_no, i.invoice_date - date '1970-01-01', l.line_no, l.kind,
			l.correction, false, l.tracking_no, l.master_no, l.original_no, l.reference,
			coalesce(l.ship_date - date '1970-01-01', 0), l.charge_text, l.cents, i.currency, coalesce(i.stated_cents, 0)
		FROM unnest($2::text[], $3::text[], $4::text[]) AS k (account, invoice_no, currency)
		JOIN invoices i ON i.carrier = $1 AND i.account = k.account AND i.invoice_no = k.invoice_no
			AND i.currency = k.currency
		JOIN invoice_lines l USING (invoice_id)`, r.settings.carrier, accounts, numbers, currencies)
	if err != nil {
		return fmt.Errorf("recalling the lines of earlier invoices: %w", err)
	}
	return nil
}
