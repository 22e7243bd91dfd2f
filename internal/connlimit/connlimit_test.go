package connlimit

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestWorkWaitsExactlyWhenItsShareIsUsed(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			size := rapid.IntRange(3, 9).Draw(t, "size")
			l := newLimiter(int32(size/2), int32(size))
			byOwner, byClass := map[work]int{}, map[Class]int{}
			var held []func()
			for range 40 {
				if len(held) > 0 && rapid.IntRange(0, 3).Draw(t, "step") == 3 {
					held[0]()
					held = held[1:]
				}
				w := work{Class(rapid.IntRange(0, 1).Draw(t, "class")), rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "owner")}
				ctx, cancel := context.WithCancel(context.Background())
				result := make(chan func(), 1)
				go func() {
					release, _ := l.Acquire(ctx, w.class, w.owner)
					result <- release
				}()
				synctest.Wait()
				cancel()
				release := <-result
				require.Equal(t, len(held) < size-1 && byClass[w.class] < size/2 && byOwner[w] < max(1, size/2-1), release != nil)
				if release != nil {
					byOwner[w]++
					byClass[w.class]++
					held = append(held, func() { release(); byOwner[w]--; byClass[w.class]-- })
				}
			}
		})
	})
}

func TestEveryConnectionReturnsItsSlot(t *testing.T) {
	t.Parallel()
	pool := testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) {
		cfg.MaxConns = 2
		Configure(cfg)
	})
	for name, use := range map[string]func(ctx context.Context, cancel func(), conn *pgxpool.Conn){
		"a nested query": func(ctx context.Context, _ func(), _ *pgxpool.Conn) { require.NoError(t, pool.Ping(ctx)) },
		"a failed acquisition": func(ctx context.Context, cancel func(), _ *pgxpool.Conn) {
			cancel()
			require.Error(t, pool.Ping(ctx))
		},
		"a closed connection": func(ctx context.Context, _ func(), conn *pgxpool.Conn) { require.NoError(t, conn.Conn().Close(ctx)) },
		"a terminated connection": func(ctx context.Context, _ func(), conn *pgxpool.Conn) {
			_, err := conn.Exec(ctx, `SELECT pg_terminate_backend(pg_backend_pid())`)
			require.Error(t, err)
		},
		"a cancelled query": func(ctx context.Context, cancel func(), conn *pgxpool.Conn) {
			result := conn.Conn().PgConn().Exec(ctx, `SELECT pg_sleep(1)`)
			cancel()
			_ = result.Close()
		},
	} {
		ctx, cancel := context.WithCancel(With(t.Context(), Slow, "report"))
		conn, err := pool.Acquire(ctx)
		require.NoError(t, err, name)
		require.False(t, Of(pool).classes[Slow].TryAcquire(1), name)
		require.NoError(t, pool.Ping(Without(With(t.Context(), Slow, "other"))), name)
		use(ctx, cancel, conn)
		conn.Release()
		cancel()
		require.NoError(t, pool.Ping(With(t.Context(), Slow, "other")), name)
	}
}
