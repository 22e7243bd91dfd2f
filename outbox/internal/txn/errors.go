package txn

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/dbconn"
	"waybill/internal/durable"
	"waybill/internal/fault"
	"waybill/outbox/problem"
	"waybill/storage/archive"
	"waybill/storage/document"
	"waybill/storage/lineage"
)

// ErrBroken marks a violated invariant.
var ErrBroken = errors.New("broken invariant")

// Transient marks an error so that the transaction that returns it is retried.
func Transient(err error) error { return transientError{err} }

type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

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

// IsTransient reports whether an error is known to be temporary, so that the same work may succeed later. Any
// other error is a refusal or a bug, and retrying it would make it look like an outage.
func IsTransient(err error) bool {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok {
		return dbconn.Retryable(pg)
	}
	_, marked := errors.AsType[transientError](err)
	return marked || durable.IsConnectionError(err) || fault.Injected(err) ||
		slices.ContainsFunc(temporary, func(target error) bool { return errors.Is(err, target) })
}

// temporary lists the sentinel errors that are transient.
var temporary = []error{problem.ErrUnavailable, ErrUnproved, lineage.ErrUnverified, archive.ErrUnavailable, document.ErrStorage}

// markIfClosed marks a statement's error as transient if the connection is closed, which is how pgx reacts to
// every network or protocol failure. The exception is a batch whose arguments cannot be encoded: that is a bug,
// although pgx closes the connection then too.
func markIfClosed(conn *pgx.Conn, err error) error {
	if _, unsent := errors.AsType[pgx.ErrPreprocessingBatch](err); conn.IsClosed() && !unsent {
		return Transient(err)
	}
	return err
}

// IsPermanent reports whether a batch would fail again. Such a batch is split to isolate the item.
func IsPermanent(err error) bool { return !errors.Is(err, problem.ErrUnavailable) }

// Exactly returns a check that a statement changed n rows.
func Exactly(what string, n int) func(pgconn.CommandTag) error {
	return func(tag pgconn.CommandTag) error {
		if tag.RowsAffected() != int64(n) {
			return fmt.Errorf("%w: %s: %d rows moved, expected %d", ErrBroken, what, tag.RowsAffected(), n)
		}
		return nil
	}
}

// ReadError maps the error of a query to [problem.ErrNotFound] or [problem.ErrUnavailable] where they apply.
func ReadError(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, pgx.ErrNoRows):
		return problem.ErrNotFound
	case IsTransient(err):
		return fmt.Errorf("%w: reading a %s: %w", problem.ErrUnavailable, what, err)
	default:
		return fmt.Errorf("reading a %s: %w", what, err)
	}
}
