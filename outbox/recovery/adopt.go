package recovery

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/outbox/query"
)

// The refusals of a recovery whose labels would have other references than those that it looks up.
var (
	ErrNeedsReference = errors.New("a new database has other references than the one that it replaces, and would buy the lost labels again. " +
		"Add --reference with the reference of any label that is older than this database. It starts with WB and is shown on the label, in the " +
		"carrier's portal and on invoices. If this database is a restored backup, give its creation time as --lost-since instead")
	ErrNotAReference = errors.New("--reference is mistyped, or is not a reference of Waybill's, which has 28 capital letters and digits and starts with WB")
	ErrOtherName     = errors.New("--reference belongs to another installation. This database is older than the time in --lost-since, " +
		"so it is the restored backup and keeps its references: leave out --reference")
)

// adoptName gives a database that replaces a lost one that installation's name. A restored backup has the name already. A database
// that was created after the loss began may be either, whatever it has done since, so it needs an older reference or a later time.
func adoptName(ctx context.Context, tx pgx.Tx, r Restore) (changed bool, _ error) {
	var own query.Installation
	var createdAt *time.Time
	var adopted bool
	// Waybill prints the times that it suggests in whole seconds.
	if err := tx.QueryRow(ctx, `SELECT name, CASE WHEN date_trunc('second', named_at) > $1 THEN named_at END, adopted FROM installation`,
		r.LostSince).Scan(&own, &createdAt, &adopted); err != nil {
		return false, err
	}
	reference := invoice.OurReference(strings.ToUpper(r.Reference))
	lost := query.InstallationOf(reference)
	switch {
	case r.Reference != "" && (reference == "" || query.Mistyped(reference)):
		return false, ErrNotAReference
	case createdAt != nil && !adopted && (r.Reference == "" || lost == own):
		return false, fmt.Errorf("this database was created at %s, after --lost-since: %w", createdAt.UTC().Format(time.RFC3339), ErrNeedsReference)
	case r.Reference == "":
		return false, nil
	case lost != own && createdAt == nil:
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

// renameUnsent gives new references to the orders that have not been sent to a carrier, because they may be repeats of lost ones.
func renameUnsent(ctx context.Context, tx pgx.Tx, name query.Installation) error {
	var id uuid.UUID
	var parcel query.Parcel
	var ids []uuid.UUID
	var references []string
	selected := append(query.ParcelColumns(&parcel), columns.Read("i.intent_id", &id))
	rows, _ := tx.Query(ctx, `
		SELECT `+selected.SQL()+` FROM label_intents AS i JOIN idempotency_keys AS k USING (caller_id, idem_key)
		WHERE i.calls = 0 AND i.finished_at IS NULL AND k.lease_token IS NULL`)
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
