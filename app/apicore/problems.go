package apicore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/internal/dbconn"
	"waybill/internal/durable"
	"waybill/order/printing"
	"waybill/outbox/accept"
	"waybill/outbox/fetch"
	"waybill/outbox/maintenance"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/storage/archive"
	"waybill/storage/document"
)

// Refusal is the one place where an error becomes an answer. What it does not know is internal,
// and its text stays in the log.
func Refusal(err error) *problem.Error {
	var known *problem.Error
	switch {
	case errors.As(err, &known):
		return known
	case errors.Is(err, caller.ErrUnauthenticated):
		return problem.Refuse(problem.Unauthenticated, "Send a valid API key: Authorization: Bearer wb_live_….")
	case errors.Is(err, printing.ErrBusy):
		return problem.Refuse(problem.Overloaded, "Too many waves are being printed. Retry the request.").Because(err)
	case errors.Is(err, printing.ErrUnavailable):
		return problem.Refuse(problem.Unavailable, "The documents could not be read in time. Retry the request.").Because(err)
	case errors.Is(err, maintenance.ErrUnresolved):
		return problem.Refuse(problem.OrderUnresolved, "Nothing was erased. Retry when the order's purchases and voids have finished.")
	case errors.Is(err, query.ErrNoSuchPlace):
		return problem.Refuse(problem.InvalidRequest,
			"cursor is invalid. Send the previous page's next_cursor with the same filters, or omit it to start again.")
	case errors.Is(err, revise.ErrArchived):
		return problem.Refuse(problem.LabelArchived, "An archived label cannot be changed, and is too old to be voided.")
	case errors.Is(err, archive.ErrUnavailable):
		return problem.Refuse(problem.Unavailable, "The request concerns archived history, which could not be read. Nothing was bought or changed. Retry it unchanged.").Because(err)
	case errors.Is(err, fetch.ErrDue):
		return problem.Refuse(problem.DocumentPending, "The label is bought, and its document is still being fetched from the carrier. "+
			"Repeat the request until it is there; do not order the label again.")
	case errors.Is(err, fetch.ErrExpired):
		return problem.Refuse(problem.DocumentExpired, "The document was deleted by retention or erasure. The label's record remains.")
	case errors.Is(err, document.ErrMissing):
		return problem.Refuse(problem.DocumentMissing, "The label was bought, but its document is missing or damaged in object storage. "+
			"Print it from the carrier's portal, or ask an operator to restore it; do not order it again.").Because(err)
	case errors.Is(err, document.ErrStorage):
		return problem.Refuse(problem.Unavailable, "The document is in object storage, which could not be read. Retry the request.").Because(err)
	case errors.Is(err, fetch.ErrNoDocument):
		return problem.Refuse(problem.NotFound, "The label was bought, but no document is stored. "+
			"Print it from the carrier's portal; do not order it again.")
	case errors.Is(err, fetch.ErrNoSuchPiece):
		return problem.Refuse(problem.NotFound, "Piece not found. Read the label for its pieces.")
	case errors.Is(err, problem.ErrNotFound):
		return problem.Refuse(problem.NotFound, "Not found. Check the id, and that the API key belongs to the caller that placed the order.")
	case errors.Is(err, accept.ErrOverloaded), errors.Is(err, caller.ErrBusy):
		return problem.Refuse(problem.Overloaded, "Nothing was stored. Repeat the request, with the same key, later.").Because(err)
	case errors.Is(err, problem.ErrUnavailable), errors.Is(err, context.Canceled), databaseAway(err):
		return problem.Refuse(problem.Unavailable, "The database did not respond in time, so the request may have been applied. "+
			"Retry it unchanged, with the same key.").Because(err)
	default:
		return problem.Refuse(problem.Internal, "Repeat the request with the same key; nothing is bought twice.").
			Because(err)
	}
}

// InvalidField refuses a request because the field at a JSON pointer breaks a rule.
func InvalidField(pointer, rule, detail string) *problem.Error {
	refused := problem.Refuse(problem.InvalidRequest, detail)
	refused.Document.Errors = []carrier.FieldError{{Pointer: pointer, Detail: rule}}
	return refused
}

// databaseAway reports whether the database is temporarily unavailable, which is not a bug in Waybill.
func databaseAway(err error) bool {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return dbconn.Retryable(server)
	}
	return durable.IsConnectionError(err)
}

// SpreadRetry returns a delay of at least d, chosen at random so that callers do not all retry at once.
func SpreadRetry(d time.Duration) time.Duration {
	return d + rand.N(d+time.Second) //nolint:gosec // G404: not a secret.
}

// Guard runs a handler and returns its panic as an error, so that only one request fails.
func Guard(handler func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	return handler()
}
