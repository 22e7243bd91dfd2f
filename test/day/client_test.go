package day

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"waybill/internal/loop"
	"waybill/test/day/record"
	"waybill/test/rig"
)

// response is an HTTP response, or the error that prevented it.
type response struct {
	request string
	status  int
	body    []byte
	err     error
}

// decode reads a successful response into v, and returns an error for any other.
func (r response) decode(v any) error {
	switch {
	case r.err != nil:
		return fmt.Errorf("%s: %w", r.request, r.err)
	case r.status/100 != 2:
		return fmt.Errorf("%s: status %d: %s", r.request, r.status, r.body)
	default:
		return json.Unmarshal(r.body, v)
	}
}

// send makes one request, with body as JSON unless it is nil.
func (w *warehouse) send(ctx context.Context, method, target string, header http.Header, body any) response {
	r := response{request: method + " " + target}
	var text []byte
	if body != nil {
		if text, r.err = json.Marshal(body); r.err != nil {
			return r
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(text))
	if r.err = err; err != nil {
		return r
	}
	if header != nil {
		req.Header = header
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := w.client.Do(req)
	if r.err = err; err != nil {
		return r
	}
	defer resp.Body.Close()
	r.status = resp.StatusCode
	r.body, r.err = io.ReadAll(resp.Body)
	return r
}

// call makes a caller's request to the API, and retries as the manual says. Headers are pairs of names and values.
func (w *warehouse) call(ctx context.Context, caller, method, path string, body any, headers ...string) response {
	const attempts = 10
	header := http.Header{"Authorization": {"Bearer " + w.keys[caller]}}
	for i := 0; i < len(headers); i += 2 {
		header.Set(headers[i], headers[i+1])
	}
	for attempt := 1; ; attempt++ {
		r := w.send(ctx, method, w.apiURL+path, header.Clone(), body)
		busy := r.err != nil || r.status == http.StatusTooManyRequests || r.status == http.StatusServiceUnavailable
		if !busy || attempt == attempts || loop.Sleep(ctx, time.Second) != nil {
			return r
		}
	}
}

// page is one page of a list of intents or labels.
type page struct {
	Intents []record.Intent `json:"intents"`
	Labels  []record.Label  `json:"labels"`
	Next    string          `json:"next_cursor"`
}

// list joins all pages of a list.
func (w *warehouse) list(ctx context.Context, caller, path string) (page, error) {
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	var all page
	for cursor := ""; ; {
		var p page
		if err := w.call(ctx, caller, http.MethodGet, path+separator+"limit=500"+cursor, nil).decode(&p); err != nil {
			return page{}, err
		}
		all.Intents, all.Labels = append(all.Intents, p.Intents...), append(all.Labels, p.Labels...)
		if p.Next == "" {
			return all, nil
		}
		cursor = "&cursor=" + url.QueryEscape(p.Next)
	}
}

// sample lists all callers' intents in a state, or in any state if it is empty.
func (w *warehouse) sample(ctx context.Context, state string) (record.Sample, error) {
	path := "/v1/intents?callers=all"
	if state != "" {
		path += "&state=" + state
	}
	at := time.Now()
	p, err := w.list(ctx, operator, path)
	return record.Sample{At: at, Intents: p.Intents}, err
}

// poll calls done every interval until it reports true or fails, or until the limit has passed.
func poll(ctx context.Context, interval, limit time.Duration, done func() (bool, error)) (bool, error) {
	err := rig.Wait{Interval: interval, Patience: limit}.Until(ctx, "the activity can continue", done)
	if errors.Is(err, rig.ErrStalled) {
		return false, nil
	}
	return err == nil, err
}
