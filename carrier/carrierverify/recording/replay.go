package recording

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"waybill/carrier"
	"waybill/internal/httptap"
)

// tokenRoute matches the requests that an adapter makes whenever its tokens have expired. Their
// responses can be used in any step, and more than once.
var tokenRoute = regexp.MustCompile(`/(token|payment-authorization)$`)

// Replay repeats the calls on the account of [File.WriteCarriers], and responds to its requests from the
// recording. The error lists the steps that ended otherwise than recorded.
//
// Adapters read the clock, so setClock is called with the time of each step.
func (f *File) Replay(ctx context.Context, account carrier.Carrier, setClock func(time.Time)) error {
	var tokens []Exchange
	for _, step := range f.Steps {
		for _, e := range step.Exchanges {
			if tokenRoute.MatchString(e.Path) && e.Status == http.StatusOK {
				tokens = append(tokens, e)
			}
		}
	}
	var differences []error
	for i, step := range f.Steps {
		setClock(step.At)
		p := &player{basePath: f.basePath(), unused: slices.Clone(step.Exchanges), tokens: tokens}
		returned := step.Call.Perform(httptap.With(ctx, p.respond), account)
		want, wantErr := json.Marshal(step.Outcome)
		got, gotErr := json.Marshal(summarise(returned, func(id string) string { return id }))
		err := errors.Join(wantErr, gotErr)
		// A quote for all services may ask for services that the recording's release did not know.
		if step.Call.Op != Rates || step.Call.Shipment.Service != "" {
			err = errors.Join(err, p.unrecorded())
		}
		if err == nil && !bytes.Equal(want, got) {
			err = fmt.Errorf("recorded %s, but replayed %s", want, got)
		}
		if err != nil {
			differences = append(differences, fmt.Errorf("step %d (%s): %w", i+1, step.Call.Op, err))
		}
	}
	return errors.Join(differences...)
}

// player responds to the requests of one step.
type player struct {
	basePath string

	mu             sync.Mutex
	unused, tokens []Exchange
	missing        []string
}

func (p *player) unrecorded() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.missing) == 0 {
		return nil
	}
	return fmt.Errorf("no response was recorded for %s", strings.Join(p.missing, ", "))
}

func (p *player) take(req *http.Request) Exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	same := func(e Exchange) bool {
		return e.Method == req.Method && e.Path == strings.TrimPrefix(req.URL.Path, p.basePath)
	}
	if i := slices.IndexFunc(p.unused, same); i >= 0 {
		e := p.unused[i]
		p.unused = slices.Delete(p.unused, i, i+1)
		return e
	}
	if i := slices.IndexFunc(p.tokens, same); i >= 0 {
		return p.tokens[i]
	}
	p.missing = append(p.missing, req.Method+" "+req.URL.Path)
	return Exchange{Failure: notSent}
}

var errConnection = errors.New("the recorded connection failed")

func (p *player) respond(req *http.Request, _ http.RoundTripper) (*http.Response, error) {
	e := p.take(req)
	if req.Body != nil {
		defer req.Body.Close()
		if e.Failure != notSent {
			_, _ = io.Copy(io.Discard, req.Body) // An adapter takes a body that was read as sent.
		}
	}
	if e.Status == 0 {
		return nil, errConnection
	}
	var body io.Reader = bytes.NewReader(slices.Concat(e.Body, []byte(e.Response)))
	if e.Failure == cutOff {
		body = io.MultiReader(body, failingReader{})
	}
	resp := &http.Response{StatusCode: e.Status, Header: http.Header{}, Body: io.NopCloser(body), ContentLength: -1, Request: req}
	for name, value := range e.Header {
		resp.Header.Set(name, value)
	}
	return resp, nil
}

type failingReader struct{}

// Read implements [io.Reader].
func (failingReader) Read([]byte) (int, error) { return 0, errConnection }
