// Package ups is the adapter of the UPS Shipping and Rating APIs, version 2409, and the reader of UPS
// invoices. It follows UPS's OpenAPI files and responses recorded by friendly_shipping.
//
// UPS honours no idempotency key, so an account is blind by default. A lost purchase is searched for by
// its reference, which can prove only that a label exists. An account may be configured as lookup after
// measuring the lag of Label Recovery, which UPS does not document.
package ups

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"

	"golang.org/x/oauth2"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Config describes one UPS account.
type Config struct {
	// Name is the carrier's name in requests.
	Name string `yaml:"-"`

	// BaseURL is https://onlinetools.ups.com, or https://wwwcie.ups.com for tests.
	BaseURL string `yaml:"-"`

	// Account is the six-character shipper number, and Currency (ISO 4217) what it is billed in.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities must not have a Key.
	Capabilities carrier.Capabilities `yaml:"-"`

	// ClientID and ClientSecret are the application's OAuth credentials.
	ClientID     string `yaml:"client_id"`
	ClientSecret string `yaml:"-"`

	// ExtraServices are service codes to offer beyond those that the adapter lists.
	ExtraServices carrier.ServiceList `yaml:"-"`

	// Search says whether lost purchases are searched for by reference. The default is true.
	Search *bool `yaml:"search"`

	// SecretFile, if set, is read again whenever a token is fetched.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`

	// Sandbox declares that BaseURL is a test environment. It is ignored if the host or the key shows otherwise.
	Sandbox bool `yaml:"-"`
}

// Adapter is a [carrier.Carrier] for UPS.
type Adapter struct {
	cfg    Config
	client *carrierhttp.Client
	tokens *carrierhttp.Tokens
}

var (
	_ carrier.Documents      = (*Adapter)(nil)
	_ carrier.Searcher       = (*Adapter)(nil)
	_ carrier.MultiPiece     = (*Adapter)(nil)
	_ carrier.PieceFetcher   = (*Adapter)(nil)
	_ carrier.HistoryTracker = (*Adapter)(nil)
)

const apiVersion = "v2409"

var (
	accountPattern  = regexp.MustCompile(`^[A-Z0-9]{6}$`)
	servicePattern  = regexp.MustCompile(`^[A-Z0-9]{2}$`)
	trackingPattern = regexp.MustCompile(`^[A-Z0-9]{18}$`)
)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.ClientSecret, SecretFile: cfg.SecretFile,
	})
	switch err = errors.Join(err, carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency)); {
	case err != nil:
		return nil, err
	case !accountPattern.MatchString(cfg.Account):
		return nil, errors.New("account: must be a UPS shipper number of six capital letters and digits")
	case cfg.Capabilities.Key != nil:
		return nil, errors.New("class: UPS honours no idempotency key, so it must be blind or lookup")
	case cfg.ClientID == "":
		return nil, errors.New("options: client_id is required")
	case cfg.ClientSecret == "":
		return nil, errors.New("a secret is required: add secret_env or secret_file")
	}
	for _, code := range cfg.ExtraServices.Codes() {
		if !servicePattern.MatchString(code) {
			return nil, fmt.Errorf("extra_services: %q is not a UPS service code of two digits or capital letters", code)
		}
	}
	cfg.Capabilities.Void, cfg.Capabilities.Search = true, nil
	if cfg.Search == nil || *cfg.Search {
		cfg.Capabilities.Search = &carrier.Search{Reprints: true}
	}
	tokens := carrierhttp.NewTokens(client, "security/v1/oauth/token", cfg.ClientID, oauth2.AuthStyleInHeader)
	return &Adapter{cfg: cfg, client: client, tokens: tokens}, nil
}

// Name implements [carrier.Carrier].
func (a *Adapter) Name() string { return a.cfg.Name }

// Account implements [carrier.Carrier].
func (a *Adapter) Account() string { return a.cfg.Account }

// Capabilities implements [carrier.Carrier].
func (a *Adapter) Capabilities() carrier.Capabilities { return a.cfg.Capabilities }

// Sandbox implements [carrier.Sandboxer].
func (a *Adapter) Sandbox() bool { return a.client.Sandbox("ups", a.cfg.Sandbox) }

// Probe implements [carrier.Prober].
func (a *Adapter) Probe(ctx context.Context) error { return a.tokens.Probe(ctx) }

// Close drops idle connections.
func (a *Adapter) Close() { a.client.Close() }
