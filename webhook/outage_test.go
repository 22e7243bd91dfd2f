package webhook

import (
	"net/http"
	"testing"
	"uuid"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

const countGivenUp = `SELECT count(*) FROM webhook_deliveries WHERE state = 'given_up'`

func (w *world) sweep() {
	w.t.Helper()
	require.NoError(w.t, w.sender.Sweep(w.t.Context()))
}

// queue adds events that are all due since the same time.
func (w *world) queue(id uuid.UUID, events int) {
	w.t.Helper()
	w.exec(`
		INSERT INTO webhook_deliveries (event_id, endpoint_id, type, due_since)
		SELECT gen_random_uuid(), $1, 'test', now() FROM generate_series(1, $2)`, id, events)
}

func TestGivingUp(t *testing.T) {
	t.Parallel()

	t.Run("FollowsTheLastFailedAttempt", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		r.will(status(http.StatusInternalServerError))
		id, _ := w.endpoint(r.url)
		w.queue(id, 1)
		for range eventRetries.Attempts {
			require.Zero(t, w.count(countGivenUp))
			w.later()
			w.ring(id)
		}
		require.Equal(t, 1, w.count(countGivenUp))
		w.later()
		w.ring(id)
		require.Len(t, r.all(), eventRetries.Attempts)

		require.NoError(t, w.endpoints.Redeliver(t.Context(), id, uuid.MustParse(r.all()[0].id())))
		w.ring(id)
		require.Zero(t, w.count(countGivenUp), "a redelivery has all attempts again")
	})

	t.Run("IgnoresDowntimeHoldsAndDisabling", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		id, _ := w.endpoint(r.url)
		w.queue(id, 1)
		w.exec(`UPDATE webhook_deliveries SET due_since = now() - interval '40 days'`)
		w.sender.cfg.Held = func() bool { return true }
		w.ring(id)
		w.sweep()
		w.sender.cfg.Held = nil
		require.NoError(t, w.endpoints.Disable(t.Context(), id))
		w.ring(id)
		w.sweep()
		require.Equal(t, 1, w.count(countDue+` AND failures = 0`))
		require.NoError(t, w.endpoints.Enable(t.Context(), id))
		w.ring(id)
		require.Len(t, r.all(), 1)
	})

	t.Run("BoundsTheBacklogOfADeadEndpoint", func(t *testing.T) {
		t.Parallel()
		w, r := newWorld(t), newReceiver(t)
		r.will(status(http.StatusInternalServerError))
		id, _ := w.endpoint(r.url)
		probe := func(failures int) {
			w.exec(`UPDATE webhook_endpoints SET failures = $1::integer - 1, rests_until = NULL`, failures)
			w.exec(`UPDATE webhook_deliveries SET next_at = now() WHERE state = 'due' AND failures > 0`)
			w.skipped.Add(int64(longestRest))
			w.ring(id)
			w.sweep()
		}
		w.queue(id, sweepBatch+1)
		probe(1)
		w.queue(id, 2)
		probe(100)
		w.queue(id, 3)
		w.exec(`UPDATE webhook_deliveries SET due_since = due_since - interval '40 days'`)

		probe(probeRetries.Attempts)
		require.Zero(t, w.count(countGivenUp))
		probe(probeRetries.Attempts + 1)
		require.Equal(t, sweepBatch+1, w.count(countGivenUp))
		probe(probeRetries.Attempts + 100)
		require.Equal(t, 3, w.count(countDue), "later events have waited through fewer probes")
		require.NoError(t, w.sender.Gauge(t.Context()))
		require.Positive(t, testutil.ToFloat64(w.sender.metrics.oldest))

		r.will(nil)
		w.later()
		w.ring(id)
		w.sweep()
		require.Equal(t, 3, w.count(`SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`))
	})

	t.Run("SparesAKafkaTopic", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		id, err := w.endpoints.CreateTopic(t.Context(), "fulfilment", "labels", nil)
		require.NoError(t, err)
		w.queue(id, 1)
		for _, failures := range []int{1, 2 * probeRetries.Attempts} {
			w.exec(`UPDATE webhook_endpoints SET failures = $1`, failures)
			w.sweep()
		}
		require.Equal(t, 1, w.count(countDue))
	})
}
