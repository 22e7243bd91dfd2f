// Package easyship is the adapter for version 2023-01 of the API of Easyship, an aggregator for many couriers. It buys
// domestic labels only, in one call each. The sources are developers.easyship.com and public clients.
//
// Its class is keyed. The version is pinned because no later one documents Idempotency-Key. Easyship replays a key's first
// response for 24 hours, even a failure. After a failure or after that window, Waybill looks the label up by
// platform_order_number, which holds the reference. Only proof that nothing was sold allows a new key.
//
// The adapter never sleeps or retries, and passes Easyship's text through [carrier.Sanitise].
package easyship

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Config describes one Easyship account.
type Config struct {
	// Name is the account's name in orders.
	Name string `yaml:"-"`

	// BaseURL includes the API version: https://api.easyship.com/2023-01.
	BaseURL string `yaml:"-"`

	// Account is the account's name on Easyship's invoices, and Currency (ISO 4217) its billing currency.
	Account  string `yaml:"-"`
	Currency string `yaml:"-"`

	// Capabilities say what this account honours. A Key must have a window of at most 24 hours, and a
	// margin.
	Capabilities carrier.Capabilities `yaml:"-"`

	// Secret is the access token. The sandbox has its own.
	Secret string `yaml:"-"`

	// Services maps the service names in orders to Easyship's courier ids.
	Services map[string]string `yaml:"services"`

	// Contents is declared for every parcel.
	Contents Contents `yaml:"contents"`

	// DocumentHosts are the hosts that labels may be fetched from, beside BaseURL's own.
	DocumentHosts []string `yaml:"document_hosts"`

	// SecretFile, if set, is read again when the carrier refuses the secret.
	SecretFile string `yaml:"-"`

	// Network, if set, supplies the Proxy and TLSClientConfig of all calls. Its other fields are ignored.
	Network *http.Transport `yaml:"-"`

	// Sandbox declares that BaseURL is a test environment. It is ignored if the host or the key shows otherwise.
	Sandbox bool `yaml:"-"`
}

// Contents describes a parcel's one item, which Easyship requires even for domestic shipments.
type Contents struct {
	Description string // empty for "Goods"
	Category    string // as Easyship lists them; empty for "fashion"
	Value       string // decimal, in the account's currency; empty for "1"
}

// Adapter is a [carrier.Carrier] that speaks Easyship's API.
type Adapter struct {
	cfg      Config
	client   *carrierhttp.Client
	couriers map[string]string // names of services by courier id
}

var (
	_ carrier.Documents = (*Adapter)(nil)
	_ carrier.Prober    = (*Adapter)(nil)
)

const (
	version   = "/2023-01"
	keyWindow = 24 * time.Hour
)

// New validates cfg and returns an adapter. It opens no connection.
func New(cfg Config) (*Adapter, error) {
	cfg.Contents.Description = cmp.Or(cfg.Contents.Description, "Goods")
	cfg.Contents.Category = cmp.Or(cfg.Contents.Category, "fashion")
	cfg.Contents.Value = cmp.Or(cfg.Contents.Value, "1")
	client, err := carrierhttp.New(carrierhttp.Config{
		BaseURL: cfg.BaseURL, Network: cfg.Network, Secret: cfg.Secret, SecretFile: cfg.SecretFile, Kind: "easyship",
		Authorize: carrierhttp.Bearer,
	})
	if err := cmp.Or(err, errors.Join(cfg.check(), cfg.checkKey(), carrierhttp.CheckHosts(cfg.DocumentHosts))); err != nil {
		return nil, err
	}
	cfg.Capabilities.Void = true
	if cfg.Capabilities.Key != nil {
		key := *cfg.Capabilities.Key
		key.ReplaysFailures = true
		cfg.Capabilities.Key = &key
	}
	a := &Adapter{cfg: cfg, client: client, couriers: map[string]string{}}
	for name, courier := range cfg.Services {
		a.couriers[courier] = name
	}
	if len(a.couriers) < len(cfg.Services) {
		return nil, errors.New("services: two names map to one courier, so a response would be ambiguous; remove one")
	}
	return a, nil
}

func (cfg Config) check() error {
	if err := carrierhttp.CheckAccount(cfg.Name, cfg.Account, cfg.Currency); err != nil {
		return err
	}
	value, err := carrier.ParseCents(cfg.Contents.Value, cfg.Currency)
	switch {
	case !strings.HasSuffix(strings.TrimRight(cfg.BaseURL, "/"), version):
		return fmt.Errorf("base URL must end in %s: no other version documents its idempotency key", version)
	case cfg.Secret == "":
		return errors.New("a secret is needed: the access token")
	case len(cfg.Services) == 0:
		return errors.New("services are needed: the courier id of each service, by its name")
	case err != nil || value <= 0:
		return errors.New("contents: value must be a decimal amount above 0")
	}
	for name, courier := range cfg.Services {
		if !idPattern.MatchString(courier) || !servicePattern.MatchString(name) {
			return fmt.Errorf("services: %q must be a name of letters, digits, _ and -, and have a courier id", name)
		}
	}
	return nil
}

// checkKey refuses what the carrier does not promise.
func (cfg Config) checkKey() error {
	key := cfg.Capabilities.Key
	switch {
	case key == nil:
		return nil
	case key.Window == 0 || key.Window > keyWindow:
		return errors.New("key_window must be at most 24h: easyship forgets a key then")
	case key.Margin <= 0:
		return errors.New("key_margin is needed: easyship's clock is not ours")
	}
	return nil
}

// Name implements [carrier.Carrier].
func (a *Adapter) Name() string { return a.cfg.Name }

// Account implements [carrier.Carrier].
func (a *Adapter) Account() string { return a.cfg.Account }

// Capabilities implements [carrier.Carrier].
func (a *Adapter) Capabilities() carrier.Capabilities { return a.cfg.Capabilities }

// Sandbox implements [carrier.Sandboxer].
func (a *Adapter) Sandbox() bool { return a.client.Sandbox("easyship", a.cfg.Sandbox) }

// SecretInUse implements [carrier.SecretHolder].
func (a *Adapter) SecretInUse() string { return a.client.Secret() }

// Close drops idle connections. Calls in flight are not disturbed.
func (a *Adapter) Close() { a.client.Close() }

func (a *Adapter) services() []string { return slices.Sorted(maps.Keys(a.cfg.Services)) }
