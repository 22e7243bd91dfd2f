package recovery

import (
	"context"
	"errors"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/outbox/query"
)

// The refusals of a recovery whose labels would have other references than those that it looks up.
var (
	ErrNeedsReference = errors.New("this database is new, so its references differ from " +
		"those of the lost labels, and a recovery would buy them again. Add --reference with the reference of any earlier label, " +
		"which starts with WB and is shown on the label, in the carrier's portal and on invoices")
	ErrNotAReference = errors.New("--reference is mistyped, or is not a reference of Waybill's, which has 28 capital letters and digits and starts with WB")
	ErrOtherName     = errors.New("--reference belongs to another installation. This database is older than the time in --lost-since, " +
		"so it is the restored backup and keeps its references: leave out --reference")
)

// adoptName gives a database that replaces a lost one that installation's name. A restored backup has the name already. restored
// is true if the lineage shows that the database has been restored or copied.
func adoptName(ctx context.Context, tx pgx.Tx, r Restore, restored bool) (changed bool, _ error) {
	var own query.Installation
	var younger, unused bool
	if err := tx.QueryRow(ctx, `
		SELECT name, named_at > $1, NOT adopted AND named_at > pg_postmaster_start_time() AND NOT EXISTS (SELECT FROM labels)
		FROM installation`, r.LostSince).Scan(&own, &younger, &unused); err != nil {
		return false, err
	}
	reference := invoice.OurReference(strings.ToUpper(r.Reference))
	lost := query.InstallationOf(reference)
	switch {
	case r.Reference == "" && younger && unused && !restored:
		return false, ErrNeedsReference
	case r.Reference == "":
		return false, nil
	case reference == "", query.Mistyped(reference):
		return false, ErrNotAReference
	case lost != own && !younger:
		return false, ErrOtherName
	}
	// The lock keeps orders from being accepted or claimed under the old name meanwhile.
	if _, err := tx.Exec(ctx, `LOCK TABLE idempotency_keys IN EXCLUSIVE MODE`); err != nil {
		return false, err
	}
	if _, err := tx.Exec(ctx, `UPDATE installation SET name = $1, adopted = true`, lost); err != nil {
		return false, err
	}
	return lost != own, renameUnsent(ctx, tx, lost)
}

// renameUnsent gives new references to the orders that no worker has tried yet, because they may be repeats of lost ones.
func renameUnsent(ctx context.Context, tx pgx.Tx, name query.Installation) error {
	var id uuid.UUID
	var parcel query.Parcel
	var ids []uuid.UUID
	var references []string
	selected := append(query.ParcelColumns(&parcel), columns.Read("i.intent_id", &id))
	rows, _ := tx.Query(ctx, `SELECT `+selected.SQL()+` FROM label_intents AS i WHERE i.attempts = 0 AND i.finished_at IS NULL`)
	if err := selected.ForEach(rows, func() error {
		ids, references = append(ids, id), append(references, name.Reference(parcel))
		return nil
	}); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, `
		WITH indexed AS (UPDATE order_search SET stale = true WHERE intent_id = ANY ($1))
		UPDATE label_intents AS i SET reference = t.reference
		FROM unnest($1::uuid[], $2::text[]) AS t (intent_id, reference) WHERE i.intent_id = t.intent_id`, ids, references)
	return err
}
