package carrierhttp

import (
	"bytes"
	"encoding/json/jsontext"
	"net/http"
	"strings"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/internal/settingsfile"
)

// Bearer is a [Config.Authorize] that sends the secret, if there is one, as a bearer token.
func Bearer(req *http.Request, secret string) {
	if secret != "" {
		req.Header.Set("Authorization", "Bearer "+secret)
	}
}

// Secret returns the current secret.
func (c *Client) Secret() string { return *c.secret.Load() }

// Sandbox reports whether the client reaches the test environment of a kind of carrier. declared is the account's setting.
func (c *Client) Sandbox(kind string, declared bool) bool {
	return carrierkind.IsSandbox(kind, c.base.Hostname(), c.Secret(), declared)
}

// minHiddenSecret is the length below which a secret could be an ordinary word of a response.
const minHiddenSecret = 8

// without removes the secrets and the request's tokens from the body, because messages are stored and shown to callers.
func (a Answer) without(req *http.Request, secrets ...string) Answer {
	if req != nil {
		_, token, _ := strings.Cut(req.Header.Get("Authorization"), " ")
		secrets = append(secrets, token, req.Header.Get("X-Payment-Authorization-Token"))
	}
	for _, secret := range secrets {
		if len(secret) >= minHiddenSecret {
			quoted, _ := jsontext.AppendQuote(nil, secret) // Invalid UTF-8 is replaced, and then matches nothing.
			a.Body = bytes.ReplaceAll(a.Body, quoted[1:len(quoted)-1], []byte(redacted))
		}
	}
	return a
}

// observe removes credentials from an error that quotes them. It rereads the secret after a 401 or a 403. EasyPost
// responds to a deactivated key with 403.
func (c *Client) observe(req *http.Request, a Answer) Answer {
	if a.Status >= http.StatusBadRequest {
		a = a.without(req, c.Secret())
	}
	if a.Fault() == carrier.BadCredentials {
		c.rereadSecret()
	}
	return a
}

// rereadSecret keeps the current secret if the file is missing or empty, as it may be during rotation. It also does so if the new key
// would enter or leave the sandbox, because that makes another account, which only a restart may begin to use.
func (c *Client) rereadSecret() {
	if c.secretFile == "" {
		return
	}
	content, err := settingsfile.Read(c.secretFile, settingsfile.Credentials)
	secret := strings.TrimSpace(string(content))
	if err == nil && secret != "" && carrierkind.IsSandbox(c.kind, c.base.Hostname(), secret, false) == c.Sandbox(c.kind, false) {
		c.secret.Store(&secret)
	}
}
