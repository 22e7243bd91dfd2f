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
	// answerTime is the timeout of a request, in addition to the wait that it asks for.
	answerTime = 10 * time.Second

	// slowTime is how long the service may work on a wave of labels.
	slowTime = 30 * time.Second

	// longestWait caps the wait for a label in one request. The server allows 30 s, but many proxies time out then.
	longestWait = 20 * time.Second

	// toHear is the part of a deadline that is reserved for receiving the response.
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

	// awaits is true if the request is repeated until the purchase has ended.
	awaits bool

	// slow is true if the service may need slowTime to respond.
	slow bool

	// read decodes a successful response. An error means that the response was damaged in transit.
	read func(http.Header, []byte) error
}

// answer is a JSON response.
type answer interface {
	// ours reports whether the response has a field that Waybill always sends.
	ours() bool
}

var errForeign = errors.New("it is not Waybill's")

// readJSON decodes each response into a new value, so that a truncated one leaves no fields behind. It rejects JSON that is
// not Waybill's, so that a proxy's {"status": "ok"} cannot pass for a label or an empty list.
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

// send makes one attempt, and returns nil on success. If an idle connection is dead, net/http itself resends a request that
// has an Idempotency-Key. That is safe, because the key is the same.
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

// patience returns how long the server may wait for the label and still respond before the deadline.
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

// judge interprets a complete response.
func (r request) judge(resp *http.Response, body []byte) *Error {
	e := &Error{RetryAfter: retryAfter(resp.Header), ofOrder: r.orders}
	switch {
	case resp.StatusCode == http.StatusAccepted && r.awaits:
		// A new order gets 202 where its repeat gets RequestInProgress. Treat both alike.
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
		// The response came from a proxy.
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
