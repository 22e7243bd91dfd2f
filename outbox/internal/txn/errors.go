package txn

import (
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var (
	// ErrUnavailable means that the database is unreachable or that a commit's outcome is unknown.
	ErrUnavailable = errors.New("outbox is unavailable")

	// ErrNotFound means that a row does not exist or belongs to another caller.
	ErrNotFound = Refusal("not found")

	// ErrBroken marks a violated invariant.
	ErrBroken = Refusal("broken invariant")
)

type refusal struct{ text string }

func (r *refusal) Error() string { return r.text }

// Refusal returns a sentinel error that ends a transaction without a retry.
func Refusal(text string) error { return &refusal{text} }

// IsDataError reports whether one row caused the error: an invalid value, a violated constraint, an
// exceeded limit or an exception from a trigger.
func IsDataError(err error) bool {
	var pg *pgconn.PgError
	if !errors.As(err, &pg) {
		return false
	}
	switch pg.Code[:2] {
	case "21", "22", "23", "54", "P0":
		return true
	default:
		return false
	}
}

// IsTransient reports whether the transaction may be retried. An error that did not come from the
// server counts as a lost connection.
func IsTransient(err error) bool {
	var pg *pgconn.PgError
	if !errors.As(err, &pg) {
		return !isRefusal(err)
	}
	return Retryable(pg)
}

func isRefusal(err error) bool {
	_, ok := errors.AsType[*refusal](err)
	return ok
}

// Retryable reports whether a server error is temporary: start-up, shutdown, lack of resources, a
// conflict, an I/O error, or a standby that is not yet promoted.
func Retryable(refused *pgconn.PgError) bool {
	switch refused.Code[:2] {
	case "08", "25", "40", "53", "55", "57", "58":
		return true
	default:
		return false
	}
}

// IsPermanent reports whether a batch would fail again. Such a batch is split to isolate the item.
func IsPermanent(err error) bool { return !errors.Is(err, ErrUnavailable) }

// Exactly returns a check that a statement changed n rows.
func Exactly(what string, n int) func(pgconn.CommandTag) error {
	return func(tag pgconn.CommandTag) error {
		if tag.RowsAffected() != int64(n) {
			return fmt.Errorf("%w: %s: %d rows moved, expected %d", ErrBroken, what, tag.RowsAffected(), n)
		}
		return nil
	}
}

// ReadError maps the error of a query to [ErrNotFound] or [ErrUnavailable] where they apply.
func ReadError(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, pgx.ErrNoRows):
		return ErrNotFound
	case IsTransient(err):
		return fmt.Errorf("%w: reading a %s: %w", ErrUnavailable, what, err)
	default:
		return fmt.Errorf("reading a %s: %w", what, err)
	}
}
