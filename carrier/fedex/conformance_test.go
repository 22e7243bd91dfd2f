package fedex_test

import (
	"testing"
	"time"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/fedex"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/simbench"
)

func TestConformance(t *testing.T) {
	t.Parallel()
	carriertest.Run(t, newBench)
}

const secret = "fedex-secret"

func newBench(t *testing.T) carriertest.Bench {
	t.Helper()
	return simbench.New(t, simbench.Config{
		Mode: simulator.Lookup, Secret: secret, Now: time.Now,
		Purchase: simbench.PostTo("/fedex/ship/v1/shipments"), // tokens are fetched on the way to it
	}, shipment(), func(baseURL string) carrier.Carrier {
		return newAdapter(t, baseURL)
	})
}

func newAdapter(t *testing.T, baseURL string) *fedex.Adapter {
	t.Helper()
	return adapterinput.Open(t, fedex.New, fedex.Config{
		Name:         "fedex",
		BaseURL:      baseURL + "/fedex",
		Account:      "740561073",
		Currency:     "USD",
		ClientID:     "waybill",
		ClientSecret: secret,

		TrackingClientID: "track",
		TrackingSecret:   secret,
	})
}

func shipment() carrier.Shipment { return simbench.Shipment("FEDEX_GROUND") }

func TestAfterPurchase(t *testing.T) {
	t.Parallel()
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, newBench) })
	t.Run("Manifests", func(t *testing.T) { t.Parallel(); carriertest.RunManifests(t, newBench) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, newBench) })
	t.Run("ExpressPieces", func(t *testing.T) {
		t.Parallel()
		carriertest.RunPieces(t, func(t *testing.T) carriertest.Bench {
			t.Helper()
			b := newBench(t)
			b.Shipment.Service = "FEDEX_2_DAY"
			return b
		})
	})
}
