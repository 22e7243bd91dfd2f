package client

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

const (
	// answerTime is how long an answer may take, beyond what the service was asked to wait.
	answerTime = 10 * time.Second

	// slowTime is how long the service may work on a wave of labels.
	slowTime = 30 * time.Second

	// longestWait is how long the service is asked to wait for a label. It would wait for 30 s, which is when many
	// proxies hang up.
	longestWait = 20 * time.Second

	// toHear is what is left of a deadline for the answer to arrive in.
	toHear = time.Second
)

// request is one operation of the contract. All of them may be sent any number of times.
type request struct {
	// doing begins the text of errors, e.g. "buying label:1001:1:v1".
	doing string

	method, path string
	query        url.Values

	// header and value are the one header that makes the operation safe to repeat, where it needs one.
	header, value string

	// body is sent as JSON, if there is one.
	body any

	// orders is true if it may buy a label.
	orders bool

	// awaits is true if only a purchase that has ended is an answer.
	awaits bool

	// slow is true if the service may need slowTime to respond.
	slow bool

	// read reads what is not a problem. An error means that the answer was damaged on its way.
	read func(http.Header, []byte) error
}

// answer is what Waybill tells as JSON.
type answer interface {
	// ours tells whether it says what Waybill never leaves out.
	ours() bool
}

var errForeign = errors.New("it is not Waybill's")

// readJSON reads an answer, and nothing of those before it, which may have been cut off. One that lacks what Waybill always
// says is somebody else's, between us and Waybill: a page that says {"status": "ok"} has sold no label, and lists none.
func readJSON[T answer](into *T) func(http.Header, []byte) error {
	return func(_ http.Header, body []byte) error {
		var told T
		if err := json.Unmarshal(body, &told, orderIDs); err != nil {
			return err
		}
		if !told.ours() {
			return errForeign
		}
		*into = told
		return nil
	}
}

func mediaType(h http.Header) string {
	named, _, _ := mime.ParseMediaType(h.Get("Content-Type"))
	return named
}

// send sends a request once, and returns nil if it was answered. When a connection that was kept turns out to be dead,
// net/http sends a request with an Idempotency-Key once more by itself. Here that is as good as a repeat of our own: it
// is the same key.
func (c *Client) send(ctx context.Context, r request, body []byte) *Error {
	wait := time.Duration(0)
	if r.awaits {
		wait = patience(ctx)
	}
	limit := wait + answerTime
	if r.slow {
		limit += slowTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, r.method, c.base+r.path+r.queryString(), bytes.NewReader(body))
	if err != nil {
		return &Error{Err: err}
	}
	req.Header.Set("Authorization", "Bearer "+c.cfg.APIKey)
	if r.header != "" {
		req.Header.Set(r.header, r.value)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if wait > 0 {
		req.Header.Set("Prefer", "wait="+strconv.Itoa(int(wait.Seconds())))
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return &Error{Err: err}
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		return &Error{Err: fmt.Errorf("reading the response: %w", err)}
	}
	return r.judge(resp, answer)
}

// patience is how long the service may wait for the label, so that its answer is still heard.
func patience(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return longestWait
	}
	left := time.Until(deadline) - toHear //nolint:forbidigo // A context's deadline is by the clock that it ends by.
	return min(max(left, 0), longestWait).Truncate(time.Second)
}

func (r request) queryString() string {
	if len(r.query) == 0 {
		return ""
	}
	return "?" + r.query.Encode()
}

// judge reads an answer that has arrived whole.
func (r request) judge(resp *http.Response, body []byte) *Error {
	e := &Error{RetryAfter: retryAfter(resp.Header), ofOrder: r.orders}
	switch {
	case resp.StatusCode == http.StatusAccepted && r.awaits:
		// The first answer to an order says what a repeat would be told as a problem.
		if err := json.Unmarshal(body, &e.Problem); err != nil {
			return &Error{Err: fmt.Errorf("reading the response: %w", err)}
		}
		e.Status, e.Code, e.Detail = resp.StatusCode, RequestInProgress, "The label is being bought."
		return e
	case resp.StatusCode < 300:
		if err := r.read(resp.Header, body); err != nil {
			return &Error{Err: fmt.Errorf("reading the response: %w", err)}
		}
		return nil
	case mediaType(resp.Header) == "application/problem+json" && json.Unmarshal(body, &e.Problem) == nil && e.Code != "":
		e.Status = resp.StatusCode
		return e
	default:
		// Somebody between us and Waybill has answered.
		e.Problem = Problem{Status: resp.StatusCode}
		e.Err = fmt.Errorf("answered %s, by something that is not Waybill: %.200q", resp.Status, body)
		return e
	}
}

// retryAfter reads the seconds that Waybill sends. A date, as proxies may send, counts as none.
func retryAfter(h http.Header) time.Duration {
	seconds, err := strconv.Atoi(h.Get("Retry-After"))
	if err != nil || seconds < 0 {
		return 0
	}
	return time.Duration(seconds) * time.Second
}
