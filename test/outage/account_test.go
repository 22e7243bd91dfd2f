package outage

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/carrier/usps"
	"waybill/outbox/purchase"
	"waybill/simulator"
	"waybill/test/testfile"
)

// account is an entry of carriers.yaml that leaves its timings to its kind's defaults, where it can.
type account struct {
	name, kind string
	mode       simulator.Mode

	// base is the path of the simulator's dialect, and purchases a pattern for the path below it that sells.
	base, purchases string
	fields          string
}

var (
	atEasyPost   = account{"easypost", "easypost", simulator.Lookup, "/easypost/v2", "/shipments/*/buy", "account: E"}
	atShipEngine = account{"shipengine", "shipengine", simulator.Lookup, "/shipengine/v1", "/labels/shipment/*", "account: S, options: {carrier_id: se-1}"}
	atEasyship   = account{
		"easyship", "easyship", simulator.Keyed, "/easyship/2023-01", "/shipments",
		"account: E, options: {services: {ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c, express: 01563646-58c1-4607-8fe0-cae3e33c0001}}",
	}
	atUSPS = account{
		"usps", "usps", simulator.Keyed, "/usps", "/labels/v3/label",
		"account: 1, options: {client_id: id, crid: 12345678, mid: 123456, manifest_mid: 123456}",
	}
	atUPS   = account{"ups", "ups", simulator.Blind, "/ups", "/api/shipments/*/ship", "account: A12345, options: {client_id: id}"}
	atFedEx = account{"fedex", "fedex", simulator.Blind, "/fedex", "/ship/v1/shipments", "account: 123456789, options: {client_id: id}"}
	atSim   = account{"sim", "sim", simulator.Keyed, "", "/labels", "class: keyed, lookup_lag: 1s, lookup_processing: 30s"}

	keyedConnector  = account{"http-keyed", "http", simulator.Keyed, "", "/labels", "account: C, class: keyed, key_window: 24h, key_margin: 1h"}
	lookupConnector = account{"http-lookup", "http", simulator.Lookup, "", "/labels", "account: C, class: lookup, lookup_processing: 130s"}
	blindConnector  = account{"http-blind", "http", simulator.Blind, "", "/labels", "account: C"}

	// spare is the healthy alternative.
	spare = account{name: "spare", kind: "sim", fields: "class: keyed"}
)

// load builds the account as a worker does, and returns its lease.
func (a account) load(t *testing.T, url string, now func() time.Time) (purchase.Account, time.Duration) {
	t.Helper()
	text := fmt.Sprintf("carriers: [{name: %s, kind: %s, base_url: %q, secret_env: SECRET, %s}]", a.name, a.kind, url+a.base, a.fields)
	loaded, err := catalog.Load(testfile.Temp(t, "carriers.yaml", text), func(string) string { return "secret" })
	require.NoError(t, err)
	adapter, _ := loaded.Carrier(a.name)
	if a == atUSPS { // Its lookups depend on the time, and the catalog gives it the real clock.
		adapter, err = usps.New(usps.Config{
			Name: a.name, BaseURL: url + a.base, Account: "1", Currency: "USD", Now: now,
			Capabilities: carrier.Capabilities{Lookup: adapter.Capabilities().Lookup},
			ClientID:     "id", ClientSecret: "secret", CRID: "12345678", MID: "123456", ManifestMID: "123456",
		})
		require.NoError(t, err)
	}
	// Fetch the OAuth token before any outage, because a failed fetch backs off by the real clock.
	require.NoError(t, adapter.(carrier.Prober).Probe(t.Context()))
	settings := loaded.Settings(a.name)
	return purchase.Account{Carrier: adapter, Timeout: cmp.Or(settings.Timeout, 20*time.Second)}, cmp.Or(settings.Lease, 30*time.Second)
}
