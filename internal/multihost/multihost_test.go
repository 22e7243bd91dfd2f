package multihost_test

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/multihost"
	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
)

// name is a host name whose address a test can change.
type name struct {
	config  *pgx.ConnConfig
	address atomic.Value
	lookups atomic.Int64
}

func newName(t *testing.T, url string) *name {
	t.Helper()
	config, err := pgx.ParseConfig(url + "&target_session_attrs=read-write&connect_timeout=3")
	require.NoError(t, err)
	n := &name{config: config}
	n.resolveTo(int(config.Port))
	config.LookupFunc = func(context.Context, string) ([]string, error) {
		n.lookups.Add(1)
		return []string{n.address.Load().(string)}, nil
	}
	multihost.Configure(&config.Config)
	return n
}

func (n *name) resolveTo(port int) { n.address.Store(fmt.Sprint("127.0.0.1:", port)) }

func (n *name) connect(t *testing.T) *pgx.Conn {
	t.Helper()
	conn, err := pgx.ConnectConfig(t.Context(), n.config)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
	return conn
}

func TestFrozenWriterBehindOneName(t *testing.T) {
	t.Parallel()
	for _, moved := range []string{"Proxy", "DNS"} {
		t.Run(moved, func(t *testing.T) {
			t.Parallel()
			old, next := pgrig.Start(t, pgcluster.Config{}), pgrig.Start(t, pgcluster.Config{})
			endpoint := pgrig.NewEndpoint(t, old)
			n := newName(t, endpoint.URL(t, old.URL("postgres")))
			stale := n.connect(t)
			endpoint.Freeze()
			if moved == "DNS" {
				n.resolveTo(next.Port())
			} else {
				endpoint.MoveTo(next)
			}
			fresh := n.connect(t)

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := stale.WaitForNotification(ctx)
			require.ErrorIs(t, err, net.ErrClosed)
			require.NoError(t, fresh.Ping(ctx), "connections to the new server stay open")
		})
	}
}

// A service's proxies have several addresses, and its name may return any of them.
func TestAnotherAddressOfTheSameServerEvictsNothing(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{})
	n := newName(t, pgrig.NewEndpoint(t, cluster).URL(t, cluster.URL("postgres")))
	conn := n.connect(t)
	n.resolveTo(cluster.Port())
	require.Eventually(t, func() bool { return n.lookups.Load() >= 4 }, time.Minute, 20*time.Millisecond, "the second round of probes begins")
	require.NoError(t, conn.Ping(t.Context()))
}

func TestServerWithoutIdentityIsAccepted(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{})
	pgrig.Exec(t, cluster, `CREATE ROLE limited LOGIN`, `REVOKE EXECUTE ON FUNCTION pg_postmaster_start_time FROM PUBLIC`)
	require.NoError(t, newName(t, cluster.URL("postgres")+"&user=limited").connect(t).Ping(t.Context()))
}
