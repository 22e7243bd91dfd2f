package httpapi

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"waybill/caller"
	"waybill/carrier/catalog"
	"waybill/internal/finance"
	"waybill/internal/order"
	"waybill/internal/platform/service"
	"waybill/internal/platform/tracing"
	"waybill/internal/printing"
	"waybill/internal/problem"
	"waybill/outbox"
	"waybill/reconcile/store"
)

const requestIDHeader = "X-Request-Id"

// statusClientGone is logged and counted for requests whose client hung up before the answer, as
// other servers do. What is sent, should anybody read it, is 503.
const statusClientGone = 499

// api answers the HTTP contract. Everything it needs is given to it.
type api struct {
	orders   *order.Service
	outbox   *outbox.Outbox
	keys     *caller.Keys
	carriers *catalog.Catalog
	finance  *store.Store
	books    finance.Books
	printer  *printing.Printer
	limits   *limiter
	waiting  places
	ready    *service.Readiness
	metrics  *metrics
	logger   *zap.Logger
	refusals *zap.Logger // of requests that are turned away because there are too many
	now      func() time.Time

	// evaluations limits the months that are previewed or closed at once.
	evaluations places

	// bodyTimeout is how long a body may take to arrive.
	bodyTimeout time.Duration

	// stopping ends when the process begins to stop: whoever waits is then answered at once.
	stopping context.Context //nolint:containedctx // It is the process's life, not a request's.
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
		started := a.now()
		hr, span := tracing.Serve(hr, route)
		w := &response{ResponseWriter: rw}
		r := &request{Request: hr, id: requestID(hr.Header)}
		setHeaders(w.Header(), r.id)
		closeAfterAmbiguity(w.Header(), hr)
		a.finish(route, w, r, a.guarded(h, w, r), started)
		span.Status(w.status).End()
	})
}

// finish writes a handler's error as a problem document, then counts and logs the request.
func (a *api) finish(route string, w *response, r *request, err error, started time.Time) {
	var refused *problem.Error
	if err != nil {
		refused = toRefusal(err)
		// A client that half-closed the connection still reads, and must not get net/http's default 200.
		gone := w.status == 0 && r.Context().Err() != nil && !errors.As(err, new(*problem.Error))
		if w.status == 0 {
			writeRefusal(w, r, refused)
		}
		if gone {
			w.status = statusClientGone
		}
	}
	a.metrics.requests.WithLabelValues(strconv.Itoa(w.status), route).Inc()
	a.log(route, r, w.status, refused, a.now().Sub(started))
}

// guarded turns a panic into an internal error: one request fails, not the process.
func (a *api) guarded(h handler, w http.ResponseWriter, r *request) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	return h(w, r)
}

// log writes the request's one line. It names nobody's data and no key.
func (a *api) log(route string, r *request, status int, refused *problem.Error, took time.Duration) {
	entry := a.entry(status, refused)
	if entry == nil {
		return
	}
	fields := []zap.Field{
		zap.String("request_id", r.id),
		tracing.Field(r.Context()),
		zap.String("route", route),
		zap.Int("status", status),
		zap.Duration("duration", took),
	}
	if r.caller.ID != "" {
		fields = append(fields, zap.String("caller_id", r.caller.ID), zap.String("key_id", r.caller.KeyID))
	}
	if r.intent != uuid.Nil {
		fields = append(fields, zap.Stringer("intent_id", r.intent))
	}
	if refused != nil {
		fields = append(fields, zap.String("code", string(refused.Document.Code)))
		if refused.Cause != nil {
			fields = append(fields, zap.Error(refused.Cause))
		}
	}
	entry.Write(fields...)
}

// entry is the line to write, nil for most of a flood's.
func (a *api) entry(status int, refused *problem.Error) *zapcore.CheckedEntry {
	switch {
	case refused != nil && tooMany(refused.Document.Code):
		return a.refusals.Check(zap.InfoLevel, "request")
	case refused != nil && status >= http.StatusInternalServerError:
		return a.logger.Check(zap.ErrorLevel, "request")
	default:
		return a.logger.Check(zap.InfoLevel, "request")
	}
}

// tooMany tells the refusals of which there may be thousands a second, by no fault of ours.
func tooMany(code problem.Code) bool {
	return code == problem.Overloaded || code == problem.RateLimited
}

const (
	// refusalsLogged is how many refusals for want of room are logged each second: enough to see who is
	// turned away. All of them are counted.
	refusalsLogged = 50

	// refusalLoggedEach is which of the others are logged too.
	refusalLoggedEach = 1000
)

// newRefusalLogger keeps a flood from flooding the log as well: what it would write costs more than
// the refusals themselves.
func newRefusalLogger(logger *zap.Logger) *zap.Logger {
	return logger.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(core, time.Second, refusalsLogged, refusalLoggedEach)
	}))
}

// setHeaders sets what every answer bears: it is data for a program, never a page, and nobody's but
// the caller's.
func setHeaders(h http.Header, id string) {
	h.Set(requestIDHeader, id)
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

// requestID takes the client's id if it can stand in a log, else makes one.
func requestID(h http.Header) string {
	if id := h.Get(requestIDHeader); validRequestID(id) {
		return id
	}
	id, err := uuid.NewV7()
	if err != nil {
		panic(fmt.Sprintf("making a request id: %v", err)) // the system is out of random numbers
	}
	return id.String()
}

func validRequestID(id string) bool {
	if id == "" || len(id) > 64 {
		return false
	}
	for _, c := range []byte(id) {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '_', c == '-':
		default:
			return false
		}
	}
	return true
}

func writeRefusal(w http.ResponseWriter, r *request, refused *problem.Error) {
	document := refused.Document
	document.Instance = r.id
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
	spread := d + rand.N(d+time.Second) //nolint:gosec // G404: who guesses it has guessed nothing.
	h.Set("Retry-After", strconv.Itoa(int(spread/time.Second)))
}

// writeBody sends a whole answer; errors are problem documents, everything else is plain JSON.
func writeBody(w http.ResponseWriter, status int, body []byte) {
	contentType := "application/json"
	if status >= http.StatusBadRequest {
		contentType = problem.ContentType
	}
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	// A client that is gone hears nothing; the answer is saved where it matters.
	_, _ = w.Write(body)
}
