package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The service itself is tested with this client in e2e. Here stands what it cannot be made to say at will, or only slowly.

const bought = `{"label_id": "l", "intent_id": "i", "tracking_no": "1Z", "cost_cents": 725}`

var parcel = LabelRequest{OrderID: 1001, ParcelNo: 2, Service: "ground", WeightG: 1450}

// transport answers in the place of a network.
type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func answering(t *testing.T, answer transport) *Client {
	t.Helper()
	c, err := New(Config{URL: "http://waybill.example/", APIKey: "wb_live_1", Transport: answer})
	require.NoError(t, err)
	return c
}

// says answers the same every time.
func says(status int, body string, header ...string) transport {
	return func(r *http.Request) (*http.Response, error) {
		h := http.Header{"Content-Type": {"application/json"}}
		if status >= 400 {
			h.Set("Content-Type", "application/problem+json")
		}
		for i := 0; i < len(header); i += 2 {
			h.Set(header[i], header[i+1])
		}
		return &http.Response{StatusCode: status, Status: fmt.Sprint(status), Header: h, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
}

// means answers with a problem, which names the intent where the service does.
func means(status int, code Code, retryAfter string) transport {
	intent := ""
	if status == http.StatusConflict {
		intent = `, "intent_id": "i"`
	}
	return says(status, fmt.Sprintf(`{"code": %q%s}`, code, intent), "Retry-After", retryAfter)
}

func lost(*http.Request) (*http.Response, error) { return nil, errors.New("connection reset by peer") }

func cutOff(r *http.Request) (*http.Response, error) {
	resp, err := says(http.StatusCreated, "")(r)
	resp.Body = io.NopCloser(io.MultiReader(strings.NewReader(bought[:20]), iotest.ErrReader(io.ErrUnexpectedEOF)))
	return resp, err
}

// TestBuyGoesOn: whatever happens to the request and its answers, the same is sent again, not before the service wants
// it, and the end is the label.
func TestBuyGoesOn(t *testing.T) {
	t.Parallel()
	troubles := []struct {
		answer transport
		wait   time.Duration
	}{
		{answer: lost},
		{answer: cutOff},
		{answer: says(http.StatusCreated, bought[:20])},
		{answer: says(http.StatusOK, `{"status": "ok"}`)}, // a gateway's
		{answer: means(http.StatusServiceUnavailable, Overloaded, "7"), wait: 7 * time.Second},
		{answer: means(http.StatusTooManyRequests, RateLimited, "40"), wait: 40 * time.Second},
		{answer: means(http.StatusInternalServerError, Internal, "")},
		{answer: means(http.StatusRequestTimeout, RequestTimeout, "")},
		{answer: means(http.StatusInsufficientStorage, "a_code_of_tomorrow", "3"), wait: 3 * time.Second},
		{answer: says(http.StatusBadGateway, "<h1>Bad Gateway</h1>", "Content-Type", "text/html")},
		{answer: says(http.StatusGatewayTimeout, `{"title": "A gateway's own problem"}`)},
		{answer: says(http.StatusAccepted, `{"intent_id": "i", "state": "pending"}`, "Retry-After", "1"), wait: time.Second},
		{answer: means(http.StatusConflict, RequestInProgress, "1"), wait: time.Second},
	}
	synctest.Test(t, func(t *testing.T) {
		var sent []string
		notBefore := time.Now()
		c := answering(t, func(r *http.Request) (*http.Response, error) {
			require.False(t, time.Now().Before(notBefore), "try %d comes too early", len(sent))
			body, err := io.ReadAll(r.Body)
			require.NoError(t, err)
			sent = append(sent, r.Header.Get("Idempotency-Key")+" "+string(body))
			if len(sent) > len(troubles) {
				return says(http.StatusCreated, bought, "Idempotent-Replayed", "true")(r)
			}
			trouble := troubles[len(sent)-1]
			notBefore = time.Now().Add(trouble.wait)
			return trouble.answer(r)
		})
		label, err := c.Buy(t.Context(), parcel)
		require.NoError(t, err)
		require.Equal(t, BoughtLabel{LabelID: "l", IntentID: "i", TrackingNo: "1Z", CostCents: 725}, label)
		require.Len(t, sent, len(troubles)+1)
		require.Len(t, slices.Compact(sent), 1, "every try is the same")
		require.Contains(t, sent[0], "label:1001:2:v1 {")
	})
}

// TestRefusals: what the service will not answer otherwise is not asked again, and every error is one of the three.
func TestRefusals(t *testing.T) {
	t.Parallel()
	for code, meaning := range meanings {
		if meaning.passes {
			continue
		}
		t.Run(string(code), func(t *testing.T) {
			t.Parallel()
			tries := 0
			c := answering(t, func(r *http.Request) (*http.Response, error) {
				tries++
				return says(http.StatusUnprocessableEntity, `{"code": "`+string(code)+`", "detail": "No.", "intent_id": "i",
					"errors": [{"pointer": "/ship_to/city", "detail": "is required"}], "carrier_code": "E7"}`)(r)
			})
			_, err := c.Buy(t.Context(), parcel)
			require.Equal(t, 1, tries)
			requireOnly(t, cmp.Or(meaning.ofOrder, meaning.class), err)
			require.ErrorIs(t, err, code)
			require.EqualError(t, err, "buying label:1001:2:v1: "+string(code)+": No.; /ship_to/city is required; the carrier said E7")
			var told *Error
			require.ErrorAs(t, err, &told)
			require.Equal(t, "i", told.IntentID)
		})
	}
}

// TestRefusedOnAnotherWay: a try was accepted, and the next goes by a way that drops or doubles headers, or leads elsewhere.
// It is refused before anybody looks at the order, which says nothing of the label.
func TestRefusedOnAnotherWay(t *testing.T) {
	t.Parallel()
	for code, status := range map[Code]int{
		IdempotencyKeyMissing: http.StatusBadRequest,
		IdempotencyKeyInvalid: http.StatusBadRequest,
		Unauthenticated:       http.StatusUnauthorized,
		Forbidden:             http.StatusForbidden,
		NotFound:              http.StatusNotFound,
		MethodNotAllowed:      http.StatusMethodNotAllowed,
		UnsupportedMediaType:  http.StatusUnsupportedMediaType,
	} {
		t.Run(string(code), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				tries := 0
				c := answering(t, func(r *http.Request) (*http.Response, error) {
					if tries++; tries == 1 {
						return says(http.StatusAccepted, `{"intent_id": "i", "state": "pending"}`, "Retry-After", "1")(r)
					}
					return means(status, code, "")(r)
				})
				_, err := c.Buy(t.Context(), parcel)
				requireOnly(t, ErrAgain, err)
				require.ErrorIs(t, err, code)
				_, err = c.Order(t.Context(), parcel) // It cannot know of the first try.
				requireOnly(t, ErrAgain, err)
			})
		})
	}
	t.Run("AReadIsRefused", func(t *testing.T) {
		t.Parallel()
		_, err := answering(t, means(http.StatusNotFound, NotFound, "")).IntentByKey(t.Context(), parcel.IdempotencyKey())
		requireOnly(t, ErrRefused, err)
		_, err = answering(t, means(http.StatusBadRequest, IdempotencyKeyInvalid, "")).IntentByKey(t.Context(), "")
		requireOnly(t, ErrRefused, err)
	})
}

