// Package sim is the adapter of kind sim. It speaks Waybill's own carrier protocol to the simulator, whose services and
// limits it knows without asking.
package sim

import (
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/protocol"
)

// Config is all that makes one account at the reference carrier.
type Config struct {
	// Name is the carrier's name as callers write it.
	Name string `yaml:"-"`

	// BaseURL is the address under which /labels lies: http or https, without credentials.
	BaseURL string `yaml:"-"`

	// Account is charged; Currency (ISO 4217) is what it is charged in.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities say what this account honours. Without Key, no idempotency header is sent.
	Capabilities carrier.Capabilities `yaml:"-"`

	// TestLabels marks the account's labels as test labels.
	TestLabels bool `yaml:"-"`

	// Secret is sent as a bearer token; empty for none.
	Secret string `yaml:"-"`

	// SecretFile, if set, is read again when the carrier refuses the secret.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`
}

// Adapter is a [carrier.Carrier] that speaks the reference protocol.
type Adapter struct{ *client }

// client keeps the embedded field unexported.
type client = protocol.Client

var _ interface {
	carrier.MultiPiece
	carrier.PieceFetcher
	carrier.Manifester
	carrier.HistoryTracker
} = (*Adapter)(nil)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	c, err := protocol.NewClient(protocol.Config{
		Name: cfg.Name, BaseURL: cfg.BaseURL, Account: cfg.Account, Currency: cfg.Currency, Capabilities: cfg.Capabilities,
		Secret: cfg.Secret, SecretFile: cfg.SecretFile, Network: cfg.Network, TestLabels: cfg.TestLabels,
	}, protocol.Simulator(), offered)
	if err != nil {
		return nil, err
	}
	return &Adapter{c}, nil
}
