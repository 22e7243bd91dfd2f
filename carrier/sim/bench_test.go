package sim_test

import (
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/sim"
	"waybill/simulator"
	"waybill/test/testsim"
)

// BenchmarkBuy is adapter and carrier together, over HTTP and with every charge on disk.
func BenchmarkBuy(b *testing.B) {
	_, url := testsim.Start(b, simulator.Config{Now: time.Now})
	adapter, err := sim.New(sim.Config{
		Name: "sim", BaseURL: url, Account: "SIM-1", Currency: "USD", Capabilities: classes()[simulator.Keyed],
	})
	require.NoError(b, err)
	b.Cleanup(adapter.Close)
	var n atomic.Int64
	b.SetParallelism(64)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			id := strconv.FormatInt(n.Add(1), 10)
			r := adapter.Buy(b.Context(), carrier.Purchase{CarrierKey: "carrier:c:" + id, Reference: "R" + id, Shipment: shipment()})
			if r.Outcome != carrier.Bought {
				b.Errorf("purchase %s: %s %s", id, r.Outcome, r.Code)
			}
		}
	})
}
