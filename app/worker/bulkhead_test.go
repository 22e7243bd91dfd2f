package worker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

// TestAHangingCarrierHoldsUpNoOther: every call to one carrier hangs, as many as may be under way at
// once, and as many again wait. The other carrier's labels are bought all the same.
func TestAHangingCarrierHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	const atOnce = 2
	hanging := make(chan struct{}, 10*atOnce)
	dead, deadURL := testsim.Start(t, simulator.Config{
		Faults: simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.HangBeforeCharge}}},
		Now:    time.Now,
		OnHang: func() { hanging <- struct{}{} },
	})
	alive, aliveURL := testsim.Start(t, simulator.Config{Now: time.Now})
	url := testdb.URL(t)
	env := map[string]string{
		"DATABASE_URL": url, "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_MAX_WORKERS": "2",
		"WAYBILL_CARRIERS": testsim.CarriersFile(t, map[string]string{"sim": aliveURL, "dead": deadURL}, ""),
	}
	db := testdb.Pool(t, url)
	box := openOutbox(t, db)
	for n := range int64(2 * atOnce) {
		acceptOrder(t, box, n+1, "dead")
	}
	log, stop := start(t, env)
	for range atOnce {
		<-hanging
	}
	const orders = 3 * atOnce
	for n := range int64(orders) {
		acceptOrder(t, box, 100+n, "sim")
	}
	require.Eventually(t, func() bool { return len(alive.Entries()) == orders },
		30*time.Second, 5*time.Millisecond, "log: %s", log)
	dead.Drain() // lets the calls under way end
	stop()
	require.Empty(t, dead.Entries())
}
