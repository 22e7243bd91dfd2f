package recording

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"waybill/carrier"
	"waybill/internal/httptap"
)

// Recorder performs calls and keeps their exchanges in memory. Only [Recorder.File] reads them, and it
// redacts them. A nil Recorder performs calls without keeping anything.
type Recorder struct {
	entry map[string]any
	now   func() time.Time

	// mu guards steps and everything below them, because the transport reads bodies concurrently.
	mu    sync.Mutex
	steps []*rawStep
}

type rawStep struct {
	at        time.Time
	call      Call
	returned  Return
	exchanges []*rawExchange
}

type rawExchange struct {
	method            string
	url               *url.URL
	isAPI             bool // false for the download of a link
	status            int
	header            http.Header
	request, response captured
}

// NewRecorder returns a recorder for the named account of a carriers file.
func NewRecorder(carriersFile []byte, name string, now func() time.Time) (*Recorder, error) {
	entry, err := findEntry(carriersFile, name)
	if err != nil {
		return nil, err
	}
	return &Recorder{entry: entry, now: now}, nil
}

// Perform makes and records a call.
func (r *Recorder) Perform(ctx context.Context, account carrier.Carrier, call Call) Return {
	if r == nil {
		return call.Perform(ctx, account)
	}
	step := &rawStep{at: r.now(), call: call}
	returned := call.Perform(httptap.With(ctx, func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		return r.observe(step, req, next)
	}), account)
	r.mu.Lock()
	defer r.mu.Unlock()
	step.returned, r.steps = returned, append(r.steps, step)
	return returned
}

// observe copies the bodies only as they are read, because an unread request body proves that a
// purchase was not sent.
func (r *Recorder) observe(step *rawStep, req *http.Request, next http.RoundTripper) (*http.Response, error) {
	e := &rawExchange{method: req.Method, url: req.URL, isAPI: req.Header.Get("Accept") != ""}
	if req.Body != nil && req.Body != http.NoBody {
		req.Body = &tee{req.Body, &r.mu, &e.request}
	}
	resp, err := next.RoundTrip(req)
	r.mu.Lock()
	defer r.mu.Unlock()
	step.exchanges = append(step.exchanges, e)
	if err == nil {
		e.status, e.header, resp.Body = resp.StatusCode, resp.Header, &tee{resp.Body, &r.mu, &e.response}
	}
	return resp, err
}

type captured struct {
	bytes.Buffer

	complete bool
}

type tee struct {
	io.ReadCloser

	mu   *sync.Mutex
	into *captured
}

// Read implements [io.Reader].
func (t *tee) Read(p []byte) (int, error) {
	n, err := t.ReadCloser.Read(p)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.into.Write(p[:n])
	t.into.complete = err == io.EOF
	return n, err
}

// File returns the redacted recording.
func (r *Recorder) File() *File {
	r.mu.Lock()
	defer r.mu.Unlock()
	red := newRedactor()
	baseURL, _ := r.entry["base_url"].(string)
	f := &File{Version: version, Account: red.account(r.entry)}
	for _, raw := range r.steps {
		step := Step{At: raw.at.UTC(), Call: red.call(raw.call)}
		for _, e := range raw.exchanges {
			step.Exchanges = append(step.Exchanges, red.exchange(e, baseURL))
		}
		step.Outcome = summarise(raw.returned, red.pseudonym)
		f.Steps = append(f.Steps, step)
	}
	return f
}

func (red *redactor) exchange(raw *rawExchange, baseURL string) Exchange {
	e := Exchange{Method: raw.method, Path: red.path(raw, baseURL), Status: raw.status, Request: red.json(raw.request.Bytes())}
	switch {
	case raw.status == 0 && raw.request.Len() == 0:
		e.Failure = notSent
	case raw.status == 0:
		e.Failure = noResponse
	default:
		red.response(&e, raw.header, raw.response.Bytes())
		if !raw.response.complete {
			e.Failure = cutOff
		}
	}
	return e
}

// path returns the request's path below the base URL. The query is never saved.
func (red *redactor) path(raw *rawExchange, baseURL string) string {
	u := raw.url
	if link, ok := red.links[u.String()]; ok && !raw.isAPI {
		return link
	}
	base, err := url.Parse(baseURL)
	if err != nil || base.Hostname() != u.Hostname() {
		return "/" + redacted
	}
	segments := strings.Split(strings.TrimPrefix(u.Path, strings.TrimSuffix(base.Path, "/")), "/")
	for i, segment := range segments {
		prefix := idPrefix.FindString(segment)
		if _, known := red.pseudonyms[segment[len(prefix):]]; known && prefix != "" || !routeSegment.MatchString(segment) {
			segments[i] = red.pseudonym(segment)
		}
	}
	return strings.Join(segments, "/")
}
