package books

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestAnEvaluationTakesThePlaceOfOneConnection(t *testing.T) {
	t.Parallel()
	pool := testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) { cfg.MaxConns = 2 })
	turns := NewTurns(pool)
	require.NoError(t, turns.evaluate(t.Context(), func() error {
		require.EqualValues(t, 1, pool.Stat().AcquiredConns())
		require.NoError(t, pool.Ping(t.Context()), "the other connection is free for short queries")

		waiting, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		require.ErrorIs(t, turns.run(waiting, func() error { return nil }), context.DeadlineExceeded)
		return nil
	}))
	require.NoError(t, turns.run(t.Context(), func() error { return pool.Ping(t.Context()) }))
}
