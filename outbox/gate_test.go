package outbox

import (
	"strconv"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// grantsLease reports whether the database gives the intent's lease to a worker that declares the schema. A
// worker of schema 28 or earlier declares none, which is the empty string.
func (b *testBundle) grantsLease(id uuid.UUID, schema string) (granted bool) {
	b.t.Helper()
	ctx := b.t.Context()
	require.NoError(b.t, pgx.BeginFunc(ctx, b.db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT set_config('waybill.worker_schema', $1, true)`, schema); err != nil {
			return err
		}
		return tx.QueryRow(ctx, `
			UPDATE idempotency_keys AS k SET lease_token = $2, locked_until = now()
			FROM label_intents AS i
			WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key
			RETURNING k.lease_token = $2`, id, uuid.New()).Scan(&granted)
	}))
	return granted
}

// oldestWorker returns the lowest schema that a worker can declare to get the intent's lease.
func (b *testBundle) oldestWorker(id uuid.UUID) (schema int) {
	b.t.Helper()
	for schema < 200 && !b.grantsLease(id, strconv.Itoa(schema)) {
		schema++
	}
	return schema
}

func TestThisReleaseIsTheOldestThatGetsALease(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	require.Equal(t, 104, b.oldestWorker(id))
	b.exec(`UPDATE installation SET name = ''`)
	require.Equal(t, 104, b.oldestWorker(id), "an upgraded database has the same gate")
}

// Workers of releases 0.3 and 0.4 declare 42. Those of 0.5.0 to 0.8.0 declare 65, 75, 88 and 98.
func TestAnOutdatedWorkerGetsNoLease(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{"42", "65", "75", "88", "98"} {
		t.Run(schema, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			_, id := b.accepted()
			require.False(t, b.grantsLease(id, schema))
			require.Equal(t, "worker_outdated", b.waiting(id).Reason)
		})
	}
}

func TestARefusedOrderWaitsForANewerWorker(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	require.False(t, b.grantsLease(id, ""))
	require.Equal(t, query.Waiting{Reason: "worker_outdated", Carrier: "sim"}, b.waiting(id))
	b.expireLease(id)
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Zero(t, value(b.box.cfg.Metrics.purchase.Takeovers))
}

// An outdated worker can get the same job many times in a row, so each refusal must be short once it delays a purchase.
func TestARefusalIsShortWhileACurrentWorkerRuns(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	b.exec(`UPDATE idempotency_keys SET created_at = now() - interval '1 hour'`)
	refusalEndsWithin := func(limit string) bool {
		var start time.Time
		require.NoError(t, b.db.QueryRow(t.Context(), `SELECT clock_timestamp()`).Scan(&start))
		require.False(t, b.grantsLease(id, ""))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM idempotency_keys WHERE locked_until > $1`, start))
		return b.count(`SELECT count(*) FROM idempotency_keys WHERE locked_until <= clock_timestamp() + $1::interval`, limit) == 1
	}
	require.False(t, refusalEndsWithin("1 second"))
	b.runWorker("sim")
	require.True(t, refusalEndsWithin("1 second"))
}

func TestThisWorkerRefusesALaterOrder(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]string{
		"Field":       `UPDATE label_intents SET request = request::jsonb || '{"dry_ice_g": 500}'`,
		"NestedField": `UPDATE label_intents SET request = jsonb_set(request::jsonb, '{ship_to,locker}', '"7"')`,
		"Choice":      `UPDATE label_intents SET choices = jsonb_set(choices::jsonb, '{list,1,request}', to_jsonb('{"dry_ice_g": 500}'::text))`,
		"Revision":    `UPDATE label_intents SET request = request::jsonb || '{"revision": 99}'`,
		"Format":      `UPDATE label_intents SET request_format = request_format + 1`,
		"Schema": `
			CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
				FOR EACH ROW WHEN (NEW.lease_token IS NOT NULL) EXECUTE FUNCTION refuse_outdated_worker()`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			id := b.accept(version(submission(), 1, "sim", "sim/express")).IntentID
			b.exec(change)
			requireSnooze(t, b.work(id))
			require.Equal(t, "worker_outdated", b.waiting(id).Reason)
			require.Zero(t, b.row(id).Calls)
			require.Equal(t, machine.EndCancelled, b.cancel(id).End)
			require.Zero(t, b.carrier.callCount())
		})
	}
}
