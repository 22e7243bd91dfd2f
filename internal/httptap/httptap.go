// Package httptap lets a context intercept the HTTP requests that are made under it.
package httptap

import (
	"context"
	"net/http"
)

// Tap responds to a request, either itself or by passing it to next.
type Tap func(req *http.Request, next http.RoundTripper) (*http.Response, error)

type key struct{}

// With returns a context whose requests go to tap on every transport that has been passed to [Install].
func With(ctx context.Context, tap Tap) context.Context { return context.WithValue(ctx, key{}, tap) }

// Observe returns a context that shows each response to see, after any tap that ctx already has.
func Observe(ctx context.Context, see func(*http.Response)) context.Context {
	tap, _ := ctx.Value(key{}).(Tap)
	return With(ctx, func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		resp, err := next.RoundTrip(req.WithContext(With(req.Context(), tap)))
		if err == nil {
			see(resp)
		}
		return resp, err
	})
}

// Install makes the transport honour taps. Requests without a tap are not affected.
func Install(transport *http.Transport) {
	transport.RegisterProtocol("http", hook{transport})
	transport.RegisterProtocol("https", hook{transport})
}

type hook struct{ next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (h hook) RoundTrip(req *http.Request) (*http.Response, error) {
	tap, _ := req.Context().Value(key{}).(Tap)
	if tap == nil {
		return nil, http.ErrSkipAltProtocol
	}
	return tap(req.WithContext(With(req.Context(), nil)), h.next)
}
