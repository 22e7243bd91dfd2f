package catalog

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/testsim"
)

func TestTheSimulatorSellsTestLabelsOnlyBesideProduction(t *testing.T) {
	t.Parallel()
	_, url := testsim.Start(t, simulator.Config{Now: time.Now})
	from := carrier.Address{Name: "Dispatch", Street1: "1 Dock Road", City: "Reno", State: "NV", PostalCode: "89501", Country: "US"}
	shipment := carrier.Shipment{Service: "ground", WeightG: 900, Format: carrier.ZPL, ShipFrom: from, ShipTo: from}
	for other, want := range map[string]bool{
		"kind: easypost, secret_env: EZAK1":                                              true,
		"kind: http, account: A, secret_env: KEY, base_url: 'https://connector.example'": true,
		"kind: http, account: A, base_url: 'http://127.0.0.1:1'":                         true,
		"kind: easypost, secret_env: EZTK1":                                              false,
		"kind: easypost, secret_env: KEY, base_url: 'http://127.0.0.1:1/v2'":             false,
		"kind: sim, name: second, base_url: 'http://carriersim:8090'":                    false,
	} {
		c, err := parse([]byte("{default_carrier: sim, carriers: [{kind: sim, class: keyed, lookup_processing: 1s, base_url: '"+url+"'}, {"+other+"}]}"),
			source{getenv: func(name string) string { return name }})
		require.NoError(t, err)
		require.Equal(t, []bool{want, want}, []bool{c.IsTestAmongReal("sim"), c.SellsTestLabels("sim")}, other)

		account, _ := c.Carrier("sim")
		reference := rand.Text()
		sold := account.Buy(t.Context(), carrier.Purchase{CarrierKey: reference, Reference: reference, Shipment: shipment})
		require.Equal(t, carrier.Bought, sold.Outcome, sold.Message)
		found, err := account.Find(t.Context(), carrier.Query{Reference: reference})
		require.NoError(t, err)
		require.Equal(t, []bool{want, want}, []bool{sold.Label.Test, found[0].Test}, other)
	}
}
