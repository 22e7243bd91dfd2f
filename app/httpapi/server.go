package httpapi

import (
	"encoding/json/v2"
	"errors"
	"net/http"
	"strconv"
	"time"
	"uuid"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/carrier/catalog"
	"waybill/internal/tracing"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/outbox/problem"
	"waybill/reconcile/books"
)

// These are the values of Retry-After for a success whose work is unfinished.
var (
	retryInProgress = problem.RequestInProgress.RetryDelay()
	retryInDoubt    = problem.PurchaseInDoubt.RetryDelay()
)

// api answers the HTTP contract. Everything it needs is given to it.
type api struct {
	core     *apicore.Core
	outbox   records.Outbox
	settler  settlement.Settler
	carriers *catalog.Catalog
	books    books.Books
	printer  *printing.Printer

	// evaluations limits the requests that evaluate invoices at once.
	evaluations apicore.Places
}

// handler answers one request, or returns what is wrong with it.
type handler func(w http.ResponseWriter, r *request) error

// request is an HTTP request and what became known of it on the way.
type request struct {
	*http.Request

	id     string
	caller caller.Caller

	// intent is the label intent that the request turned out to be about; uuid.Nil if none.
	intent uuid.UUID

	// memory is reserved for the body. A handler releases it before anything slow, and serve does so at the latest.
	memory *apicore.Reservation
}

// response notes the status, for the log and the metrics.
type response struct {
	http.ResponseWriter

	status int
}

func (w *response) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *response) Write(b []byte) (int, error) {
	if w.status == 0 {
		w.status = http.StatusOK
	}
	return w.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the connection.
func (w *response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// serve wraps a handler: request id, headers, error to problem document, panic to 500, one log line
// and one count. It is the only place that does any of these.
func (a *api) serve(route string, h handler) http.Handler {
	return http.HandlerFunc(func(rw http.ResponseWriter, hr *http.Request) {
		started := a.core.Now()
		hr, span := tracing.Serve(hr, route)
		w := &response{ResponseWriter: rw}
		r := &request{Request: hr, id: apicore.RequestID(hr.Header)}
		setHeaders(w.Header(), r.id)
		closeAfterAmbiguity(w.Header(), hr)
		err := apicore.Guard(func() error { return h(w, r) })
		r.memory.Release()
		a.finish(route, w, r, err, started)
		span.Status(w.status).End()
	})
}

// finish writes a handler's error as a problem document, then counts and logs the request.
func (a *api) finish(route string, w *response, r *request, err error, started time.Time) {
	var refused *problem.Error
	if err != nil {
		refused = apicore.Refusal(err)
		// A client that half-closed the connection still reads, and must not get net/http's default 200.
		gone := w.status == 0 && r.Context().Err() != nil && !errors.As(err, new(*problem.Error))
		if w.status == 0 {
			writeRefusal(w, r, refused)
		}
		if gone {
			w.status = apicore.StatusClientGone
		}
	}
	a.core.Record(r.Context(), apicore.Outcome{
		Route: route, RequestID: r.id, Caller: r.caller, Intent: r.intent, Status: w.status, Refused: refused, Started: started,
	})
}

// setHeaders sets what every answer bears: it is data for a program, never a page, and nobody's but
// the caller's.
func setHeaders(h http.Header, id string) {
	h.Set(apicore.RequestIDHeader, id)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
}

// closeAfterAmbiguity ends a connection after a request whose end a proxy in front may have seen
// elsewhere. Of chunks beside a Content-Length, and of chunks in HTTP/1.0, net/http takes one and
// tells nobody of the other; what follows on the connection could then be somebody's smuggled request
// (RFC 9112, section 6.1). Clients that send chunks are few, and pay a handshake.
func closeAfterAmbiguity(h http.Header, r *http.Request) {
	if len(r.TransferEncoding) > 0 || !r.ProtoAtLeast(1, 1) {
		h.Set("Connection", "close")
	}
}

func writeRefusal(w http.ResponseWriter, r *request, refused *problem.Error) {
	document := refused.Document
	document.Instance, document.DocURL = r.id, document.Code.DocURL()
	if refused.RetryAfter > 0 {
		setRetryAfter(w.Header(), refused.RetryAfter)
	}
	if document.Code == problem.Unauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	writeBody(w, document.Status, document.Encode())
}

// setRetryAfter asks the client to come back after about d: spread, so that those who were turned
// away together do not come back together.
func setRetryAfter(h http.Header, d time.Duration) {
	h.Set("Retry-After", strconv.Itoa(int(apicore.SpreadRetry(d)/time.Second)))
}

// setHelpLink links a problem document to the explanation of its code. The saved response to an order has no
// other link, because its body must not change.
func setHelpLink(h http.Header, body []byte) {
	var document struct {
		Code problem.Code `json:"code"`
	}
	if json.Unmarshal(body, &document) == nil {
		h.Set("Link", "<"+document.Code.DocURL()+`>; rel="help"`)
	}
}

// writeBody sends a whole answer; errors are problem documents, everything else is plain JSON.
func writeBody(w http.ResponseWriter, status int, body []byte) {
	contentType := "application/json"
	if status >= http.StatusBadRequest {
		contentType = problem.ContentType
		setHelpLink(w.Header(), body)
	}
	if status == http.StatusAccepted { // A 202 is never final.
		w.Header().Set("Retry-After", strconv.Itoa(int(retryInProgress.Seconds())))
	}
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	// A client that is gone hears nothing; the answer is saved where it matters.
	_, _ = w.Write(body)
}
