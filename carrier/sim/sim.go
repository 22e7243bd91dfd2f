// Package sim is the adapter of the reference carrier protocol: three routes that buy a label,
// find labels by reference, and void one. It is what a real carrier's adapter looks like.
//
// It holds the wire format, the classification of every answer, and the carrier's own limits. It
// promises that [carrier.Bought] means a complete and valid answer, that [carrier.NotBought] means
// proof, and that one call of Buy puts at most one order on the wire. It never sleeps, retries,
// follows a redirect, or repeats what an answer said except through [carrier.Sanitise].
package sim

import (
	"cmp"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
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

	// Secret is sent as a bearer token; empty for none.
	Secret string `yaml:"-"`

	// SecretFile, if set, is read again when the carrier refuses the secret.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`
}

// Adapter is a [carrier.Carrier] that speaks the reference protocol.
type Adapter struct {
	cfg    Config
	client *carrierhttp.Client
}

var _ interface {
	carrier.MultiPiece
	carrier.PieceFetcher
	carrier.Manifester
	carrier.HistoryTracker
} = (*Adapter)(nil)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile,
		Authorize: carrierhttp.Bearer,
	})
	if err := cmp.Or(err, carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency)); err != nil {
		return nil, err
	}
	return &Adapter{cfg: cfg, client: client}, nil
}

// Name implements [carrier.Carrier].
func (a *Adapter) Name() string { return a.cfg.Name }

// Account implements [carrier.Carrier].
func (a *Adapter) Account() string { return a.cfg.Account }

// Capabilities implements [carrier.Carrier].
func (a *Adapter) Capabilities() carrier.Capabilities { return a.cfg.Capabilities }

// Close drops idle connections. Calls under way are not disturbed.
func (a *Adapter) Close() { a.client.Close() }