// requireOnly: the error is this one of the three, and no other.
func requireOnly(t *testing.T, want, err error) {
	t.Helper()
	var is []error
	for _, class := range []error{ErrRefused, ErrInDoubt, ErrAgain} {
		if errors.Is(err, class) {
			is = append(is, class)
		}
	}
	require.Equal(t, []error{want}, is, "%v", err)
}

// TestDoubt: a purchase in doubt is reported at once, or waited for, as the caller has chosen; and it is not forgotten
// when nobody answers any more.
func TestDoubt(t *testing.T) {
	t.Parallel()
	doubtful := func(then transport) transport {
		tries := 0
		return func(r *http.Request) (*http.Response, error) {
			if tries++; tries == 1 {
				return means(http.StatusConflict, PurchaseInDoubt, "30")(r)
			}
			return then(r)
		}
	}
	patient := func(t *testing.T, then transport) *Client {
		c := answering(t, doubtful(then))
		c.cfg.WaitOutDoubt = true
		return c
	}
	settled := says(http.StatusCreated, bought)

	t.Run("IsReported", func(t *testing.T) {
		t.Parallel()
		_, err := answering(t, doubtful(settled)).Buy(t.Context(), parcel)
		requireOnly(t, ErrInDoubt, err)
		var told *Error
		require.ErrorAs(t, err, &told)
		require.Equal(t, 30*time.Second, told.RetryAfter)
	})
	t.Run("IsWaitedOut", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			started := time.Now()
			label, err := patient(t, settled).Buy(t.Context(), parcel)
			require.NoError(t, err)
			require.Equal(t, "1Z", label.TrackingNo)
			require.GreaterOrEqual(t, time.Since(started), 30*time.Second)
		})
	})
	t.Run("IsNotForgotten", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			_, err := patient(t, means(http.StatusServiceUnavailable, Unavailable, "1")).Buy(ctx, parcel)
			requireOnly(t, ErrInDoubt, err)
			require.ErrorIs(t, err, context.DeadlineExceeded)
		})
	})
}

