// Package shipengine is the adapter of ShipEngine's API, version 1, which is now sold as the ShipStation
// API: an aggregator in front of USPS, UPS, FedEx and others. It is of class lookup: no idempotency key
// is documented, labels are found by the shipment they were bought for, and a shipment bears our
// reference as its external_shipment_id, which ShipEngine enforces to be unique.
//
// A label is bought in two steps. POST /v1/shipments makes a shipment and costs nothing; POST
// /v1/labels/shipment/{id} buys a label for it. Whether it would sell a second label for one shipment
// is not documented, so it is taken to.
//
// What is known comes from the vendor's OpenAPI description and from docs.shipstation.com (create a
// shipment, create from shipment, list labels, void, errors, error codes, rate limits); the tables say
// how certain each row is. It never sleeps, retries, or repeats what an answer said except through
// [carrier.Sanitise].
package shipengine

import (
	"cmp"
	"errors"
	"net/http"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Config is all that makes one account at ShipEngine, with one of the carriers behind it.
type Config struct {
	// Name is the carrier's name as callers write it.
	Name string `yaml:"-"`

	// BaseURL is the address under which /labels lies: https://api.shipengine.com/v1.
	BaseURL string `yaml:"-"`

	// Account is charged; Currency (ISO 4217) is what it is charged in.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities say what this account honours. A Key is refused: ShipEngine has none.
	Capabilities carrier.Capabilities `yaml:"-"`

	// Secret is the API key. One that begins with TEST_ buys nothing real.
	Secret string `yaml:"-"`

	// CarrierID ("se-…") is the account with a carrier, as ShipEngine names it.
	CarrierID string `yaml:"carrier_id"`

	// Services are the service codes that may be ordered, e.g. usps_ground_advantage; none stands for all.
	Services []string `yaml:"services"`

	// DocumentHosts are the hosts that labels may be fetched from, beside BaseURL's own.
	DocumentHosts []string `yaml:"document_hosts"`

	// SecretFile, if set, is read again when the carrier refuses the secret.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`

	// Sandbox declares that BaseURL is a test environment. It is ignored if the host or the key shows otherwise.
	Sandbox bool `yaml:"-"`
}

// Adapter is a [carrier.Carrier] that speaks ShipEngine's API.
type Adapter struct {
	cfg    Config
	client *carrierhttp.Client
}

var (
	_ carrier.Preparer       = (*Adapter)(nil)
	_ carrier.LinkFetcher    = (*Adapter)(nil)
	_ carrier.Prober         = (*Adapter)(nil)
	_ carrier.MultiPiece     = (*Adapter)(nil)
	_ carrier.PieceFetcher   = (*Adapter)(nil)
	_ carrier.Manifester     = (*Adapter)(nil)
	_ carrier.HistoryTracker = (*Adapter)(nil)
)

// idPattern is how ShipEngine names everything: "se-28529731", and "se-test-2128732" in the sandbox.
var idPattern = regexp.MustCompile(`^se(-[A-Za-z0-9]{1,40}){1,5}$`)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile,
		Authorize: func(req *http.Request, key string) { req.Header.Set("API-Key", key) },
	})
	err = cmp.Or(err, carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency),
		carrierhttp.CheckAggregator("ShipEngine", cfg.Secret, cfg.Capabilities))
	switch {
	case err != nil:
		return nil, err
	case !idPattern.MatchString(cfg.CarrierID):
		return nil, errors.New("options: carrier_id is needed, and begins with se-")
	}
	err = errors.Join(carrierhttp.CheckServices(cfg.Services, servicePattern, "usps_ground_advantage"), carrierhttp.CheckHosts(cfg.DocumentHosts))
	if err != nil {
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

// Sandbox implements [carrier.Sandboxer].
func (a *Adapter) Sandbox() bool { return a.client.Sandbox("shipengine", a.cfg.Sandbox) }

// Close drops idle connections. Calls under way are not disturbed.
func (a *Adapter) Close() { a.client.Close() }
