// Package shipengine is the adapter for version 1 of ShipEngine (now ShipStation API), an aggregator for USPS, UPS, FedEx
// and others. Its class is lookup: ShipEngine documents no idempotency key, but lists labels by shipment. A shipment has
// Waybill's reference as its unique external_shipment_id.
//
// A purchase has two steps. POST /v1/shipments creates a shipment at no cost, and POST /v1/labels/shipment/{id} buys its
// label. The adapter assumes that a repeat would sell a second label, because the documentation does not say.
//
// The sources are the vendor's OpenAPI file and docs.shipstation.com. The adapter never sleeps or retries, and passes
// ShipEngine's text through [carrier.Sanitise].
package shipengine

import (
	"cmp"
	"errors"
	"net/http"
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Config describes one ShipEngine account, for one of its carriers.
type Config struct {
	// Name is the account's name in orders.
	Name string `yaml:"-"`

	// BaseURL is normally https://api.shipengine.com/v1.
	BaseURL string `yaml:"-"`

	// Account identifies the billed account, and Currency (ISO 4217) is its billing currency.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities must not have a Key, because ShipEngine has no idempotency keys.
	Capabilities carrier.Capabilities `yaml:"-"`

	// Secret is the API key. A key that begins with TEST_ buys test labels.
	Secret string `yaml:"-"`

	// CarrierID ("se-…") is the account with a carrier, as ShipEngine names it.
	CarrierID string `yaml:"carrier_id"`

	// Services lists the allowed service codes, such as usps_ground_advantage. If it is empty, all are allowed.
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
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile, Kind: "shipengine",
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

// SecretInUse implements [carrier.SecretHolder].
func (a *Adapter) SecretInUse() string { return a.client.Secret() }

// Close drops idle connections. Calls in flight are not disturbed.
func (a *Adapter) Close() { a.client.Close() }
