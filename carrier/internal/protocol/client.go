// Package protocol is the client of Waybill's own carrier protocol, which proto/connector/v1/openapi.yaml specifies.
//
// [Client] sends the requests and classifies the responses. [Connector] adds the declaration, and is the adapter of
// kind http. Package sim builds the adapter of kind sim from a Client with fixed limits.
//
// A Connector requests the declaration before every purchase and lookup, so that none relies on an outdated promise. A
// proxy's 502 or a 401 then also stops a purchase before it can be in doubt. A mismatch counts as bad credentials, because
// it needs the same handling. The last valid declaration is stored, so that an API that restarts during the connector's
// outage still accepts its orders.
//
// Design decisions:
//
//   - A connector's class comes from carriers.yaml, not from its declaration. A deployment of the connector can then never permit a
//     repeat that an operator has not approved. If the declaration promises less than the file relies on, the account is held, because a
//     repeat or a lookup would no longer be safe.
//   - An HTTP status never proves that a connector sold nothing. A connector can easily pass on the carrier's 429 from a step after the
//     sale, so only the field outcome counts.
//   - The protocol has no two-step purchase and no search. A connector can do both steps in one request, and a search would give every
//     author a way to confuse a miss with proof.
package protocol

import (
	"cmp"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
)

// Config describes one account. The catalog sets its fields by name.
type Config struct {
	Name     string `yaml:"-"`
	BaseURL  string `yaml:"-"`
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	Capabilities carrier.Capabilities `yaml:"-"`

	// Sandbox makes a [Connector] buy only while it declares that it is a sandbox.
	Sandbox bool `yaml:"-"`

	// TestLabels makes a [Client] mark its labels as test labels. A [Connector] follows its declaration instead.
	TestLabels bool `yaml:"-"`

	// Secret is sent as a bearer token. SecretFile, if set, is read again when the secret is refused.
	Secret     string `yaml:"-"`
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the proxy and TLS settings.
	Network *http.Transport `yaml:"-"`
}

// Client is a [carrier.Carrier] that assumes that the server has every route of the protocol.
type Client struct {
	cfg     Config
	dialect Dialect
	limits  func(carrier.Shipment) carrier.Limits
	client  *carrierhttp.Client
}

// NewClient validates cfg and returns a client. It opens no connection.
func NewClient(cfg Config, dialect Dialect, limits func(carrier.Shipment) carrier.Limits) (*Client, error) {
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile,
		Authorize: carrierhttp.Bearer,
	})
	if err := cmp.Or(err, carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency)); err != nil {
		return nil, err
	}
	return &Client{cfg: cfg, dialect: dialect, limits: limits, client: client}, nil
}

// Name implements [carrier.Carrier].
func (a *Client) Name() string { return a.cfg.Name }

// Account implements [carrier.Carrier].
func (a *Client) Account() string { return a.cfg.Account }

// Capabilities implements [carrier.Carrier].
func (a *Client) Capabilities() carrier.Capabilities { return a.cfg.Capabilities }

// Limits implements [carrier.Describer].
func (a *Client) Limits(s carrier.Shipment) carrier.Limits {
	l := a.limits(s)
	l.Currency = a.cfg.Currency
	return l
}

// Check implements [carrier.Carrier].
func (a *Client) Check(s carrier.Shipment) []carrier.FieldError { return limits.Check(a.Limits(s), s) }

// Close drops idle connections. Calls in flight are not disturbed.
func (a *Client) Close() { a.client.Close() }

// setKey adds the carrier key to a request, if the dialect sends it for this account.
func (a *Client) setKey(req *http.Request, key string) {
	if a.dialect.alwaysSendsKey || a.cfg.Capabilities.Key != nil {
		req.Header.Set("Idempotency-Key", carrierhttp.HeaderKey(key))
	}
}

// SecretInUse implements [carrier.SecretHolder].
func (a *Client) SecretInUse() string { return a.client.Secret() }
