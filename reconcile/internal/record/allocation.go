package record

import (
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// Allocations selects the allocations that have not been undone.
const Allocations = `(
	SELECT * FROM allocations a WHERE reverses IS NULL AND NOT EXISTS (SELECT FROM allocations r WHERE r.reverses = a.allocation_id)
)`

// FixedOffsets selects [reconcile.Payable.Fixed], for the carrier $1 or for all if that is empty.
const FixedOffsets = `
	SELECT source_id, target_id, cents FROM ` + Allocations + ` a
	WHERE $1 IN ('', carrier) AND key = '' AND starts_with(source_id, 'I-')
	ORDER BY allocation_id`

// ScanFixedOffsets reads the rows of [FixedOffsets].
func ScanFixedOffsets(rows pgx.Rows) (*reconcile.FixedOffsets, error) {
	fixed, err := pgx.CollectRows(rows, pgx.RowToStructByPos[reconcile.FixedOffset])
	return new(reconcile.FixedOffsets(fixed)), err
}

// CreditedWithoutAmount is true of a finding "f" that was marked as credited before credits had amounts.
//
//nolint:gosec // G101 takes "credit" for a credential.
const CreditedWithoutAmount = `(
	f.state = 'credited' AND f.invoice_no <> '' AND f.kind NOT IN ('invoice_not_footing', 'invoice_changed', 'account_unknown', 'invoice_filed_twice')
		AND (f.hold_cents > 0 OR f.difference_cents > 0)
		AND NOT EXISTS (SELECT FROM allocations a WHERE a.target_id = f.finding_id AND a.fixed_by = '')
)`

// Credit marks a finding as settled by its credits. It keeps the dispute, which applies again after [Uncredit].
func Credit(ctx context.Context, tx pgx.Tx, id, actor, why string) error {
	_, err := tx.Exec(ctx, `
		UPDATE findings SET state = 'credited', cleared_on = NULL, cleared_from = NULL, written_off_on = NULL, dormant = false
		WHERE finding_id = $1`, id)
	if err != nil {
		return err
	}
	return Note(ctx, tx, id, reconcile.CreditedBack, "credit", actor, why)
}

// Uncredit returns a finding that its credits no longer settle to its dispute, or opens it.
func Uncredit(ctx context.Context, tx pgx.Tx, f reconcile.Finding, actor, why string) error {
	_, err := tx.Exec(ctx, `UPDATE findings SET state = $2, cleared_on = NULL, cleared_from = NULL WHERE finding_id = $1`, f.ID, Uncredited(f))
	if err != nil {
		return err
	}
	return Note(ctx, tx, f.ID, Uncredited(f), "", actor, why)
}

// Uncredited returns the state of a stored finding after [Uncredit].
func Uncredited(f reconcile.Finding) reconcile.State {
	if f.DisputedOn != 0 {
		return reconcile.Disputed
	}
	return reconcile.Open
}
