// Package query reads intents and labels. Methods that take a caller never return another caller's
// rows. Those named Any or All are for operators.
package query

import (
	"context"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
)

// Reader runs read-only queries, each with a timeout.
type Reader struct {
	db *pgxpool.Pool

	// scans limits the lists that may read many rows to fill a page.
	scans *admission.ConnLimiter
}

// NewReader returns a Reader whose slow queries use at most a quarter of the pool.
func NewReader(db *pgxpool.Pool) *Reader {
	return &Reader{db: db, scans: admission.NewConnLimiter(db.Config().MaxConns / 4)}
}

// Intent returns one of the caller's intents.
func (r *Reader) Intent(ctx context.Context, callerID string, id uuid.UUID) (Intent, error) {
	return r.intent(ctx, `WHERE i.intent_id = $2 AND `+OwnedBy("i"), callerID, id)
}

// AnyIntent returns an intent of any caller.
func (r *Reader) AnyIntent(ctx context.Context, id uuid.UUID) (Intent, error) {
	return r.intent(ctx, `WHERE i.intent_id = $1`, id)
}

// IntentByKey returns the intent that the caller ordered under an idempotency key, even a purged one.
func (r *Reader) IntentByKey(ctx context.Context, callerID, key string) (Intent, error) {
	return r.intent(ctx, `WHERE i.caller_id = $1 AND i.idem_key = $2`, callerID, key)
}

func (r *Reader) intent(ctx context.Context, where string, args ...any) (Intent, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := r.db.Query(ctx, `SELECT `+intentColumns+` FROM label_intents AS i `+where, args...)
	i, err := pgx.CollectOneRow(rows, scanIntent)
	r.estimateWait(ctx, &i)
	return i, txn.ReadError("label intent", err)
}

// Label returns one of the caller's labels.
func (r *Reader) Label(ctx context.Context, callerID string, id uuid.UUID) (Label, error) {
	return r.label(ctx, `WHERE l.label_id = $2 AND `+OwnedBy("l"), callerID, id)
}

// AnyLabel returns a label of any caller.
func (r *Reader) AnyLabel(ctx context.Context, id uuid.UUID) (Label, error) {
	return r.label(ctx, `WHERE l.label_id = $1`, id)
}

func (r *Reader) label(ctx context.Context, where string, args ...any) (Label, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := r.db.Query(ctx, `SELECT `+CurrentColumns+` FROM labels AS l `+where, args...)
	l, err := pgx.CollectOneRow(rows, scanLabel)
	return l, txn.ReadError("label", err)
}

func scanLabel(row pgx.CollectableRow) (Label, error) {
	var l Label
	err := row.Scan(CurrentTargets(&l)...)
	return l, err
}

// OwnedBy is the SQL condition that a row, found by its id, belongs to the caller $1. The concatenation keeps
// Postgres from scanning an index of all the caller's rows instead, as it does while it has no statistics.
func OwnedBy(row string) string { return row + `.caller_id || '' = $1` }