// TestDeadline: a call ends with its context, says what it has met, and leaves the service the time to answer in.
func TestDeadline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 45*time.Second)
		defer cancel()
		started := time.Now()
		var waits []string
		_, err := answering(t, func(r *http.Request) (*http.Response, error) {
			waits = append(waits, r.Header.Get("Prefer"))
			if len(waits) == 1 {
				<-r.Context().Done() // Nobody answers.
				return nil, errors.New("no answer")
			}
			return nil, errors.New("connection refused")
		}).Buy(ctx, parcel)
		requireOnly(t, ErrAgain, err)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorContains(t, err, "connection refused")
		require.Equal(t, 45*time.Second, time.Since(started))
		require.Equal(t, []string{"wait=20", "wait=13"}, waits[:2], "no longer than until our own deadline")
	})
}

func TestFormsHaveTheirCopies(t *testing.T) {
	t.Parallel()
	const list = `{"forms": [{"form_no": 1, "kind": "high_value_report", "copies": 2}], "other_forms": [{"form_no": 2, "kind": "receipt", "copies": 1}]}`
	c := answering(t, func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/forms") {
			return says(http.StatusOK, list, "Content-Type", "application/json")(r)
		}
		return says(http.StatusOK, "<html>", "Content-Type", "application/octet-stream")(r)
	})
	forms, err := c.Forms(t.Context(), "l")
	require.NoError(t, err)
	require.Equal(t, []Form{{Document: Document{ContentType: "application/octet-stream", Content: []byte("<html>")}, Kind: "high_value_report", Copies: 2}}, forms)
	others, err := c.OtherForms(t.Context(), "l")
	require.NoError(t, err)
	require.Equal(t, []Form{{Document: forms[0].Document, Kind: "receipt", Copies: 1}}, others)
}

// TestDocument: one that is still being fetched is waited for, as long as the context lasts; one that is not kept is not.
func TestDocument(t *testing.T) {
	t.Parallel()
	pending := means(http.StatusConflict, DocumentPending, "1")
	t.Run("IsWaitedFor", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			started, tries := time.Now(), 0
			document, err := answering(t, func(r *http.Request) (*http.Response, error) {
				if tries++; tries < 3 {
					return pending(r)
				}
				return says(http.StatusOK, "%PDF-1.7", "Content-Type", "application/pdf")(r)
			}).Document(t.Context(), "l")
			require.NoError(t, err)
			require.Equal(t, Document{ContentType: "application/pdf", Content: []byte("%PDF-1.7")}, document)
			require.GreaterOrEqual(t, time.Since(started), 2*time.Second, "not before the service wants it")
		})
	})
	t.Run("IsNotWaitedForLongerThanTheContextLasts", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := answering(t, pending).Document(ctx, "l")
			requireOnly(t, ErrAgain, err)
			require.ErrorIs(t, err, DocumentPending)
			require.ErrorIs(t, err, context.DeadlineExceeded)
		})
	})
	t.Run("ThatIsNotKeptIsNotWaitedFor", func(t *testing.T) {
		t.Parallel()
		_, err := answering(t, means(http.StatusNotFound, NotFound, "")).Document(t.Context(), "l")
		requireOnly(t, ErrRefused, err)
	})
}

