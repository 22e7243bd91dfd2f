package protocol_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/internal/protocol"
	"waybill/simulator"
	"waybill/test/simbench"
)

const secret = "connector-secret"

// classes returns the capabilities that match each simulator mode.
func classes() map[simulator.Mode]carrier.Capabilities {
	lookup := &carrier.Lookup{Processing: time.Minute}
	return map[simulator.Mode]carrier.Capabilities{
		simulator.Keyed:  {Key: &carrier.Key{}, Lookup: lookup, Void: true},
		simulator.Lookup: {Lookup: lookup, Void: true},
		simulator.Blind:  {Void: true},
	}
}

func newConnector(t *testing.T, cfg protocol.Config) *protocol.Connector {
	t.Helper()
	cfg.Name, cfg.Account, cfg.Currency, cfg.Secret = "own", "SIM-1", "USD", secret
	c, err := protocol.NewConnector(cfg)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

// newBench puts an account of kind http in front of the simulator.
func newBench(t *testing.T, mode simulator.Mode) carriertest.Bench {
	t.Helper()
	cfg := simbench.Config{Mode: mode, Secret: secret, Now: time.Now, Purchase: simbench.PostTo("/labels")}
	b := simbench.New(t, cfg, simbench.Shipment("ground"), func(baseURL string) carrier.Carrier {
		return newConnector(t, protocol.Config{BaseURL: baseURL, Capabilities: classes()[mode]})
	})
	declared, err := b.Carrier.(*protocol.Connector).Refresh(t.Context())
	require.NoError(t, err)
	require.Empty(t, declared.Ignored)
	b.Unreachable.(*protocol.Connector).Adopt(declared)
	b.AlwaysSendsKey, b.ReportsNothingToRefund = true, true
	return b
}

func TestConformance(t *testing.T) {
	t.Parallel()
	for mode := range classes() {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			carriertest.Run(t, func(t *testing.T) carriertest.Bench { t.Helper(); return newBench(t, mode) })
		})
	}
	keyed := func(t *testing.T) carriertest.Bench { t.Helper(); return newBench(t, simulator.Keyed) }
	t.Run("Pieces", func(t *testing.T) { t.Parallel(); carriertest.RunPieces(t, keyed) })
	t.Run("Manifests", func(t *testing.T) { t.Parallel(); carriertest.RunManifests(t, keyed) })
	t.Run("Tracking", func(t *testing.T) { t.Parallel(); carriertest.RunTracking(t, keyed) })
}
