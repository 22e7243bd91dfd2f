package outbox

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// statement is one statement as it was sent.
type statement struct {
	sql  string
	args []any
}

// eavesdropper notes every statement that a pool sends.
type eavesdropper struct {
	mu         sync.Mutex
	statements []statement
}

func (e *eavesdropper) note(sql string, args []any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.statements = append(e.statements, statement{sql, args})
}

func (e *eavesdropper) heard() []statement {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.statements)
}

func (e *eavesdropper) TraceQueryStart(ctx context.Context, _ *pgx.Conn, d pgx.TraceQueryStartData) context.Context {
	e.note(d.SQL, d.Args)
	return ctx
}

func (e *eavesdropper) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func (e *eavesdropper) TraceBatchStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceBatchStartData) context.Context {
	return ctx
}

func (e *eavesdropper) TraceBatchQuery(_ context.Context, _ *pgx.Conn, d pgx.TraceBatchQueryData) {
	e.note(d.SQL, d.Args)
}

func (e *eavesdropper) TraceBatchEnd(context.Context, *pgx.Conn, pgx.TraceBatchEndData) {}

// overheard is a pool on a database of the test's own, and who notes what it sends.
func overheard(t *testing.T) (*pgxpool.Pool, *eavesdropper) {
	t.Helper()
	ear := &eavesdropper{}
	db := testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) { cfg.ConnConfig.Tracer = ear })
	return db, ear
}

// Workers look for due searches every second, and there is usually none.
func TestLookingForSearchesReadsNoJobs(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, keyed))
	b.accepted()
	require.NoError(t, b.box.EnqueueSearches(t.Context()))
	looks := slices.DeleteFunc(ear.heard(), func(s statement) bool { return !strings.Contains(s.sql, "jobless") })
	require.Len(t, looks, 1)
	require.Regexp(t, `on river_job .*\(never executed\)`, b.explain(statement{"ANALYZE " + looks[0].sql, looks[0].args}))
}

// TestASweepReadsNoMoreThanItsBatch: the sweeper's plan is made while hardly any key has expired, and is kept when
// after an outage millions have.
func TestASweepReadsNoMoreThanItsBatch(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, keyed))
	b.exec(`VACUUM ANALYZE idempotency_keys`)
	_, err := b.box.Maintenance.SweepKeys(t.Context())
	require.NoError(t, err)
	sweeps := slices.DeleteFunc(ear.heard(), func(s statement) bool {
		return !strings.Contains(s.sql, "DELETE FROM idempotency_keys")
	})
	require.Len(t, sweeps, 1)
	require.Contains(t, b.explain(sweeps[0]), "Tid Scan on idempotency_keys")
}

// TestTheGaugeFinishesHoweverManyAreInDoubt: a set that is looked for in another is compared row by row once it
// outgrows work_mem, and an alert that takes that long never comes.
func TestTheGaugeFinishesHoweverManyAreInDoubt(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, blind))
	require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
	counts := slices.DeleteFunc(ear.heard(), func(s statement) bool {
		return !strings.Contains(s.sql, "doubtful")
	})
	require.Len(t, counts, 1)
	plan := b.explain(counts[0])
	require.Contains(t, plan, "Anti Join")
	require.NotContains(t, plan, "SubPlan")
}

// explain is how Postgres would carry out a statement in a transaction of ours.
func (b *testBundle) explain(s statement, settings ...string) (plan string) {
	b.t.Helper()
	require.NoError(b.t, b.box.txn.InTx(b.t.Context(), "test", func(ctx context.Context, tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, strings.Join(settings, ";")); err != nil {
			return err
		}
		rows, err := tx.Query(ctx, "EXPLAIN "+s.sql, s.args...)
		if err != nil {
			return err
		}
		lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
		plan = strings.Join(lines, "\n")
		return err
	}))
	return plan
}
