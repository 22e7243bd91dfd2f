// Package query reads intents and labels. Methods that take a caller never return another caller's
// rows. Those named Any or All are for operators.
//
// changed_from reads a log of changes beside the index of purchases. A column on labels would add an index to every purchase, and an
// order would have to lock its earlier labels when it is accepted.
package query

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/bykey"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
	"waybill/storage/archive"
)

// Reader runs read-only queries, each with a timeout.
type Reader struct {
	db *pgxpool.Pool

	// scans limits the lists that may read many rows to fill a page.
	scans *admission.ConnLimiter
}

// NewReader returns a Reader whose slow queries are limited by scans.
func NewReader(db *pgxpool.Pool, scans *admission.ConnLimiter) *Reader {
	return &Reader{db: db, scans: scans}
}

// Intent returns one of the caller's intents.
func (r *Reader) Intent(ctx context.Context, callerID string, id uuid.UUID) (Intent, error) {
	return r.intent(ctx, `i.intent_id = $2 AND `+OwnedBy("i"), callerID, id)
}

// AnyIntent returns an intent of any caller.
func (r *Reader) AnyIntent(ctx context.Context, id uuid.UUID) (Intent, error) {
	return r.intent(ctx, `i.intent_id = $1`, id)
}

// IntentByKey returns the intent that the caller ordered under an idempotency key, even a purged one.
func (r *Reader) IntentByKey(ctx context.Context, callerID, key string) (Intent, error) {
	return r.intent(ctx, `i.caller_id = $1 AND i.idem_key = $2`, callerID, key)
}

func (r *Reader) intent(ctx context.Context, where string, args ...any) (Intent, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	i, err := one(ctx, r, scanIntent, intentColumns, "label_intents", "i", where, args)
	r.estimateWait(ctx, &i)
	return i, txn.ReadError("label intent", err)
}

// Label returns one of the caller's labels.
func (r *Reader) Label(ctx context.Context, callerID string, id uuid.UUID) (Label, error) {
	return r.label(ctx, `l.label_id = $2 AND `+OwnedBy("l"), callerID, id)
}

// AnyLabel returns a label of any caller.
func (r *Reader) AnyLabel(ctx context.Context, id uuid.UUID) (Label, error) {
	return r.label(ctx, `l.label_id = $1`, id)
}

func (r *Reader) label(ctx context.Context, where string, args ...any) (Label, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	l, err := one(ctx, r, scanLabel, currentColumns, "labels", "l", where, args)
	return l, txn.ReadError("label", err)
}

// one reads a row from Postgres or, failing that, from the archive. The condition may use only the columns that
// archived_orders has too.
func one[T any](ctx context.Context, r *Reader, scan pgx.RowToFunc[T], columns, table, alias, where string, args []any) (T, error) {
	sql := `SELECT ` + columns + ` FROM ` + table + ` AS ` + alias + ` WHERE ` + where
	rows, _ := bykey.DB{Pool: r.db}.Query(ctx, sql, args...)
	found, err := pgx.CollectOneRow(rows, scan)
	if !errors.Is(err, pgx.ErrNoRows) {
		return found, err
	}
	view, archived, err := archive.View(ctx, r.db, strings.ReplaceAll(where, alias+".", "a."), args...)
	if err != nil || !archived {
		return found, cmp.Or(err, pgx.ErrNoRows)
	}
	rows, _ = view.Query(ctx, sql, args...)
	return pgx.CollectOneRow(rows, scan)
}

var currentColumns = CurrentColumns(&Label{}).SQL()

func scanLabel(row pgx.CollectableRow) (Label, error) {
	var l Label
	err := CurrentColumns(&l).Scan(row)
	return l, err
}

// OwnedBy is the SQL condition that a row, found by its id, belongs to the caller $1. The concatenation keeps
// Postgres from scanning an index of all the caller's rows instead, as it does while it has no statistics.
func OwnedBy(row string) string { return row + `.caller_id || '' = $1` }
