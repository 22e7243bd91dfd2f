package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/outbox/accept"
	"waybill/outbox/fetch"
	"waybill/outbox/problem"
)

func TestToRefusal(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		err        error
		want       problem.Code
		retryAfter bool
	}{
		"Refusal":           {problem.Refuse(problem.RateLimited, "slow down"), problem.RateLimited, true},
		"Unauthenticated":   {caller.ErrUnauthenticated, problem.Unauthenticated, false},
		"Busy":              {caller.ErrBusy, problem.Overloaded, true},
		"NotFound":          {problem.ErrNotFound, problem.NotFound, false},
		"NoDocument":        {fetch.ErrNoDocument, problem.NotFound, false},
		"DocumentDue":       {fetch.ErrDue, problem.DocumentPending, true},
		"Overloaded":        {accept.ErrOverloaded, problem.Overloaded, true},
		"Unavailable":       {problem.ErrUnavailable, problem.Unavailable, true},
		"Refused":           {&net.OpError{Op: "dial", Err: errors.New("connection refused")}, problem.Unavailable, true},
		"Reset":             {io.ErrUnexpectedEOF, problem.Unavailable, true},
		"TooSlow":           {context.DeadlineExceeded, problem.Unavailable, true},
		"AdminShutdown":     {&pgconn.PgError{Code: "57P01"}, problem.Unavailable, true},
		"TooManyClients":    {&pgconn.PgError{Code: "53300"}, problem.Unavailable, true},
		"Deadlock":          {&pgconn.PgError{Code: "40P01"}, problem.Unavailable, true},
		"OurStatement":      {&pgconn.PgError{Code: "42601"}, problem.Internal, true},
		"AnythingElse":      {errors.New("a bug"), problem.Internal, true},
		"CancelledByItself": {context.Canceled, problem.Unavailable, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := apicore.Refusal(fmt.Errorf("doing something secret: %w", tt.err))
			require.Equal(t, tt.want, got.Document.Code)
			require.Equal(t, tt.retryAfter, got.RetryAfter > 0)
			require.NotContains(t, string(got.Document.Encode()), "secret")
		})
	}
}

// TestServe proves the wrapper on handlers that do what no handler should.
func TestServe(t *testing.T) {
	t.Parallel()

	for name, h := range map[string]handler{
		"Panic":      func(http.ResponseWriter, *request) error { panic("secret") },
		"PlainError": func(http.ResponseWriter, *request) error { return errors.New("secret") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			core, logs := observer.New(zapcore.InfoLevel)
			a := bareAPI(t, zap.New(core))
			recorder := httptest.NewRecorder()
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
			a.serve("GET /", h).ServeHTTP(recorder, r)
			got := answer{status: recorder.Code, header: recorder.Header(), body: recorder.Body.String()}
			got.requireProblem(t, problem.Internal)
			require.NotContains(t, got.body, "secret")
			require.Equal(t, 1, logs.Len())
			require.Contains(t, logs.All()[0].ContextMap()["error"], "secret", "the operator must see it")
		})
	}
}

// TestEveryCodeIsMade finds for each code of the table the place that answers with it; a code that
// nobody makes is a promise nobody keeps.
func TestEveryCodeIsMade(t *testing.T) {
	t.Parallel()

	made := map[problem.Code]string{
		problem.IdempotencyKeyMissing: "order/key.go",
		problem.IdempotencyKeyInvalid: "order/key.go",
		problem.MalformedJSON:         "strictjson/syntax.go",
		problem.InvalidRequest:        "order/submit.go",
		problem.Unauthenticated:       "problems.go",
		problem.LabelsNotPrintable:    "print.go",
		problem.ManifestBlocked:       "outbox/manifest",
		problem.Forbidden:             "auth.go",
		problem.NotFound:              "problems.go",
		problem.MethodNotAllowed:      "routes.go",
		problem.RequestTimeout:        "body.go",
		problem.RequestInProgress:     "order/result.go",
		problem.PurchaseInDoubt:       "order/result.go",
		problem.ParcelAlreadyLabelled: "order/result.go",
		problem.LabelVersionConflict:  "order/submit.go",
		problem.NotSettleable:         "settlement.go",
		problem.DocumentPending:       "problems.go",
		problem.DocumentExpired:       "problems.go",
		problem.DocumentMissing:       "problems.go",
		problem.LabelArchived:         "app/apicore/problems.go",
		problem.OrderStopped:          "order/result.go",
		problem.OrderUnresolved:       "erase.go",
		problem.PreconditionFailed:    "revise.go",
		problem.PreconditionRequired:  "etag.go",
		problem.BodyTooLarge:          "body.go",
		problem.UnsupportedMediaType:  "body.go",
		problem.IdempotencyKeyReused:  "order/result.go",
		problem.RateLimited:           "limit.go",
		problem.Internal:              "problems.go",
		problem.Overloaded:            "problems.go",
		problem.Unavailable:           "problems.go",
		problem.CarrierRejected:       "saved by outbox",
		problem.CarrierUnavailable:    "saved by outbox",
	}
	for _, code := range problem.Codes() {
		require.Contains(t, made, code)
	}
	require.Len(t, made, len(problem.Codes()))
}
