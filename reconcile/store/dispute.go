package store

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// DisputedLine is an invoice line that a person disputes although the rules approve it.
type DisputedLine struct {
	reconcile.LineKey
	reconcile.ChargeDispute
}

// FindLines returns the charges of an invoice that have a line number, a tracking number or both. It returns at
// most 100, because it serves to identify one.
func (s *Store) FindLines(ctx context.Context, i Invoice, lineNo, trackingNo string) (found []Line, err error) {
	const most = 100
	err = s.EachInvoiceLine(ctx, i, func(l Line) error {
		if len(found) < most && l.Cents > 0 && slices.Contains([]string{"", l.LineNo}, lineNo) &&
			(trackingNo == "" || invoice.Canonical(trackingNo) == invoice.Canonical(l.TrackingNo)) {
			found = append(found, l)
		}
		return nil
	})
	return found, err
}

// AddDisputedLine stores a disputed line, which becomes a finding with the carrier's next evaluation. A line
// that is already stored gets the new amount and reason.
func (s *Store) AddDisputedLine(ctx context.Context, l DisputedLine) error {
	_, err := s.db.Exec(ctx, `
		INSERT INTO disputed_charges VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) ON CONFLICT (finding_id) DO UPDATE SET cents = $8, reason = $9`,
		l.FindingID, l.Carrier, l.Account, l.InvoiceNo, l.Currency, l.LineNo, l.TrackingNo, l.Cents, l.Reason)
	if err != nil {
		return fmt.Errorf("storing the disputed line: %w", err)
	}
	return nil
}

// DisputedLineID returns the id of the line's finding if it has been disputed before, and otherwise the proposed id.
func (s *Store) DisputedLineID(ctx context.Context, l reconcile.LineKey, proposed string) (id string, err error) {
	err = s.db.QueryRow(ctx, `
		SELECT coalesce(min(finding_id), $7) FROM disputed_charges
		WHERE (carrier, account, invoice_no, currency, line_no, tracking_no) = ($1, $2, $3, $4, $5, $6)`,
		l.Carrier, l.Account, l.InvoiceNo, l.Currency, l.LineNo, l.TrackingNo, proposed).Scan(&id)
	return id, err
}

// DropDisputedLine deletes a disputed line that has not become a finding, so that it cannot do so later unasked.
func (s *Store) DropDisputedLine(ctx context.Context, findingID string) error {
	_, err := s.db.Exec(ctx, `
		DELETE FROM disputed_charges d
		WHERE finding_id = $1 AND NOT EXISTS (SELECT FROM findings f WHERE f.finding_id = d.finding_id AND f.kind = $2)`,
		findingID, reconcile.DisputedCharge)
	return err
}

// UnknownFindings returns the ids that have the form of a finding's, but are not stored.
func (s *Store) UnknownFindings(ctx context.Context, ids []string) ([]string, error) {
	if err := checkText(ids...); err != nil {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, `
		SELECT DISTINCT id FROM unnest($1::text[]) AS id
		WHERE id ~ '^F-[0-9a-f]{20}$' AND NOT EXISTS (SELECT FROM findings WHERE finding_id = id) ORDER BY 1`, ids)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
