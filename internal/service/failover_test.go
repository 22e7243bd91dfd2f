package service_test

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/service"
	"waybill/test/pgrig"
)

// The old primary closes no connection here, so only the client can. make ha covers a frozen primary.
func TestConnectionsFollowThePrimary(t *testing.T) {
	t.Parallel()
	primary := pgrig.Primary(t)
	standby := pgrig.Standby(t, primary)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	u, err := url.Parse(primary.URL("postgres"))
	require.NoError(t, err)
	u.Host = fmt.Sprintf("127.0.0.1:%d,%s", standby.Port(), u.Host)
	pool, err := service.Database{DatabaseURL: u.String() + "&connect_timeout=30"}.Open(ctx)
	require.NoError(t, err)
	defer pool.Close()
	connectedTo := func(want int) bool {
		var port int
		return pool.QueryRow(ctx, `SELECT inet_server_port()`).Scan(&port) == nil && port == want
	}
	require.True(t, connectedTo(primary.Port()), "the standby is listed first and must be skipped")
	listener, err := pgx.ConnectConfig(ctx, pool.Config().ConnConfig)
	require.NoError(t, err)

	pgrig.Promote(t, standby)
	_, err = listener.Exec(ctx, `ALTER SYSTEM SET default_transaction_read_only = on`)
	require.NoError(t, err)
	_, _ = pool.Exec(ctx, `SELECT pg_reload_conf()`) // The eviction may cut off the response.
	_, err = listener.WaitForNotification(ctx)
	require.ErrorIs(t, err, net.ErrClosed)
	require.Eventually(t, func() bool { return connectedTo(standby.Port()) }, time.Minute, 10*time.Millisecond)
}
