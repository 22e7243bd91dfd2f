// Package easypost is the adapter for version 2 of the API of EasyPost, an aggregator for USPS, UPS, FedEx and others. Its
// class is lookup: EasyPost documents no idempotency key, but a shipment can be read by its id or its reference.
//
// A purchase has two steps. POST /shipments creates a shipment with its rates at no cost, and POST /shipments/{id}/buy buys
// one rate. A shipment is sold exactly if it has a postage_label, so its stored id resolves a lost response.
//
// The sources are docs.easypost.com, the vendor's Go client and its recordings, and third-party clients for error codes.
// The adapter never sleeps or retries, and passes EasyPost's text through [carrier.Sanitise].
package easypost

import (
	"cmp"
	"errors"
	"net/http"
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Config describes one EasyPost account, for one of its carriers.
type Config struct {
	// Name is the account's name in orders.
	Name string `yaml:"-"`

	// BaseURL is normally https://api.easypost.com/v2.
	BaseURL string `yaml:"-"`

	// Account identifies the billed account, and Currency (ISO 4217) is its billing currency.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities must not have a Key, because EasyPost has no idempotency keys.
	Capabilities carrier.Capabilities `yaml:"-"`

	// Secret is the API key, which also selects test or production mode.
	Secret string `yaml:"-"`

	// Carrier is EasyPost's name for the carrier, such as "USPS". CarrierAccount ("ca_…") selects one of several accounts
	// with that carrier. If it is empty, the cheapest is used.
	Carrier        string `yaml:"carrier"`
	CarrierAccount string `yaml:"carrier_account"`

	// Services lists the allowed services, as EasyPost spells them. If it is empty, all are allowed.
	Services []string `yaml:"services"`

	// DocumentHosts are the hosts that labels may be fetched from, beside EasyPost's own.
	DocumentHosts []string `yaml:"document_hosts"`

	// SecretFile, if set, is read again when the carrier refuses the secret.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`

	// Sandbox declares that BaseURL is a test environment. It is ignored if the host or the key shows otherwise.
	Sandbox bool `yaml:"-"`
}

// Adapter is a [carrier.Carrier] that speaks EasyPost's API.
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

var (
	carrierPattern        = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
	carrierAccountPattern = regexp.MustCompile(`^(ca_[A-Za-z0-9]{1,64})?$`)
)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile, Kind: "easypost",
		Authorize: func(req *http.Request, key string) { req.SetBasicAuth(key, "") },
	})
	err = cmp.Or(err, carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency),
		carrierhttp.CheckAggregator("EasyPost", cfg.Secret, cfg.Capabilities))
	switch {
	case err != nil:
		return nil, err
	case !carrierPattern.MatchString(cfg.Carrier):
		return nil, errors.New("options: carrier is needed, as EasyPost spells it, e.g. USPS")
	case !carrierAccountPattern.MatchString(cfg.CarrierAccount):
		return nil, errors.New("options: carrier_account must begin with ca_")
	}
	err = errors.Join(carrierhttp.CheckServices(cfg.Services, servicePattern, "GroundAdvantage"), carrierhttp.CheckHosts(cfg.DocumentHosts))
	if err != nil {
		return nil, err
	}
	cfg.DocumentHosts = slices.Concat(cfg.DocumentHosts, fileHosts)
	return &Adapter{cfg: cfg, client: client}, nil
}

// Name implements [carrier.Carrier].
func (a *Adapter) Name() string { return a.cfg.Name }

// Account implements [carrier.Carrier].
func (a *Adapter) Account() string { return a.cfg.Account }

// Capabilities implements [carrier.Carrier].
func (a *Adapter) Capabilities() carrier.Capabilities { return a.cfg.Capabilities }

// Sandbox implements [carrier.Sandboxer].
func (a *Adapter) Sandbox() bool { return a.client.Sandbox("easypost", a.cfg.Sandbox) }

// SecretInUse implements [carrier.SecretHolder].
func (a *Adapter) SecretInUse() string { return a.client.Secret() }

// Close drops idle connections. Calls in flight are not disturbed.
func (a *Adapter) Close() { a.client.Close() }
