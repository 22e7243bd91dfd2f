package carrierhttp

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"

	"waybill/carrier"
)

// private stands for credentials and personal data.
const private = "Marigold"

// serveRaw returns the address of a server that passes each connection to handle, and then closes it.
func serveRaw(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer func() { _ = conn.Close() }()
				handle(conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// replyWith reads a request, and responds with any text.
func replyWith(text string) func(net.Conn) {
	return func(conn net.Conn) {
		if req, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
			_, _ = io.Copy(io.Discard, req.Body)
			_, _ = io.WriteString(conn, text)
		}
	}
}

func staySilent(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

// eachCall makes each kind of request, which must fail, and returns the text that may be logged.
var eachCall = map[string]func(context.Context, *Client) string{
	"purchase": func(ctx context.Context, c *Client) string {
		_, failed := c.SendOnce(c.Request(ctx, http.MethodPost, "labels", private), JSON, []byte(`{}`))
		return failed.TransportError
	},
	"probe": func(ctx context.Context, c *Client) string {
		return Blocked(c.Probe(ctx, url.Values{"key": {private}})).TransportError
	},
	"token": func(ctx context.Context, c *Client) string {
		return Blocked(NewTokens(c, "token", "id", oauth2.AuthStyleInParams).Probe(ctx)).TransportError
	},
	"download": func(ctx context.Context, c *Client) string {
		_, err := c.Download(ctx, c.base.String()+"label?token="+private, nil, carrier.PDF)
		return err.Error()
	},
}

func newTestClient(t *testing.T, cfg Config) *Client {
	t.Helper()
	c, err := New(cfg)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

func TestAnUnsentRequestNamesItsCause(t *testing.T) {
	t.Parallel()
	plain := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(plain.Close)
	for name, tt := range map[string]struct {
		server, proxy func(net.Conn)
		want          string
	}{
		"PlainHTTP":         {want: "server gave HTTP response to HTTPS client"},
		"OtherProtocol":     {server: func(c net.Conn) { _, _ = io.WriteString(c, "SSH-2.0-x\r\n"); staySilent(c) }, want: "not look like a TLS handshake"},
		"HandshakeTimeout":  {server: staySilent, want: "TLS handshake timeout"},
		"HandshakeCutOff":   {server: func(c net.Conn) { _ = c.(*net.TCPConn).CloseWrite(); staySilent(c) }, want: "TLS handshake failed: EOF"},
		"ProxyRefuses":      {proxy: replyWith("HTTP/1.1 403 " + private + "\r\n\r\n"), want: "proxy: CONNECT was refused with status 403 Forbidden"},
		"ProxyWantsALogin":  {proxy: replyWith("HTTP/1.1 407\r\n\r\n"), want: "status 407 Proxy Authentication Required"},
		"ProxyHangsUp":      {proxy: replyWith(""), want: "connecting through the proxy: unexpected EOF"},
		"ProxyIsNotHTTP":    {proxy: replyWith(private + "\r\n\r\n"), want: "connecting through the proxy: malformed HTTP response"},
		"ProxyHasBadHeader": {proxy: replyWith("HTTP/1.1 200 OK\r\n" + private + "\r\n\r\n"), want: "malformed MIME header"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := Config{BaseURL: "https://" + plain.Listener.Addr().String(), Secret: private, Authorize: Bearer}
			if tt.server != nil {
				cfg.BaseURL = "https://" + serveRaw(t, tt.server)
			}
			if tt.proxy != nil {
				cfg.Network = &http.Transport{Proxy: http.ProxyURL(&url.URL{Scheme: "http", Host: serveRaw(t, tt.proxy), User: url.UserPassword("ops", private)})}
			}
			c := newTestClient(t, cfg)
			if name == "HandshakeTimeout" {
				c.http.Transport.(*http.Transport).TLSHandshakeTimeout = time.Millisecond
			}
			for kind, call := range eachCall {
				text := call(t.Context(), c)
				require.Contains(t, text, tt.want, kind)
				require.NotContains(t, text, private, kind)
			}
		})
	}
}

func TestACallThatEndsDuringTheHandshakeSaysSo(t *testing.T) {
	t.Parallel()
	c := newTestClient(t, Config{BaseURL: "https://" + serveRaw(t, staySilent)})
	ending := func() context.Context {
		ctx, cancel := context.WithCancel(t.Context())
		t.Cleanup(cancel)
		return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{TLSHandshakeStart: cancel})
	}
	require.Equal(t, "TLS handshake failed: context canceled", eachCall["purchase"](ending(), c))
	err := c.Probe(ending(), nil)
	require.ErrorContains(t, err, "TLS handshake failed: context canceled")
	require.ErrorIs(t, err, context.Canceled)
}

func TestASecretThatCannotBeSentIsNotQuoted(t *testing.T) {
	t.Parallel()
	c := newTestClient(t, Config{BaseURL: "http://" + serveRaw(t, staySilent), Secret: private + "\nx", Authorize: Bearer})
	for _, kind := range []string{"purchase", "probe"} {
		text := eachCall[kind](t.Context(), c)
		require.Contains(t, text, "invalid header field value", kind)
		require.NotContains(t, text, private, kind)
	}
}

func TestAResponseIsNeverQuotedAsACause(t *testing.T) {
	t.Parallel()
	for _, response := range []string{
		private + "\r\n\r\n",
		"HTTP/1.1 200 OK\r\n" + private + "\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: " + private + "\r\n\r\n",
		"HTTP/1.1 302 Found\r\nLocation: http://%" + private + "\r\n\r\n",
	} {
		c := newTestClient(t, Config{BaseURL: "http://" + serveRaw(t, replyWith(response))})
		for kind, call := range eachCall {
			require.Regexp(t, `not an HTTP response$|token endpoint can be reached$`, call(t.Context(), c), "%s: %q", kind, response)
		}
	}
}
