package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/operations/lineage"
)

func TestLostCommitsHoldPurchases(t *testing.T) {
	t.Parallel()
	const promoted = `UPDATE database_lineage SET timeline = 'earlier', synchronous = true`
	for name, tt := range map[string]struct {
		change          string
		restarted, lost bool
	}{
		"Dump":                    {`UPDATE database_lineage SET identity = 'another'`, true, true},
		"AsynchronousFailover":    {`UPDATE database_lineage SET timeline = 'earlier'`, true, true},
		"MissingHeartbeat":        {`UPDATE worker_heartbeats SET beats = beats - 1`, false, true},
		"PointInTimeRestore":      {promoted + `, seen_at = 'epoch'`, true, true},
		"SynchronousFailover":     {promoted, true, false},
		"PhysicalCopy":            {`UPDATE database_lineage SET place = place || '{"started_at": "2020-01-01T00:00:00Z", "host": "db1"}'; DELETE FROM clean_start`, true, true},
		"RescheduledServer":       {`UPDATE database_lineage SET place = place || '{"started_at": "2020-01-01T00:00:00Z", "host": "db1"}'`, true, false},
		"Template":                {`UPDATE database_lineage SET place = place || '{"database": 1}'`, true, true},
		"LongSynchronousFailover": {promoted + `, seen_at = 'epoch'`, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			detect := func(c *Config) { c.DetectLostCommits = true }
			b := setup(t, blind, detect)
			_, id := b.accepted()
			require.NoError(t, b.box.CheckCommits(t.Context()))
			b.exec(tt.change)
			if tt.restarted {
				b = setupOn(t, b.db, b.carrier, detect)
			}
			reason, err := lineage.Question(t.Context(), b.db)
			require.NoError(t, err)
			if tt.restarted {
				require.Equal(t, tt.lost, reason != "", "a program without a heartbeat agrees: %s", reason)
			}
			for range 2 {
				require.NoError(t, b.box.CheckCommits(t.Context()))
			}
			require.Equal(t, tt.lost, b.box.Inert())
			if tt.lost {
				requireSnooze(t, b.work(id))
				_, cancelled := b.accepted()
				require.Equal(t, Pending, b.cancel(cancelled).State, "its call may be among the lost commits")
				require.NoError(t, b.box.DismissLostCommits(t.Context(), "ops", "planned"))
				require.NoError(t, b.box.CheckCommits(t.Context()))
			}
			require.Zero(t, b.carrier.callCount())
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}
