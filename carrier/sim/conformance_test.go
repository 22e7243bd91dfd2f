package sim_test

import (
	"testing"
	"time"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/sim"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/simbench"
)

// classes returns the capabilities that match each simulator mode.
func classes() map[simulator.Mode]carrier.Capabilities {
	return map[simulator.Mode]carrier.Capabilities{
		simulator.Keyed: {
			Key:    &carrier.Key{},
			Lookup: &carrier.Lookup{Processing: time.Minute},
			Void:   true,
		},
		simulator.Lookup: {Lookup: &carrier.Lookup{Processing: time.Minute}, Void: true},
		simulator.Blind:  {},
	}
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for mode, capabilities := range classes() {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			carriertest.Run(t, func(t *testing.T) carriertest.Bench {
				t.Helper()
				return newBench(t, mode, capabilities)
			})
		})
	}
}

func TestAfterPurchase(t *testing.T) {
	t.Parallel()
	setup := func(t *testing.T) carriertest.Bench {
		t.Helper()
		return newBench(t, simulator.Keyed, classes()[simulator.Keyed])
	}
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, setup) })
	t.Run("Manifests", func(t *testing.T) { t.Parallel(); carriertest.RunManifests(t, setup) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, setup) })
}

const secret = "sim-secret"

func newBench(t *testing.T, mode simulator.Mode, capabilities carrier.Capabilities) carriertest.Bench {
	t.Helper()
	b := simbench.New(t, simbench.Config{Mode: mode, Secret: secret, Now: time.Now}, shipment(), func(baseURL string) carrier.Carrier {
		return newAdapter(t, baseURL, capabilities)
	})
	b.ReportsNothingToRefund = true
	b.KeyedVoids = capabilities.Void
	return b
}

func newAdapter(t *testing.T, baseURL string, capabilities carrier.Capabilities) *sim.Adapter {
	t.Helper()
	return adapterinput.Open(t, sim.New, sim.Config{
		Name:         "sim",
		BaseURL:      baseURL,
		Account:      "SIM-1",
		Currency:     "USD",
		Capabilities: capabilities,
		Secret:       secret,
	})
}

func shipment() carrier.Shipment { return simbench.Shipment("ground") }
