package testdb

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
)

func TestReturnedWaitsForAConnectionThatIsBeingOpened(t *testing.T) {
	t.Parallel()
	config, err := pgxpool.ParseConfig(URL(t))
	require.NoError(t, err)
	query, cancel := context.WithCancel(t.Context())
	proceed := make(chan struct{})
	config.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
		cancel()
		<-proceed
		return nil
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	defer pool.Close()
	require.ErrorIs(t, pool.Ping(query), context.Canceled)

	early := returned(query, pool)
	close(proceed)
	require.Error(t, early)
	require.NoError(t, returned(t.Context(), pool))
	require.EqualValues(t, 1, pool.Stat().IdleConns())
}
