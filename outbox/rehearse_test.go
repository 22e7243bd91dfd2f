package outbox

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/waiters"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/test/testdb"
)

// requireRehearsals rehearses as an API, as a worker and as both.
func (b *testBundle) requireRehearsals() {
	b.t.Helper()
	for _, steps := range [][]string{{"accept", "listen"}, {"buy"}, {"accept", "buy", "listen"}} {
		require.NoError(b.t, Rehearse(b.t.Context(), b.db, time.Now, steps...), steps)
	}
}

// allRows returns the contents of every table.
func (b *testBundle) allRows() []string {
	b.t.Helper()
	return testdb.Column[string](b.t, b.db, `
		SELECT query_to_xml(format('SELECT %L, t::text FROM %I AS t ORDER BY 2', tablename, tablename), false, true, '')::text
		FROM pg_tables WHERE schemaname = 'public' ORDER BY tablename`)
}

func TestRehearseLeavesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	b.attempted()
	b.accepted()
	listener, err := pgx.ConnectConfig(t.Context(), b.db.Config().ConnConfig)
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close(context.WithoutCancel(t.Context()))) }()
	testdb.Exec(t, listener, "LISTEN "+waiters.Channel)
	const signals = `SELECT coalesce(pg_sequence_last_value('accept_pressure'), 0)`
	rows, signalled := b.allRows(), b.count(signals)

	b.requireRehearsals()

	require.Equal(t, rows, b.allRows())
	require.Equal(t, signalled, b.count(signals), "a signal would slow the workers down")
	b.exec(`SELECT pg_notify($1, 'after the rehearsals')`, waiters.Channel)
	first, err := listener.WaitForNotification(t.Context())
	require.NoError(t, err)
	require.Equal(t, "after the rehearsals", first.Payload)
}

func TestRehearseNeedsNoRowOfARealOrder(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, func(c *Config) { c.DetectLostCommits = true })
	require.NoError(t, b.box.CheckCommits(t.Context()))
	b.attempted()
	b.accepted()
	busy := b.begin()
	defer func() { require.NoError(t, busy.Rollback(t.Context())) }()
	testdb.Exec(t, busy, `DO $$DECLARE t text; BEGIN
		FOR t IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' LOOP
			EXECUTE format('SELECT FROM %I FOR UPDATE', t);
		END LOOP;
	END$$`)
	b.requireRehearsals()
}

func TestRehearseBlocksNoPurchase(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	// A deferred trigger stops the rehearsal after its last statement, when it holds all of its locks.
	b.exec(`
		CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			PERFORM pg_advisory_xact_lock(1);
			RETURN NULL;
		END$$;
		CREATE CONSTRAINT TRIGGER pause AFTER INSERT ON labels INITIALLY DEFERRED
		FOR EACH ROW WHEN (starts_with(NEW.caller_id, 'rehearsal-')) EXECUTE FUNCTION pause()`)
	gate := b.begin()
	defer func() { _ = gate.Rollback(t.Context()) }()
	testdb.Exec(t, gate, `SELECT pg_advisory_xact_lock(1)`)
	done := make(chan error, 1)
	go func() { done <- Rehearse(t.Context(), b.db, time.Now, "accept", "buy") }()
	require.Eventually(t, func() bool {
		return b.count(`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'`) == 1
	}, time.Minute, 5*time.Millisecond)

	id := b.attempted()
	require.Equal(t, machine.Purchased, b.row(id).State)

	require.NoError(t, gate.Rollback(t.Context()))
	require.NoError(t, <-done, "the purchase must not have waited for the rehearsal to time out")
}

func TestRehearseWhilePurchasesAreHeld(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, func(c *Config) { c.DetectLostCommits = true })
	require.NoError(t, b.box.CheckCommits(t.Context()))
	b.exec(`UPDATE lineage_witnesses SET beats = beats - 1`)
	require.NoError(t, b.box.CheckCommits(t.Context()))
	require.True(t, b.box.Inert())
	b.requireRehearsals()

	err := recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-2 * time.Hour), Actor: "ops", Why: "restore"})
	require.NoError(t, err)
	b.requireRehearsals()
}

func TestRehearseRefusesAnUnknownStep(t *testing.T) {
	t.Parallel()
	require.ErrorContains(t, Rehearse(t.Context(), nil, time.Now, "accept", "claim"), `unknown step "claim"`)
}
