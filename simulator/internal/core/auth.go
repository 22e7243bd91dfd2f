package core

import (
	"crypto/subtle"
	"encoding/json/v2"
	"net/http"
	"strings"
	"time"

	"waybill/simulator/internal/wire"
)

// ValidSecret reports whether secret is the account's. Without a configured secret, any is valid.
func (c *Carrier) ValidSecret(secret string) bool {
	return c.Secret == "" || subtle.ConstantTimeCompare([]byte(secret), []byte(c.Secret)) == 1
}

// IssueToken returns a new token of the given kind. A restart revokes all tokens.
func (c *Carrier) IssueToken(kind string, lifetime time.Duration) string {
	token := wire.NewID(kind + "-")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tokens[token] = c.Now().Add(lifetime)
	return token
}

// ValidToken reports whether token is unexpired and of the given kind. Without a configured secret,
// any is valid.
func (c *Carrier) ValidToken(kind, token string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.Secret == "" || strings.HasPrefix(token, kind+"-") && c.Now().Before(c.tokens[token])
}

// HasBearer returns an access check for bearer tokens of the given kind.
func (c *Carrier) HasBearer(kind string) func(*http.Request) bool {
	return func(r *http.Request) bool { return c.ValidToken(kind, wire.Bearer(r)) }
}

// Grant is an OAuth 2.0 client credentials request.
type Grant struct {
	GrantType    string `json:"grant_type"`
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"`
	Scope        string `json:"scope"`
}

// ReadGrant reads a grant from a form, or from JSON if allowed.
func ReadGrant(w http.ResponseWriter, r *http.Request, allowJSON bool) (Grant, error) {
	r.Body = http.MaxBytesReader(w, r.Body, wire.MaxBody)
	var g Grant
	if allowJSON && wire.IsJSON(r) {
		err := json.UnmarshalRead(r.Body, &g)
		return g, err
	}
	if err := r.ParseForm(); err != nil {
		return g, err
	}
	form := r.PostForm
	return Grant{form.Get("grant_type"), form.Get("client_id"), form.Get("client_secret"), form.Get("scope")}, nil
}

// GrantError returns the RFC 6749 error code for an invalid grant, or "".
func (c *Carrier) GrantError(g Grant) string {
	switch {
	case g.GrantType != "client_credentials":
		return "unsupported_grant_type"
	case g.ClientID == "" || g.ClientSecret == "":
		return "invalid_request"
	case !c.ValidSecret(g.ClientSecret):
		return "invalid_client"
	}
	return ""
}
