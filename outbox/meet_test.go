package outbox

import (
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/events"
	"waybill/outbox/jobs"
	"waybill/outbox/purchase"
	"waybill/outbox/revise"
)

// TestReprintsVoidsAndEventsMeet: two processes buy reprints, each of which has the label before voided, while its
// caller voids it too, ringers look for lost jobs, and an endpoint is told of it all. Nobody waits for each other in a
// ring, each label is void after one request for it, and each end is one event.
func TestReprintsVoidsAndEventsMeet(t *testing.T) {
	t.Parallel()
	const parcels, versions = 40, 3
	b := setup(t, keyed)
	b.warm()
	second := setupOn(t, b.db, b.carrier)
	voider := b.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: b.box.cfg.Lease / 3}})
	b.exec(`INSERT INTO callers (caller_id) VALUES ('fulfilment')`)
	b.exec(`
		INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret)
		VALUES (gen_random_uuid(), 'fulfilment', 'https://orders.example.com/', '{}', sha256('secret'))`)
	void := func(by *testBundle, s accept.Submission, id uuid.UUID) {
		_, err := by.box.Revisions.Revise(t.Context(), s.CallerID, id, revise.Change{Void: true}, nil)
		require.NoError(t, err)
		require.NoError(t, voider.Work(t.Context(), &river.Job[jobs.VoidLabel]{
			JobRow: &rivertype.JobRow{ID: 1, Attempt: 1}, Args: jobs.VoidLabel{LabelID: id, Carrier: "sim"},
		}))
	}
	var buying, ringing sync.WaitGroup
	for n := range parcels {
		buying.Go(func() {
			s := submission()
			for version := range versions {
				buys, voids := b, second
				if (n+version)%2 == 0 {
					buys, voids = second, b
				}
				a, err := buys.box.Orders.Accept(t.Context(), s)
				require.NoError(t, err)
				require.NoError(t, buys.buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: a.IntentID, Carrier: "sim"})))
				intent, err := buys.box.Intent(t.Context(), s.CallerID, a.IntentID)
				require.NoError(t, err)
				ordered := s
				buying.Go(func() { void(voids, ordered, intent.LabelID) })
				s = reprintOf(s)
			}
		})
	}
	bought := make(chan struct{})
	ringing.Go(func() {
		for {
			select {
			case <-bought:
				return
			case <-time.After(time.Millisecond):
				_, err := requeueOrphans(t.Context(), b.box)
				require.NoError(t, err)
			}
		}
	})
	buying.Wait()
	close(bought)
	ringing.Wait()
	require.Zero(t, b.count(`SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()`))
	require.Equal(t, parcels*versions, b.count(`SELECT count(*) FROM labels WHERE void_state = 'voided' AND revision = 3`))
	require.Equal(t, parcels*(versions-1), b.count(`SELECT count(*) FROM labels WHERE replaced_at IS NOT NULL`))
	for _, event := range []events.Type{events.IntentPurchased, events.LabelVoided} {
		require.Equal(t, parcels*versions, b.count(`SELECT count(DISTINCT intent_id) FROM webhook_deliveries WHERE type = $1`, event))
		require.Equal(t, parcels*versions, b.count(`SELECT count(*) FROM webhook_deliveries WHERE type = $1`, event))
	}
}
