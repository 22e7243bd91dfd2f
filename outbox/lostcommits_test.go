package outbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/outbox/machine"
	"waybill/storage/lineage"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

// An API that starts before the workers cannot know yet whether the restart was a restore.
func TestACancellationWaitsForAWorkerToCheckARestart(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		history string
		want    machine.State
	}{
		"Checked":                  {`SELECT`, machine.Rejected},
		"Restarted":                {`UPDATE database_lineage SET place = place || '{"started_at": "2020-01-01T00:00:00Z"}'`, machine.Pending},
		"BeforeAnyWorker":          {`DELETE FROM database_lineage; UPDATE installation SET named_at = now()`, machine.Rejected},
		"RestartedBeforeAnyWorker": {`DELETE FROM database_lineage; UPDATE installation SET named_at = '2020-01-01'`, machine.Pending},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			detect := func(c *Config) { c.DetectLostCommits = true }
			b := setup(t, blind, detect)
			_, id := b.accepted()
			require.NoError(t, b.box.CheckCommits(t.Context()))
			b.exec(tt.history)
			require.Equal(t, tt.want, b.cancel(id).State)

			b = setupOn(t, b.db, b.carrier, detect)
			require.NoError(t, b.box.CheckCommits(t.Context()))
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Rejected, b.row(id).State)
			require.Zero(t, b.carrier.callCount())
		})
	}
}

func TestLostCommitsHoldPurchases(t *testing.T) {
	t.Parallel()
	const (
		restarted = `UPDATE database_lineage SET place = place || '{"started_at": "2020-01-01T00:00:00Z"}'; `
		moved     = restarted + `UPDATE database_lineage SET place = place || '{"host": "db1"}'; `
		promoted  = restarted + `UPDATE database_lineage SET timeline = 'earlier'; `
	)
	for name, tt := range map[string]struct {
		change          string
		restarted, lost bool
	}{
		"Dump":                 {`UPDATE database_lineage SET identity = 'another'`, true, true},
		"AsynchronousFailover": {promoted, true, true},
		"MissingHeartbeat":     {`UPDATE lineage_witnesses SET beats = beats - 1`, false, true},
		"PointInTimeRestore":   {promoted + `UPDATE database_lineage SET synchronous = true`, true, true},
		"PhysicalCopy":         {moved + `DELETE FROM clean_start`, true, true},
		"RescheduledServer":    {moved, true, false},
		"Template":             {`UPDATE database_lineage SET place = place || '{"database": 1}'`, true, true},
		"WitnessedFailover": {
			promoted + `UPDATE database_lineage SET synchronous = true;
			UPDATE lineage_witnesses SET servers = '2020-01-01T00:00:00Z'::timestamptz || servers, left_at = seen_at`, true, false,
		},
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
			require.Equal(t, name == "RescheduledServer", b.count(`SELECT count(*) FROM unconfirmed_restart`) == 1,
				"the carriers are asked only if the server was accepted without a witness")
			if tt.lost {
				requireSnooze(t, b.work(id))
				_, cancelled := b.accepted()
				require.Equal(t, machine.Pending, b.cancel(cancelled).State, "its call may be among the lost commits")
				require.NoError(t, recoveries(b.box).Dismiss(t.Context(), "ops", "planned"))
				require.NoError(t, b.box.CheckCommits(t.Context()))
			}
			require.Zero(t, b.carrier.callCount())
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}

// A failover loses an order that was accepted after the last heartbeat, so only the commit's receipt reveals the loss.
func TestWitnessMissesACommitAfterItsLastHeartbeat(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		lose, reuseIDs, forbid bool
	}{
		"NothingLost":          {},
		"Lost":                 {lose: true},
		"LostAndItsIDReused":   {lose: true, reuseIDs: true},
		"LostWithoutPositions": {lose: true, forbid: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary := pgrig.Primary(t)
			pgrig.Exec(t, primary, `CREATE ROLE owner LOGIN`, `GRANT CREATE ON SCHEMA public TO owner`,
				`UPDATE pg_proc SET proacl = '{}' WHERE proname = 'pg_logical_emit_message'`) // Hardened databases forbid this function.
			if tt.forbid {
				pgrig.Exec(t, primary, `REVOKE EXECUTE ON FUNCTION pg_current_wal_insert_lsn FROM PUBLIC`)
			}
			url := testdb.As(primary.URL("postgres"), "owner")
			require.NoError(t, migrations.Migrate(t.Context(), url))
			standby := pgrig.Standby(t, primary)
			db := testdb.Pool(t, strings.Replace(url, "/postgres?", fmt.Sprintf(",127.0.0.1:%d/postgres?", standby.Port()), 1))
			b := setupOn(t, db, newFakeCarrier(t, blind), func(c *Config) { c.DetectLostCommits, c.SynchronousStorage = true, tt.lose })
			require.NoError(t, b.box.CheckCommits(t.Context()))
			replica := testdb.Pool(t, standby.URL("postgres"))
			awaitRow := func(from string) {
				require.Eventually(t, func() bool { return replica.QueryRow(t.Context(), `SELECT FROM `+from).Scan() == nil }, time.Minute, 5*time.Millisecond)
			}
			awaitRow(`lineage_witnesses`)
			if tt.lose {
				pgrig.Promote(t, standby)
			}
			b.accepted()
			primary.Stop(pgcluster.Fast)
			if !tt.lose {
				pgrig.Promote(t, standby)
			}
			if tt.reuseIDs {
				pgrig.Exec(t, standby, slices.Repeat([]string{`SELECT pg_current_xact_id()`}, 20)...)
			}

			require.NoError(t, b.box.CheckCommits(t.Context()))
			reason, err := recoveries(b.box).Question(t.Context())
			require.NoError(t, err)
			require.Equal(t, tt.lose, b.box.Inert(), reason)
			require.Equal(t, tt.lose, strings.Contains(reason, "lacks a commit"), reason)
		})
	}
}

// An API's heartbeat does not lock the lineage, so it can report a loss while an operator is acknowledging that same loss.
func TestALossReportedDuringItsAcknowledgementHoldsNothing(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed, func(c *Config) { c.DetectLostCommits = true })
	ctx := t.Context()
	api := &lineage.Monitor{InTx: b.box.txn.InPlainTx, Witness: new(lineage.Witness)}
	require.NoError(t, api.Beat(ctx))
	loseHeartbeat := func() {
		b.exec(`UPDATE lineage_witnesses SET beats = 0 WHERE witness_id NOT IN (SELECT worker_id FROM worker_heartbeats)`)
	}
	held := func() bool {
		require.NoError(t, b.box.CheckCommits(ctx))
		return b.box.Inert()
	}
	require.False(t, held())

	loseHeartbeat()
	require.NoError(t, pgx.BeginFunc(ctx, b.db, func(tx pgx.Tx) error {
		testdb.Exec(t, tx, lineage.Acknowledge)
		return api.Beat(ctx)
	}))
	require.False(t, held())

	loseHeartbeat()
	require.NoError(t, api.Beat(ctx))
	require.True(t, held(), "a later loss is a new one")
}
