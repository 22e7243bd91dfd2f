package carrierhttp

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"waybill/internal/httptap"
)

// maxIdle is how many connections are kept for the next calls: more than calls are under way at once in
// most services. With fewer, every call of a busy worker opens a connection of its own.
const maxIdle = 10_000

// idleTimeout is shorter than any server's own. An order written into a connection that the server
// is just closing is an unknown outcome, which for a blind carrier takes a person to settle.
const idleTimeout = 4 * time.Second

// JSON is the media type of most carriers.
const JSON = "application/json"

// tokenTimeout bounds the wait for an access token.
const tokenTimeout = 10 * time.Second

// Client calls one carrier. It never sleeps, never tries again and follows no redirect. It is safe
// for concurrent use.
type Client struct {
	base *url.URL
	http *http.Client

	secret     atomic.Pointer[string]
	secretFile string
	kind       string
	authorize  func(*http.Request, string)
}

// Config holds the connection settings that all adapters have.
type Config struct {
	// BaseURL is an http or https URL without credentials.
	BaseURL string

	// Network, if set, supplies the proxy and TLS settings.
	Network *http.Transport

	// Secret is the API key or OAuth client secret. SecretFile, if set, is read again whenever the
	// carrier refuses the credentials, so rotation needs no restart.
	Secret, SecretFile string

	// Kind must be set for a kind of carrier whose key selects the sandbox.
	Kind string

	// Authorize adds the current secret to an API request. It is nil for carriers that use [Tokens].
	Authorize func(req *http.Request, secret string)
}

// New returns a client. It opens no connection.
func New(cfg Config) (*Client, error) {
	base, err := parseBaseURL(cfg.BaseURL)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConns = maxIdle
	transport.MaxIdleConnsPerHost = maxIdle
	transport.IdleConnTimeout = idleTimeout
	// A connection for each call. Over HTTP/2 all would share one, and if that died without a word (a firewall forgets
	// it, say) every order would be an unknown outcome until TCP gives up, a quarter of an hour later.
	transport.TLSClientConfig = nil // The clone's offers HTTP/2 to servers, whatever it speaks itself.
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(true)
	transport.OnProxyConnectResponse = checkTunnel
	copyNetwork(transport, cfg.Network)
	httptap.Install(transport)
	c := &Client{base: base, secretFile: cfg.SecretFile, kind: cfg.Kind, authorize: cfg.Authorize, http: &http.Client{
		Transport: transport,
		// A 307 would carry the address and the secret to whatever host it names.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	c.secret.Store(&cfg.Secret)
	return c, nil
}

func parseBaseURL(raw string) (*url.URL, error) {
	base, err := url.Parse(raw)
	if err != nil {
		// url.Parse repeats its input, which may hold a password.
		return nil, errors.New("base URL is not a URL")
	}
	switch {
	case base.Scheme != "http" && base.Scheme != "https":
		return nil, errors.New("base URL must begin with http:// or https://")
	case base.Host == "":
		return nil, errors.New("base URL names no host")
	case base.User != nil:
		return nil, errors.New("base_url: must not contain a user name or password. Use secret_env or secret_file")
	case base.RawQuery != "" || base.Fragment != "":
		return nil, errors.New("base URL has a query or a fragment")
	}
	base.Path = cmp.Or(base.Path, "/") // JoinPath would otherwise return a relative path.
	return base, nil
}

// Request prepares a call of a route below the base URL. Each segment is one step of the path: a
// slash in it, or "..", does not lead elsewhere.
func (c *Client) Request(ctx context.Context, method string, segments ...string) *http.Request {
	for i, s := range segments {
		segments[i] = escape(s)
	}
	//nolint:gosec // G125: every segment has been escaped.
	req := &http.Request{Method: method, URL: c.base.JoinPath(segments...), Header: http.Header{"Accept": {JSON}}}
	req.URL.Host = strings.TrimSuffix(req.URL.Host, ":") // An empty port means the default.
	if c.authorize != nil {
		c.authorize(req, c.Secret())
	}
	return req.WithContext(ctx)
}

// Get requests a route below the base URL. The query may be nil.
func (c *Client) Get(ctx context.Context, query url.Values, segments ...string) (Answer, error) {
	req := c.Request(ctx, http.MethodGet, segments...)
	req.URL.RawQuery = query.Encode()
	return c.Do(req)
}

// Call sends a JSON body in a request that is safe to repeat.
func (c *Client) Call(ctx context.Context, method string, body any, segments ...string) (Answer, error) {
	return c.DoJSON(c.Request(ctx, method, segments...), body)
}

// escape makes one step of a path of any text.
func escape(segment string) string {
	switch segment {
	case ".", "..":
		return "%2E" + segment[1:]
	default:
		return url.PathEscape(segment)
	}
}

// Close drops idle connections. Calls under way are not disturbed.
func (c *Client) Close() { c.http.CloseIdleConnections() }
