package carrierhttp

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"waybill/carrier"
)

// Tokens are the access tokens of one account, fetched with its client credentials (RFC 6749, section
// 4.4), kept until they expire, and fetched by one request however many wait for one. They and the
// credentials are in no error.
type Tokens struct {
	config clientcredentials.Config
	client *Client

	mu      sync.Mutex
	current *oauth2.Token
	fetch   chan struct{} // closed when the current fetch ends; nil if there is none
	err     error
	worked  string // the latest token that the carrier accepted
}

// NewTokens makes the tokens of a client at the carrier's token endpoint, whose path is below the
// client's base URL. The client secret is [Config.Secret].
func NewTokens(c *Client, path, clientID string, style oauth2.AuthStyle) *Tokens {
	return &Tokens{client: c, config: clientcredentials.Config{
		ClientID:  clientID,
		TokenURL:  c.base.JoinPath(path).String(),
		AuthStyle: style,
	}}
}

// errNoToken stands for every failure: the library's own errors quote the answer.
var errNoToken = errors.New("the carrier gave no access token: check client_id, the secret and that its token endpoint can be reached")

// Token returns a token that is valid for some time yet. Without one there is nothing to send, so
// whatever needed it has not begun.
func (t *Tokens) Token(ctx context.Context) (string, error) {
	for {
		t.mu.Lock()
		if t.current.Valid() {
			defer t.mu.Unlock()
			return t.current.AccessToken, nil
		}
		if t.fetch == nil {
			t.fetch = make(chan struct{})
			go t.refresh(context.WithoutCancel(ctx), t.fetch)
		}
		fetch := t.fetch
		t.mu.Unlock()
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case <-fetch:
		}
		t.mu.Lock()
		err := t.err
		t.mu.Unlock()
		if err != nil {
			return "", err
		}
	}
}

// Forget drops a token that the carrier has refused, so that the next call fetches another; it may
// have been replaced already.
func (t *Tokens) Forget(token string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil && t.current.AccessToken == token {
		t.current = nil
	}
}

func (t *Tokens) refresh(ctx context.Context, done chan struct{}) {
	defer close(done)
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	t.client.rereadSecret()
	config := t.config
	config.ClientSecret = t.client.Secret()
	token, err := config.Token(context.WithValue(ctx, oauth2.HTTPClient, t.client.http))
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current, t.fetch, t.err = token, nil, nil
	if err != nil || !token.Valid() {
		t.current, t.err = nil, tokenError(err)
	}
}

// tokenError tells a refusal of the account from an outage of the token endpoint.
func tokenError(err error) error {
	if fault := networkFault(err); fault != "" {
		return fmt.Errorf("%w: %s", errNoToken, fault)
	}
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return errNoToken
	}
	answer := Answer{Status: refused.Response.StatusCode, Header: refused.Response.Header}
	if answer.Status == http.StatusBadRequest { // RFC 6749, section 5.2: invalid_client
		return fmt.Errorf("%w: %w", errNoToken, &carrier.AccountError{Fault: carrier.BadCredentials})
	}
	return fmt.Errorf("%w: %w", errNoToken, answer.Err())
}

// Observe records how the carrier responded to a token. After a 401 it drops the token and sets
// [Answer.StaleToken].
func (t *Tokens) Observe(token string, a Answer) Answer {
	if a.Status == http.StatusUnauthorized {
		t.Forget(token)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch a.Status {
	case http.StatusUnauthorized:
		a.StaleToken = t.worked == token
	case http.StatusOK, http.StatusCreated:
		t.worked = token
	}
	return a
}

// Do makes a repeatable call with a bearer token. The body is sent as JSON unless it is nil.
func (t *Tokens) Do(ctx context.Context, method string, body any, segments ...string) (Answer, error) {
	token, err := t.Token(ctx)
	if err != nil {
		return Answer{}, err
	}
	req := t.client.Request(ctx, method, segments...)
	req.Header.Set("Authorization", "Bearer "+token)
	answer, err := t.client.DoJSON(req, body)
	return t.Observe(token, answer), err
}

// Probe fetches a new token, which proves the credentials.
func (t *Tokens) Probe(ctx context.Context) error {
	t.mu.Lock()
	t.current = nil
	t.mu.Unlock()
	_, err := t.Token(ctx)
	return err
}
