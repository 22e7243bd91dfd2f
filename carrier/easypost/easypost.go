// Package easypost is the adapter of EasyPost's API, version 2: an aggregator in front of USPS, UPS,
// FedEx and others. It is of class lookup: no idempotency key is documented, a shipment can be read
// by the id that EasyPost gave it, and by our reference, which is not unique there.
//
// A label is bought in two steps. POST /shipments makes a shipment with its rates and costs nothing;
// POST /shipments/{id}/buy buys one rate of it. A shipment is sold if, and only if, its postage_label
// is not null, so the stored id answers what became of a purchase whose answer was lost.
//
// What is known comes from docs.easypost.com (shipments, errors, pagination, shipping refund), from
// the vendor's Go client and the traffic recorded beside it, and for codes of errors from clients of
// third parties; the tables say which. It never sleeps, retries, or repeats what an answer said
// except through [carrier.Sanitise].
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

// Config is all that makes one account at EasyPost, with one of the carriers behind it.
type Config struct {
	// Name is the carrier's name as callers write it.
	Name string `yaml:"-"`

	// BaseURL is the address under which /shipments lies: https://api.easypost.com/v2.
	BaseURL string `yaml:"-"`

	// Account is charged; Currency (ISO 4217) is what it is charged in.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities say what this account honours. A Key is refused: EasyPost has none.
	Capabilities carrier.Capabilities `yaml:"-"`

	// Secret is the API key. Test and production differ by it alone.
	Secret string `yaml:"-"`

	// Carrier is whose rates are bought, as EasyPost spells it, e.g. "USPS": services are named by
	// each carrier for itself. CarrierAccount ("ca_…") chooses one of several accounts with that
	// carrier; empty takes the cheapest.
	Carrier        string `yaml:"carrier"`
	CarrierAccount string `yaml:"carrier_account"`

	// Services are the services that may be ordered, as EasyPost spells them; none stands for all.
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
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile,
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

// Close drops idle connections. Calls under way are not disturbed.
func (a *Adapter) Close() { a.client.Close() }
