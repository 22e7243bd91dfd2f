package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// DisputedLine is an invoice line that a person disputes although the rules approve it.
type DisputedLine struct {
	reconcile.LineKey
	reconcile.ChargeDispute
	// Kind describes the line in messages. It is not stored.
	Kind invoice.Kind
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

// AddDisputedLine stores a disputed line, which becomes a finding with the carrier's next evaluation. If the line already has
// another claim, replaces must be that claim's amount, and the finding's history records the change. It reports whether it has
// replaced a claim.
func (s *Store) AddDisputedLine(ctx context.Context, l DisputedLine, replaces int64, actor string) (replaced bool, err error) {
	err = s.allocating(ctx, actor, l.Reason, []string{l.FindingID}, func(a allocator) error {
		earlier, err := a.Claim(ctx, l.LineKey)
		switch {
		case err != nil, earlier == l.ChargeDispute:
			return err
		case earlier.Cents != replaces:
			return claimChanged(earlier, l.Currency)
		}
		_, err = a.tx.Exec(ctx, `
			INSERT INTO disputed_charges VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9) ON CONFLICT (finding_id) DO UPDATE SET cents = $8, reason = $9`,
			l.FindingID, l.Carrier, l.Account, l.InvoiceNo, l.Currency, l.LineNo, l.TrackingNo, l.Cents, l.Reason)
		if replaced = replaces != 0; err != nil || !replaced {
			return err
		}
		return a.noteReplacement(ctx, l, earlier.Cents)
	})
	return replaced && err == nil, err
}

// ErrClaimed means that a line has a claim which the request does not name. It is wrapped together with [ErrConflict].
var ErrClaimed = errors.New("a line has one claim, so confirm that yours replaces it, and give the total that you claim")

func claimChanged(claim reconcile.ChargeDispute, currency string) error {
	if claim.Cents == 0 {
		return conflict("this line has no claim to replace")
	}
	return fmt.Errorf("%w: this line already has a claim of %s, with the reason %q; %w", ErrConflict, amount(claim.Cents, currency), claim.Reason, ErrClaimed)
}

// noteReplacement adds a line's new claim to the history of its finding.
func (a allocator) noteReplacement(ctx context.Context, l DisputedLine, earlier int64) error {
	f, err := readFinding(ctx, a.tx, l.FindingID)
	why := fmt.Sprintf("%s (changed the claim from %s to %s)", a.why, amount(earlier, l.Currency), amount(l.Cents, l.Currency))
	switch credited := f.DisputeStatus() == reconcile.FullyCredited; {
	case errors.Is(err, ErrNotFound):
		return conflict("the earlier claim on this line has not been evaluated yet, so try again after the next reconciliation run")
	case err != nil:
		return err
	case credited && l.Cents <= earlier:
		return conflict("the carrier has credited the claim of %s in full, so a new claim must be larger", amount(earlier, l.Currency))
	case credited: // The evaluation opens the finding again, and keeps its credits.
		return record.Note(ctx, a.tx, f.ID, f.State, string(Dispute), a.actor, why)
	case f.State == reconcile.Cleared:
		return conflict("%s has cleared, because the line has no approved amount to dispute", f.Name())
	}
	return record.ChangeAll(ctx, a.tx, []string{f.ID}, []int64{l.Cents}, reconcile.Disputed, string(Dispute), a.actor, why)
}

// Claim returns what a person has claimed of a line. It is empty if nobody has disputed the line.
func (s *Store) Claim(ctx context.Context, l reconcile.LineKey) (d reconcile.ChargeDispute, err error) {
	err = s.db.QueryRow(ctx, `
		SELECT finding_id, cents, reason FROM disputed_charges
		WHERE (carrier, account, invoice_no, currency, line_no, tracking_no) = ($1, $2, $3, $4, $5, $6) ORDER BY 1 LIMIT 1`,
		l.Carrier, l.Account, l.InvoiceNo, l.Currency, l.LineNo, l.TrackingNo).Scan(&d.FindingID, &d.Cents, &d.Reason)
	if errors.Is(err, pgx.ErrNoRows) {
		err = nil
	}
	return d, err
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
