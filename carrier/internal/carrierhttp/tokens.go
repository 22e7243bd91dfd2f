package carrierhttp

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"waybill/carrier"
)

// Tokens are the access tokens of one account, fetched with its client credentials (RFC 6749, section
// 4.4) and kept until they expire. Concurrent callers share one fetch. No error holds a token or a secret.
//
// Carriers limit token requests by IP address, so failed fetches and renewals of refused tokens back off.
type Tokens struct {
	// Now is the clock for backing off. It may be replaced before the first call.
	Now func() time.Time

	config clientcredentials.Config
	client *Client

	mu       sync.Mutex
	current  *oauth2.Token
	secret   string      // the secret of the latest fetch
	fetch    *tokenFetch // nil unless a fetch is in flight
	failures Backoff
	worked   string              // the latest token that the carrier accepted
	refusals map[string]*refusal // by API, until it accepts a token
}

// purchaseAPI stands for the calls made with [Tokens.Token] and [Tokens.Observe].
const purchaseAPI = ""

// refusal records that an API responded with 401. Either the token was revoked, or the account may not
// use that API.
type refusal struct {
	// first and token are the first token refused, and the one that needs renewal. Both are cleared when a
	// purchase shows that the token is good.
	first, token string

	// The first renewal is routine. Later ones back off.
	renewed  bool
	renewals Backoff
}

type tokenFetch struct {
	done  chan struct{}
	token string
	err   error
}

// NewTokens makes the tokens of a client at the carrier's token endpoint, whose path is below the
// client's base URL. The client secret is [Config.Secret].
func NewTokens(c *Client, path, clientID string, style oauth2.AuthStyle) *Tokens {
	return &Tokens{
		Now:    time.Now, //nolint:forbidigo // Tokens expire by the real clock.
		client: c, refusals: map[string]*refusal{},
		//nolint:gosec // G125: path is a constant of the adapter.
		config: clientcredentials.Config{ClientID: clientID, TokenURL: c.base.JoinPath(path).String(), AuthStyle: style},
	}
}

// errNoToken stands for every failure, because the library's own errors quote the response.
var errNoToken = errors.New("the carrier gave no access token")

// Token returns a token for a purchase. After an error, nothing has been sent.
func (t *Tokens) Token(ctx context.Context) (string, error) { return t.token(ctx, purchaseAPI) }

// Cached reports whether [Tokens.Token] has a valid token that the carrier has not refused. It does not block.
func (t *Tokens) Cached() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current.Valid() && !t.refusedLocked(purchaseAPI)
}

// refusedLocked reports whether api has refused the current token.
func (t *Tokens) refusedLocked(api string) bool {
	r := t.refusals[api]
	return r != nil && r.token == t.current.AccessToken
}

func (t *Tokens) token(ctx context.Context, api string) (string, error) {
	t.mu.Lock()
	token, err := t.cachedLocked(api)
	if token != "" || err != nil {
		t.mu.Unlock()
		return token, err
	}
	fetch := t.fetchLocked(ctx)
	t.mu.Unlock()
	return fetch.wait(ctx)
}

// cachedLocked returns the token or the error to use instead of a fetch. With neither, a fetch is due.
func (t *Tokens) cachedLocked(api string) (string, error) {
	r, valid := t.refusals[api], t.current.Valid()
	if valid && !t.refusedLocked(api) {
		return t.current.AccessToken, nil
	}
	t.client.rereadSecret()
	if t.fetch != nil || t.client.Secret() != t.secret {
		return "", nil
	}
	now := t.Now()
	if err := t.failures.Err(now); err != nil || !valid {
		return "", err
	}
	if r.renewals.Waiting(now) {
		return t.current.AccessToken, nil
	}
	if r.renewed {
		r.renewals.Fail(now, nil, 0)
	}
	r.renewed = true
	return "", nil
}

// fetchLocked starts a fetch unless one is in flight.
func (t *Tokens) fetchLocked(ctx context.Context) *tokenFetch {
	if t.fetch == nil {
		t.fetch, t.secret = &tokenFetch{done: make(chan struct{})}, t.client.Secret()
		go t.refresh(context.WithoutCancel(ctx), t.fetch, t.secret)
	}
	return t.fetch
}

