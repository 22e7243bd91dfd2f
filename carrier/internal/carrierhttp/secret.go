package carrierhttp

import (
	"bytes"
	"encoding/json/jsontext"
	"net/http"
	"strings"

	"waybill/carrier"
	"waybill/internal/contract/carrierkind"
	"waybill/internal/platform/settingsfile"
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

// observe removes the secret from an error that quotes it, because messages are stored and shown to callers. It rereads
// the secret after a 401 or a 403. EasyPost responds to a deactivated key with 403.
func (c *Client) observe(a Answer) Answer {
	if secret := c.Secret(); a.Status >= http.StatusBadRequest && len(secret) >= minHiddenSecret {
		quoted, _ := jsontext.AppendQuote(nil, secret) // Invalid UTF-8 is replaced, and then matches nothing.
		a.Body = bytes.ReplaceAll(a.Body, quoted[1:len(quoted)-1], []byte("(redacted)"))
	}
	if a.Fault() == carrier.BadCredentials {
		c.rereadSecret()
	}
	return a
}

// rereadSecret keeps the current secret if the file is missing or empty, as it may be during rotation.
func (c *Client) rereadSecret() {
	if c.secretFile == "" {
		return
	}
	content, err := settingsfile.Read(c.secretFile, settingsfile.Credentials)
	if secret := strings.TrimSpace(string(content)); err == nil && secret != "" {
		c.secret.Store(&secret)
	}
}
