package testdb_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

type tests func()

func (run tests) Run() int { run(); return 0 }

// TestLending: what a test leaves behind, the next one does not find; what it has changed is not lent again.
func TestLending(t *testing.T) { //nolint:paralleltest // Others must not borrow meanwhile.
	var names []string
	borrow := func(leave string) {
		t.Run("Borrower", func(t *testing.T) {
			pool := testdb.New(t)
			var name string
			var callers int
			require.NoError(t, pool.QueryRow(t.Context(),
				`SELECT current_database(), (SELECT count(*) FROM callers)`).Scan(&name, &callers))
			require.Zero(t, callers)
			names = append(names, name)
			_, err := pool.Exec(t.Context(), leave)
			require.NoError(t, err)
		})
	}
	require.Zero(t, testdb.Lending{M: tests(func() {
		borrow(`INSERT INTO callers (caller_id) VALUES ('fulfilment')`)
		borrow(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
			WHERE datname = current_database() AND pid <> pg_backend_pid()`)
		borrow(`ALTER TABLE callers ALTER COLUMN caller_id SET DEFAULT 'nobody'`)
		borrow(`DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET work_mem = ''1MB''', current_database()); END $$`)
		borrow(`INSERT INTO callers (caller_id) SELECT 'caller-' || n FROM generate_series(1, 3000) AS n`)
		borrow(`SELECT 1`)
	})}.Run())
	require.Equal(t, names[0], names[1])
	require.Equal(t, names[0], names[2])
	require.Len(t, map[string]bool{names[2]: true, names[3]: true, names[4]: true, names[5]: true}, 4)

	left := testdb.New(t)
	for _, name := range names {
		require.False(t, exists(t, left, name))
	}
}

//nolint:paralleltest // Others must not borrow meanwhile.
func TestAClosedPoolIsNotLentAgain(t *testing.T) {
	require.Zero(t, testdb.Lending{M: tests(func() {
		t.Run("Closes", func(t *testing.T) { testdb.New(t).Close() })
		t.Run("Next", func(t *testing.T) { require.NoError(t, testdb.New(t).Ping(t.Context())) })
	})}.Run())
}
