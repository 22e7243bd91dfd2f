package carrierhttp

import (
	"os"
	"strings"

	"waybill/carrier"
)

// SetSecret sets the account's secret, before the first call. If file is not empty, the secret is
// read from it again whenever the carrier refuses the credentials, so rotation needs no restart.
func (c *Client) SetSecret(secret, file string) {
	c.secret.Store(&secret)
	c.secretFile = file
}

// Secret returns the current secret.
func (c *Client) Secret() string {
	if secret := c.secret.Load(); secret != nil {
		return *secret
	}
	return ""
}

// Host returns the host name of the base URL.
func (c *Client) Host() string { return c.base.Hostname() }

// observe rereads the secret after a 401 or a 403. EasyPost responds to a deactivated key with 403.
func (c *Client) observe(a Answer) Answer {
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
	content, err := os.ReadFile(c.secretFile)
	if secret := strings.TrimSpace(string(content)); err == nil && secret != "" {
		c.secret.Store(&secret)
	}
}
