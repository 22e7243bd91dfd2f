package easypost_test

import (
	"testing"
	"time"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/easypost"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/simbench"
)

const secret = "EZTK-test"

func TestConformance(t *testing.T) {
	t.Parallel()
	carriertest.Run(t, newBench)
}

func newBench(t *testing.T) carriertest.Bench {
	t.Helper()
	b := simbench.New(t, simbench.Config{Mode: simulator.Lookup, Secret: secret, Now: time.Now}, shipment(), func(baseURL string) carrier.Carrier {
		return newAdapter(t, baseURL)
	})
	b.ReportsNothingToRefund = true
	return b
}

func newAdapter(t *testing.T, baseURL string) *easypost.Adapter {
	t.Helper()
	return adapterinput.Open(t, easypost.New, easypost.Config{
		Name:         "easypost",
		BaseURL:      baseURL + "/easypost/v2",
		Account:      "SIM-1",
		Currency:     "USD",
		Capabilities: carrier.Capabilities{Lookup: &carrier.Lookup{Processing: time.Minute}, Void: true},
		Secret:       secret,
		Carrier:      "USPS",
	})
}

func shipment() carrier.Shipment { return simbench.Shipment("GroundAdvantage") }

func TestAfterPurchase(t *testing.T) {
	t.Parallel()
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, newBench) })
	t.Run("Manifests", func(t *testing.T) { t.Parallel(); carriertest.RunManifests(t, newBench) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, newBench) })
}
