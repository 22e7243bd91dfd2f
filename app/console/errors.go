package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"waybill/app/caller"
	"waybill/app/console/session"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/order/wave"
	"waybill/outbox/fetch"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/settle"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/storage/archive"
	"waybill/storage/audit"
	"waybill/storage/document"
	"waybill/webhook"
)

// userError is an error whose message is written for the user.
type userError struct {
	status  int
	message string
}

func (e *userError) Error() string { return e.message }

func fail(status int, format string, args ...any) error {
	return &userError{status, fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) error { return fail(http.StatusBadRequest, format, args...) }

var (
	errNotFound  = fail(http.StatusNotFound, "Page not found.")
	errMalformed = invalid("The request is malformed. Reload the page and try again.")
	errStale     = fail(http.StatusConflict, "This changed after you loaded the page, so nothing was done. Reload the page and decide again.")
	errTooLarge  = fail(http.StatusRequestEntityTooLarge, "The request is too large. Files are limited to 64 MiB; compress larger ones with ZIP or gzip.")
)

// knownErrors are checked in order. Without a message, the error's own is shown.
var knownErrors = []struct {
	err     error
	status  int
	message string
}{
	{fetch.ErrExpired, http.StatusGone, "The document has expired or was erased."},
	{fetch.ErrDue, http.StatusNotFound, "The document is still being fetched from the carrier."},
	{document.ErrMissing, http.StatusInternalServerError, "The document is missing from object storage. Print the label from the carrier's site."},
	{document.ErrStorage, http.StatusServiceUnavailable, "The document is in object storage, which could not be read. Try again."},
	{fetch.ErrNoDocument, http.StatusNotFound, "The carrier supplied no document. Print the label from the carrier's site."},
	{problem.ErrNotFound, http.StatusNotFound, "Order or label not found."},
	{revise.ErrArchived, http.StatusConflict, "This order is archived, and can no longer be changed."},
	{archive.ErrUnavailable, http.StatusServiceUnavailable, "This page needs the archive, which could not be read. Try again."},
	{revise.ErrRevised, http.StatusConflict, errStale.Error()},
	{audit.ErrReason, http.StatusBadRequest, ""},
	{wave.ErrNotFound, http.StatusNotFound, ""},
	{wave.ErrEmpty, http.StatusConflict, ""},
	{wave.ErrNothingLeft, http.StatusConflict, ""},
	{wave.ErrChanged, http.StatusConflict, ""},
	{printing.ErrInvalid, http.StatusBadRequest, ""},
	{printing.ErrBusy, http.StatusTooManyRequests, "Other labels are being printed. Try again in a moment."},
	{printing.ErrUnavailable, http.StatusServiceUnavailable, "The labels could not be read in time, so nothing was printed. Try again."},
	{store.ErrNotFound, http.StatusNotFound, ""},
	{store.ErrInvalid, http.StatusBadRequest, ""},
	{store.ErrConflict, http.StatusConflict, ""},
	{evaluate.ErrBusy, http.StatusConflict, ""},
	{evaluate.ErrNeverRun, http.StatusConflict, ""},
	{query.ErrNoSuchPlace, http.StatusBadRequest, "This page link is out of date. Open the list again."},
	{records.ErrCursor, http.StatusBadRequest, ""},
	{session.ErrNotFound, http.StatusNotFound, "This upload was imported, was replaced or has expired."},
	{webhook.ErrUnknownEndpoint, http.StatusNotFound, "Endpoint not found."},
	{webhook.ErrDisabled, http.StatusConflict, "This endpoint is disabled. An admin can enable it under Webhooks."},
	{webhook.ErrTaken, http.StatusConflict, "The caller already has an enabled endpoint with this URL. Disable that one first."},
	{webhook.ErrUnknownCaller, http.StatusBadRequest, "This caller does not exist. Create an API key for it first."},
	{webhook.ErrNeedsKeyring, http.StatusConflict, "This database encrypts signing secrets. Set " + webhook.KeysVariable + " for the API, and restart it."},
	{caller.ErrUnknownKey, http.StatusNotFound, "API key not found."},
	{caller.ErrUnauthenticated, http.StatusUnauthorized, "This API key is invalid, expired or revoked."},
	{caller.ErrBusy, http.StatusTooManyRequests, "There are too many sign-in attempts. Try again in a moment."},
	{context.DeadlineExceeded, http.StatusServiceUnavailable, "The request timed out, probably because the database is busy. It is safe to try again."},
}

// describe returns an error's status and message. Unknown errors are never shown.
func describe(err error) (status int, message string) {
	if e, ok := errors.AsType[*userError](err); ok {
		return e.status, e.message
	}
	if e, ok := errors.AsType[settlement.InputError](err); ok {
		return http.StatusBadRequest, capitalize(e.Error()) + "."
	}
	if e, ok := errors.AsType[*settlement.RefusalError](err); ok {
		if errors.Is(err, settle.ErrNotSettleable) {
			return http.StatusConflict, e.Error()
		}
		return http.StatusBadRequest, e.Error()
	}
	if e, ok := errors.AsType[*problem.Error](err); ok {
		message = e.Document.Detail
		for _, field := range e.Document.Errors {
			message += " " + words(strings.TrimPrefix(field.Pointer, "/")) + " " + field.Detail + "."
		}
		return e.Document.Status, message
	}
	for _, known := range knownErrors {
		if !errors.Is(err, known.err) {
			continue
		}
		if known.message == "" {
			return known.status, capitalize(err.Error()) + "."
		}
		return known.status, known.message
	}
	return http.StatusInternalServerError, "Waybill could not complete the request. It is safe to try again. The API's log has the cause."
}

// report makes the page that is rendered next show err. It returns false for an internal error.
func (r *request) report(err error) bool {
	r.status, r.alert = describe(err)
	return r.status < http.StatusInternalServerError
}

// correctableBy shows a form's page again, with the error and the user's input, if that input was refused.
func correctableBy(show func(r *request, refusal error) error, handle handler) handler {
	return func(r *request) error {
		err := handle(r)
		if err != nil && r.report(err) && r.status != http.StatusNotFound {
			return show(r, err)
		}
		return err
	}
}

// correctableOn is [correctableBy] for a page that needs only the request to show itself.
func correctableOn(page, handle handler) handler {
	return correctableBy(func(r *request, _ error) error { return page(r) }, handle)
}
