package shipengine_test

import (
	"testing"
	"time"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/shipengine"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/simbench"
)

const secret = "TEST_secret"

func TestConformance(t *testing.T) {
	t.Parallel()
	carriertest.Run(t, newBench)
}

func newBench(t *testing.T) carriertest.Bench {
	t.Helper()
	b := simbench.New(t, simbench.Config{Mode: simulator.Lookup, Secret: secret, Now: time.Now}, shipment(), func(baseURL string) carrier.Carrier {
		return newAdapter(t, baseURL)
	})
	b.Unique = true
	return b
}

func newAdapter(t *testing.T, baseURL string) *shipengine.Adapter {
	t.Helper()
	return adapterinput.Open(t, shipengine.New, shipengine.Config{
		Name:         "shipengine",
		BaseURL:      baseURL + "/shipengine/v1",
		Account:      "SIM-1",
		Currency:     "USD",
		Capabilities: carrier.Capabilities{Lookup: &carrier.Lookup{Processing: time.Minute}, Void: true},
		Secret:       secret,
		CarrierID:    "se-123456",
	})
}

func shipment() carrier.Shipment { return simbench.Shipment("usps_ground_advantage") }

func TestAfterPurchase(t *testing.T) {
	t.Parallel()
	throughUPS := func(t *testing.T) carriertest.Bench {
		t.Helper()
		b := newBench(t)
		b.Shipment.Service = "ups_ground"
		return b
	}
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, throughUPS) })
	t.Run("Manifests", func(t *testing.T) { t.Parallel(); carriertest.RunManifests(t, throughUPS) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, throughUPS) })
}