func (f *tokenFetch) wait(ctx context.Context) (string, error) {
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case <-f.done:
		return f.token, f.err
	}
}

// refresh keeps the current token if it gets no other.
func (t *Tokens) refresh(ctx context.Context, f *tokenFetch, secret string) {
	defer close(f.done)
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	config := t.config
	config.ClientSecret = secret
	var p progress
	token, err := config.Token(context.WithValue(p.trace(ctx), oauth2.HTTPClient, t.client.http))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.fetch = nil
	if err != nil || !token.Valid() {
		answer := tokenAnswer(err, secret)
		f.err = tokenError(answer, p.explain(ctx, err, "check that its token endpoint can be reached").text)
		t.failures.Fail(t.Now(), f.err, answer.RetryAfter())
		return
	}
	t.current, t.failures, f.token = token, Backoff{}, token.AccessToken
	for _, r := range t.refusals {
		r.token = "" // A carrier may issue the same token again.
	}
}

// tokenAnswer returns the response to a refused fetch without the secret, or the zero Answer.
func tokenAnswer(err error, secret string) Answer {
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return Answer{}
	}
	a := Answer{Status: refused.Response.StatusCode, Header: refused.Response.Header, Body: refused.Body, Whole: true}
	return a.without(refused.Response.Request, secret, url.QueryEscape(secret))
}

// tokenError tells a refusal of the account from an outage of the token endpoint. cause applies if there was no refusal.
func tokenError(answer Answer, cause string) error {
	switch answer.Status {
	case 0:
		return fmt.Errorf("%w: %w", errNoToken, transportError{text: cause})
	case http.StatusBadRequest: // RFC 6749, section 5.2: invalid_client
		return fmt.Errorf("%w: %w", errNoToken, answer.Explain(carrier.BadCredentials, checkCredentials))
	default:
		return fmt.Errorf("%w: %w", errNoToken, answer.ProbeError())
	}
}

// Observe records the response to a call that used [Tokens.Token]. After a 401 the next call gets a new
// token, and [Answer.StaleToken] is set.
func (t *Tokens) Observe(token string, a Answer) Answer { return t.observe(purchaseAPI, token, a) }

func (t *Tokens) observe(api, token string, a Answer) Answer {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case a.Status == http.StatusUnauthorized:
		if t.refusals[api] == nil {
			t.refusals[api] = &refusal{first: token}
		}
		r := t.refusals[api]
		a.StaleToken, a.denied = t.worked == token, r.first != token
		if t.current != nil && t.current.AccessToken == token {
			r.token = token
		}
	case a.Status >= http.StatusOK && a.Status < http.StatusInternalServerError && a.Fault() == "":
		t.worked = token
		delete(t.refusals, api)
		for _, r := range t.refusals {
			if api == purchaseAPI && r.token == token {
				r.token, r.first = "", ""
			}
		}
	}
	return a
}

// Do makes a repeatable call with a bearer token. The body is sent as JSON unless it is nil. The first
// two segments name the API. If it refuses the token, purchases go on using that token.
func (t *Tokens) Do(ctx context.Context, method string, body any, segments ...string) (Answer, error) {
	return t.Send(ctx, method, segments, func(req *http.Request) (Answer, error) { return t.client.DoJSON(req, body) })
}

// Send is [Tokens.Do] for a request that the caller completes and sends. Without a token, send is not called.
func (t *Tokens) Send(ctx context.Context, method string, segments []string, send func(*http.Request) (Answer, error)) (Answer, error) {
	api := path.Join(segments[:min(len(segments), 2)]...)
	token, err := t.token(ctx, api)
	if err != nil {
		return Answer{}, err
	}
	req := t.client.Request(ctx, method, segments...)
	req.Header.Set("Authorization", "Bearer "+token)
	answer, err := send(req)
	return t.observe(api, token, answer), err
}

// Probe fetches a new token, which proves the credentials. It does not back off.
func (t *Tokens) Probe(ctx context.Context) error {
	t.client.rereadSecret()
	t.mu.Lock()
	fetch := t.fetchLocked(ctx)
	t.mu.Unlock()
	_, err := fetch.wait(ctx)
	return err
}