// TestAwaitVoid: the carrier is asked once, and then it is waited for what it says.
func TestAwaitVoid(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var asked []string
		c := answering(t, func(r *http.Request) (*http.Response, error) {
			asked = append(asked, r.Method+" "+r.URL.Path)
			if len(asked) < 4 {
				return says(http.StatusAccepted, `{"label_id": "l", "void_state": "requested"}`)(r)
			}
			return says(http.StatusOK, `{"label_id": "l", "void_state": "refused", "void_code": "SHIPPED"}`)(r)
		})
		label, err := c.AwaitVoid(t.Context(), "l")
		require.NoError(t, err)
		require.Equal(t, Label{BoughtLabel: BoughtLabel{LabelID: "l"}, VoidState: VoidRefused, VoidCode: "SHIPPED"}, label)
		require.Equal(t, []string{"DELETE /v1/labels/l", "GET /v1/labels/l", "GET /v1/labels/l", "GET /v1/labels/l"}, asked)
	})
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		label, err := answering(t, says(http.StatusAccepted, `{"label_id": "l", "void_state": "requested"}`)).AwaitVoid(ctx, "l")
		requireOnly(t, ErrAgain, err)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, VoidRequested, label.VoidState)
	})
}

// TestNobodyElseGetsTheOrder: a redirect would take the order, and perhaps the key, to another host.
func TestNobodyElseGetsTheOrder(t *testing.T) {
	t.Parallel()
	tries := 0
	_, err := answering(t, func(r *http.Request) (*http.Response, error) {
		tries++
		require.Equal(t, "waybill.example", r.URL.Host)
		return says(http.StatusTemporaryRedirect, "", "Location", "http://elsewhere.example/v1/labels")(r)
	}).Buy(t.Context(), parcel)
	requireOnly(t, ErrAgain, err)
	require.Equal(t, 1, tries)
}

// TestAStrangersAnswer: what is not Waybill's says nothing of the order, and is told as it came.
func TestAStrangersAnswer(t *testing.T) {
	t.Parallel()
	for _, answer := range []transport{
		says(http.StatusForbidden, `{"title": "A gateway's own problem"}`),
		means(http.StatusForbidden, "a_code_of_tomorrow", ""),
	} {
		_, err := answering(t, answer).Buy(t.Context(), parcel)
		requireOnly(t, ErrAgain, err)
		require.Regexp(t, "a_code_of_tomorrow|A gateway's own problem", err)
		var told *Error
		require.ErrorAs(t, err, &told)
		require.Equal(t, http.StatusForbidden, told.Status)
	}
}

// TestAStrangersPage: what stands between us and Waybill may answer 200 with a page of its own. It is no empty list, and no
// label to print.
func TestAStrangersPage(t *testing.T) {
	t.Parallel()
	signIn := says(http.StatusOK, "<h1>Please sign in</h1>", "Content-Type", "text/html; charset=utf-8")
	for name, read := range map[string]func(context.Context, *testing.T) error{
		"Labels": func(ctx context.Context, t *testing.T) error {
			return first(answering(t, says(http.StatusOK, `{"status": "ok"}`)).Labels(ctx, LabelFilter{}))
		},
		"Intents": func(ctx context.Context, t *testing.T) error {
			return first(answering(t, says(http.StatusOK, `{"status": "ok"}`)).Intents(ctx, IntentFilter{InDoubt: true}))
		},
		"Document": func(ctx context.Context, t *testing.T) error {
			document, err := answering(t, signIn).Document(ctx, "l")
			require.Zero(t, document)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				err := read(ctx, t)
				requireOnly(t, ErrAgain, err)
				require.ErrorIs(t, err, errForeign)
			})
		})
	}
}

func TestUnsendable(t *testing.T) {
	t.Parallel()
	broken := parcel
	broken.ShipTo.City = "\xff"
	_, err := answering(t, nil).Buy(t.Context(), broken)
	requireOnly(t, ErrRefused, err)
}

func TestNew(t *testing.T) {
	t.Parallel()
	for _, url := range []string{"", "127.0.0.1:8080", "localhost:8080", "ftp://waybill", "http://", "http://waybill?a=b"} {
		_, err := New(Config{URL: url, APIKey: "wb_live_1"})
		require.Error(t, err, url)
	}
	_, err := New(Config{URL: "http://waybill"})
	require.Error(t, err)
	for _, url := range []string{"http://u:hunter2%zz@waybill", "u:hunter2@waybill:8080"} {
		_, err = New(Config{URL: url, APIKey: "wb_live_1"})
		require.ErrorContains(t, err, "must be like http://127.0.0.1:8080")
		require.NotContains(t, err.Error(), "hunter2")
	}
}
