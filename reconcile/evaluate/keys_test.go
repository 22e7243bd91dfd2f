package evaluate

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/test/testdb"
)

// nightWith runs a night as of tomorrow, with the retention that its configuration gives.
func (e *edges) nightWith(keyTTL time.Duration, afterCommit func() error) Outcome {
	e.t.Helper()
	ctx := e.t.Context()
	s, err := Open(ctx, e.pool.Config().ConnConfig, Keep)
	require.NoError(e.t, err)
	defer s.Close(ctx)
	r := Request{Carrier: "sim", AsOf: invoice.DateOf(time.Now(), time.UTC) + 1, Incremental: true, afterCommit: afterCommit}
	require.NoError(e.t, s.Configure(ctx, &r, Overrides{FromConfig: true, KeyTTL: &keyTTL}))
	o, err := s.Evaluate(ctx, r, func(reconcile.Finding) error { return nil })
	require.NoError(e.t, err)
	return o
}

func (e *edges) withoutKey() []string {
	return testdb.Column[string](e.t, e.pool, `SELECT tracking_no FROM findings WHERE kind = 'label_without_key' ORDER BY 1`)
}

// The oldest keys of a day expire while its night runs, because the default retention is also a day.
func TestAKeyThatExpiresDuringANightIsNotMissing(t *testing.T) {
	t.Parallel()
	e := &edges{t: t, pool: testdb.New(t)}
	e.buy(2, 0, "bought_at_once", 0)
	testdb.Exec(t, e.pool, `UPDATE labels SET bought_at = now()`)

	e.nightWith(DefaultKeyTTL, sync.OnceValue(func() error {
		// The first key has just expired. The second is deleted too early.
		_, err := e.pool.Exec(t.Context(), `
			UPDATE labels SET bought_at = now() - interval '24 hours' WHERE tracking_no = 'NEW1';
			DELETE FROM idempotency_keys`)
		return err
	}))
	require.Equal(t, []string{"NEW2"}, e.withoutKey())
}

func TestALongerRetentionAppliesToLaterKeys(t *testing.T) {
	t.Parallel()
	e := &edges{t: t, pool: testdb.New(t)}
	e.nightWith(DefaultKeyTTL, nil)
	buyWithoutKey := func(age time.Duration) {
		e.buy(1, 0, "bought_at_once", 0)
		testdb.Exec(t, e.pool, `UPDATE labels SET bought_at = now() - $1::interval WHERE order_id = $2`, age, e.labels)
		testdb.Exec(t, e.pool, `DELETE FROM idempotency_keys; UPDATE reconcile_checkpoints SET checkpoint = NULL`)
	}

	buyWithoutKey(30 * time.Hour)
	e.nightWith(2*DefaultKeyTTL, nil)
	require.Empty(t, e.withoutKey(), "the key expired under the earlier retention")

	buyWithoutKey(0)
	e.nightWith(2*DefaultKeyTTL, nil)
	require.Equal(t, []string{"NEW2"}, e.withoutKey())
}

func TestAnotherRetentionCausesNoFullEvaluation(t *testing.T) {
	t.Parallel()
	e := &edges{t: t, pool: testdb.New(t)}
	recently := invoice.DateOf(time.Now(), time.UTC) - printedOn - 2
	e.buy(3, recently, "bought_at_once", recently)
	require.EqualValues(t, 3, e.nightWith(DefaultKeyTTL, nil).CompletedKeys)
	require.Zero(t, e.nightWith(2*DefaultKeyTTL, nil).CompletedKeys)
}

func TestAKeyIsCheckedBeforeItExpiresDuringTheMatching(t *testing.T) {
	t.Parallel()
	for _, expires := range []bool{true, false} {
		e := &edges{t: t, pool: testdb.New(t)}
		e.buy(3, 0, "bought_at_once", 0)
		testdb.Exec(t, e.pool, `
			UPDATE labels SET bought_at = now() - interval '23 hours';
			UPDATE idempotency_keys SET response_body = '{"label_id": "other"}' WHERE idem_key = 'NEW1';
			DELETE FROM idempotency_keys WHERE idem_key = 'NEW2'`)

		o := e.nightWith(DefaultKeyTTL, func() error {
			// The matching has begun once the evaluation has staged its lines.
			_, err := e.pool.Exec(t.Context(), `
				WITH expired AS (
					UPDATE labels SET bought_at = now() - interval '25 hours'
					WHERE $1 AND EXISTS (SELECT FROM pg_class WHERE relname = 'staged_lines') RETURNING created_by_key
				)
				DELETE FROM idempotency_keys WHERE idem_key IN (TABLE expired)`, expires)
			return err
		})
		require.EqualValues(t, 2, o.CompletedKeys, "each key is checked once")
		require.Equal(t, []string{"key_label_mismatch NEW1", "label_without_key NEW2"},
			testdb.Column[string](t, e.pool, `SELECT kind || ' ' || tracking_no FROM findings WHERE kind LIKE '%key%' ORDER BY 1`))
		require.Equal(t, expires, testdb.Value[bool](t, e.pool, `SELECT count(*) = 0 FROM idempotency_keys`))
	}
}
