package worker

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testsim"
	"waybill/webhook"
)

// TestRiverSettings: River's clocks are set, all of them, and none runs out before a lease.
func TestRiverSettings(t *testing.T) {
	t.Parallel()
	for _, lease := range []time.Duration{minLease, 30 * time.Second, time.Hour} {
		w := worker{settings: Settings{MaxWorkers: 7}, logger: zaptest.NewLogger(t), longestLease: lease}
		cfg := w.riverConfig()
		require.GreaterOrEqual(t, cfg.JobTimeout, lease)
		require.GreaterOrEqual(t, cfg.JobStuckThreshold, lease)
		require.Greater(t, cfg.RescueStuckJobsAfter, cfg.JobTimeout, "a job that runs is not rescued")
		require.False(t, cfg.PollOnly, "the driver tells River of jobs, also behind a pooler")
		require.Equal(t, fetchPoll, cfg.FetchPollInterval)
		require.EqualValues(t, -1, cfg.ReindexerTimeout, "a rebuild outlasts a backup")
	}
}

// TestEveryProcessHasANameOfItsOwn: whoever starts again on the same machine is not who died there.
func TestEveryProcessHasANameOfItsOwn(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	box := openOutbox(t, db)
	buyer, err := box.Purchases.NewWorker(nil)
	require.NoError(t, err)
	w := worker{settings: Settings{MaxWorkers: 1}, logger: zaptest.NewLogger(t), longestLease: time.Second, outbox: box, sender: new(webhook.Sender)}
	w.riverPool, w.buyer, w.searcher = db, buyer, box.NewSearcher(nil)
	names := map[string]bool{}
	for range 3 {
		w.registry = prometheus.NewRegistry()
		client, err := w.newRiver()
		require.NoError(t, err)
		names[client.ID()] = true
	}
	require.Len(t, names, 3)
}

// TestTheHeadOfTheQueueStopsNobody: the oldest jobs, more of them than the worker takes at once, fail
// for ever: of a carrier nobody knows, of args nobody can read, of a kind nobody works. What comes
// behind them is bought all the same.
func TestTheHeadOfTheQueueStopsNobody(t *testing.T) {
	t.Parallel()
	sim, simURL := testsim.Start(t, simulator.Config{Faults: simulator.Faults{Mode: simulator.Keyed}, Now: time.Now})
	carriers := testsim.CarriersFile(t, map[string]string{"sim": simURL}, "")
	url := testdb.URL(t)
	settings := map[string]string{
		"DATABASE_URL": url, "WAYBILL_CARRIERS": carriers, "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_MAX_WORKERS": "2",
	}
	db := testdb.Pool(t, url)
	box := openOutbox(t, db)

	const head = 20
	for n := range int64(head) {
		acceptOrder(t, box, n+1, "dove")
	}
	testdb.Exec(t, db, `
		INSERT INTO river_job (state, args, kind, max_attempts, queue)
		SELECT 'available', '{"intent_id": 7}', kind, 100, 'labels'
		FROM generate_series(1, $1) AS n, (VALUES ('buy_label'), ('sell_label')) AS k (kind)`, head)
	behind := acceptOrder(t, box, head+1, "sim")

	log, stop := start(t, settings)
	require.Eventually(t, func() bool {
		intent, err := box.Intent(t.Context(), "fulfilment", behind.IntentID)
		return err == nil && intent.State == machine.Purchased
	}, 30*time.Second, 5*time.Millisecond, "log: %s", log)
	stop()
	require.Len(t, sim.Entries(), 1)
}

// acceptOrder orders a label of a carrier.
func acceptOrder(t *testing.T, box *outbox.Outbox, order int64, name string) accept.Answer {
	t.Helper()
	accepted, err := box.Orders.Accept(t.Context(), submission(order, name))
	require.NoError(t, err)
	return accepted
}

func submission(order int64, name string) accept.Submission {
	address := carrier.Address{Name: "A B", Street1: "1 Main St", City: "Springfield", PostalCode: "62701", Country: "US"}
	return accept.Submission{
		CallerID: "fulfilment", Key: fmt.Sprintf("label:%d:1:v1", order), RequestID: "r1",
		Parcel: query.Parcel{OrderID: order, ParcelNo: 1, LabelVersion: 1}, Carrier: name,
		Shipment: carrier.Shipment{Service: "ground", WeightG: 500, ShipFrom: address, ShipTo: address, Format: carrier.PDF},
	}
}
