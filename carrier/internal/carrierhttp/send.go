package carrierhttp

import (
	"net/http"

	"waybill/carrier"
)

// Codes of our own, where the carrier said nothing that could be used as one.
const (
	CodeUnencodable = "unencodable"      // the shipment cannot be written in the carrier's format
	CodeNotSent     = "not_sent"         // the request never left
	CodeNoAnswer    = "no_answer"        // the request left, and nothing came back
	CodeMalformed   = "malformed_answer" // what came back says success, and cannot be read
)

// SendOnce sends a request with a body at most once, however the connection fails. Without an answer
// it returns what that proves as a result: that nothing was bought, because no byte of the body was
// ever read; or nothing.
func (c *Client) SendOnce(req *http.Request, contentType string, body []byte) (Answer, *carrier.Result) {
	if err := carrier.AwaitRequest(req.Context()); err != nil {
		return Answer{}, new(NotSent("not sent: " + err.Error()))
	}
	sealed := newSealedBody(body)
	req.Body, req.ContentLength = sealed, int64(len(body))
	// net/http sends a POST with an Idempotency-Key again, by itself, when a reused connection
	// dies: a second order behind our back. It cannot without GetBody.
	req.GetBody = nil
	req.Header.Set("Content-Type", contentType)
	resp, err := c.send(req)
	if err != nil {
		return Answer{}, noAnswer(sealed, err)
	}
	defer resp.Body.Close()
	return c.observe(req, readAnswer(resp)), nil
}

// NotSent is the result of a purchase that could not even be prepared.
func NotSent(message string) carrier.Result {
	return carrier.Result{Outcome: carrier.NotBought, Code: CodeNotSent, Message: carrier.Sanitise(message)}
}

// noAnswer tells a request that never left from one whose answer never came.
func noAnswer(body *sealedBody, err error) *carrier.Result {
	result := carrier.Result{Outcome: carrier.Unknown, Code: CodeNoAnswer, Message: carrier.Sanitise("sent, but no response: " + err.Error())}
	if body.Seal() {
		result = NotSent("not sent: " + err.Error())
	}
	result.TransportError = carrier.Sanitise(err.Error())
	return &result
}

// Do makes a call that may be repeated: a look-up, or one that costs nothing. Its error says why
// there is no response, and wraps the context's error if that has ended.
func (c *Client) Do(req *http.Request) (Answer, error) {
	if err := carrier.AwaitRequest(req.Context()); err != nil {
		return Answer{}, err
	}
	answer, err := c.fetch(req)
	return c.observe(req, answer), err
}

// fetch makes a call that does not count against the account's request limit.
func (c *Client) fetch(req *http.Request) (Answer, error) {
	resp, err := c.send(req)
	if err != nil {
		return Answer{}, err
	}
	defer resp.Body.Close()
	return readAnswer(resp), nil
}

// send makes a request. Its error is a [transportError].
func (c *Client) send(req *http.Request) (*http.Response, error) {
	var p progress
	resp, err := c.http.Do(req.WithContext(p.trace(req.Context()))) //nolint:gosec // G704: the configuration allows the host.
	if err != nil {
		return nil, p.explain(req.Context(), err, lostConnection)
	}
	return resp, nil
}
