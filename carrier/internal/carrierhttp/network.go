package carrierhttp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync/atomic"
)

// copyNetwork copies the proxy and TLS settings of from, which may be nil.
func copyNetwork(transport, from *http.Transport) {
	if from == nil {
		return
	}
	transport.Proxy = from.Proxy
	if config := from.TLSClientConfig.Clone(); config != nil {
		config.NextProtos = nil // HTTP/1.1 only; see New.
		transport.TLSClientConfig = config
	}
}

// checkTunnel replaces net/http's error for a refused CONNECT, which consists only of the proxy's own words.
func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, resp *http.Response) error {
	if resp.StatusCode == http.StatusOK {
		return nil
	}
	return fmt.Errorf("CONNECT was refused with status %d %s", resp.StatusCode, http.StatusText(resp.StatusCode))
}

// transportError says why a request got no response. It never quotes the server.
type transportError struct {
	text string

	// ended is the error of the request's context, if that has ended.
	ended error
}

func (e transportError) Error() string { return e.text }
func (e transportError) Unwrap() error { return e.ended }

// lostConnection describes most errors after a request has been sent, because net/http quotes a malformed response in them.
const lostConnection = "connection lost, or not an HTTP response"

// The stages of a request. Nothing of it is sent before the last.
const (
	preparing int32 = iota
	connecting
	handshaking
	connected
)

// progress records how far a request has come, which decides what its error may say.
type progress struct{ stage atomic.Int32 }

// trace returns the context for the request.
func (p *progress) trace(ctx context.Context) context.Context {
	// A dial may continue after its request has taken another connection, so its events must not undo that stage.
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn:           func(string) { p.stage.Store(connecting) },
		TLSHandshakeStart: func() { p.stage.CompareAndSwap(connecting, handshaking) },
		TLSHandshakeDone: func(_ tls.ConnectionState, err error) {
			if err == nil {
				p.stage.CompareAndSwap(handshaking, connecting)
			}
		},
		GotConn: func(httptrace.GotConnInfo) { p.stage.Store(connected) },
	})
}

// explain describes the error of the request. It returns the text in otherwise if the error may quote a response.
func (p *progress) explain(ctx context.Context, err error, otherwise string) transportError {
	stage := p.stage.Load()
	prefix := map[int32]string{connecting: "connecting: ", handshaking: "TLS handshake failed: "}[stage]
	if ended := ctx.Err(); ended != nil {
		return transportError{text: prefix + ended.Error(), ended: ended}
	}
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return transportError{text: untrusted.Error()}
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return transportError{text: op.Error()}
	}
	failed, ok := errors.AsType[*url.Error](err)
	if !ok || stage == connected {
		return transportError{text: otherwise}
	}
	if stage == connecting { // Without a proxy, this stage fails only with a net.OpError.
		prefix = "connecting through the proxy: "
	}
	// The URL is left out because it may contain a token, and quotations because a proxy may echo its password.
	cause, _, _ := strings.Cut(failed.Err.Error(), `"`)
	return transportError{text: prefix + strings.TrimRight(cause, ": ")}
}
