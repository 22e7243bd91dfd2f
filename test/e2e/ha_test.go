//go:build ha && linux

package e2e

import (
	"context"
	"flag"
	"os"
	"os/signal"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/migrations"
	"waybill/simulator"
	"waybill/test/patroni"
)

var haFaults = flag.Int("ha.faults", 21, "number of failovers in TestHighAvailability")

// haRun is a stack on a Patroni cluster.
type haRun struct {
	*stack

	cluster *patroni.Cluster
	ordered atomic.Int64
}

// TestHighAvailability replaces the primary repeatedly under load. The carrier does not deduplicate
// purchases, so a forgotten call shows as a double charge.
func TestHighAvailability(t *testing.T) {
	t.Parallel()
	require.Positive(t, *haFaults)
	// An interrupted run must still thaw a frozen node.
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	h := startHA(ctx, t)
	stopLoad := h.startLoad(ctx)
	kinds := []string{"kill", "freeze", "switchover"}
	outages := map[string][]time.Duration{}
	for i := range *haFaults {
		kind := kinds[i%len(kinds)]
		outages[kind] = append(outages[kind], h.failOver(ctx, kind))
	}
	require.NoError(t, stopLoad())
	require.Empty(t, h.lost())
	orders := int(h.ordered.Load())
	require.Equal(t, ended{purchased: orders}, requireTruth(h.stack))
	require.Len(t, h.carrier.charges(), orders)
	require.Equal(t, 1, h.count(`SELECT count(*) FROM database_lineage WHERE lost_reason = '' AND synchronous`))
	for _, p := range h.programs {
		p.awaitReady()
	}
	t.Logf("%d faults, %d orders: none lost, each charged once, no hold", *haFaults, orders)
	for kind, times := range outages {
		slices.Sort(times)
		t.Logf("%s: purchases resumed after %.1f s (median), %.1f s (maximum)", kind, times[len(times)/2].Seconds(), slices.Max(times).Seconds())
	}
}

func startHA(ctx context.Context, t *testing.T) *haRun {
	t.Helper()
	cluster, err := patroni.Start(ctx, t.Output())
	require.NoError(t, err)
	t.Cleanup(func() {
		for _, n := range cluster.Nodes {
			if t.Failed() {
				t.Logf("log of %s:\n%s", n.Name, n.Log())
			}
		}
		require.NoError(t, cluster.Close())
	})
	awaitHealthy(ctx, t, cluster)
	require.NoError(t, migrations.Migrate(ctx, cluster.URL()))
	carrier := startCarrier(t, simulator.Faults{Mode: simulator.Lookup, LatencyMS: 200, LatencySpreadMS: 200}, hooks{})
	s := newStack(t, carrier, settings{
		lease: 4 * time.Second, timeout: 2 * time.Second, // A failover interrupts calls.
		class: simulator.Lookup, database: cluster.URL() + "&target_session_attrs=read-write&connect_timeout=3",
		env: []string{"DATABASE_URL=" + cluster.URL() + "&pool_max_conns=3"}, // The programs use their defaults.
	})
	s.startAll()
	s.startWorker()
	return &haRun{stack: s, cluster: cluster}
}

func awaitHealthy(ctx context.Context, t *testing.T, cluster *patroni.Cluster) (primary, standby *patroni.Node) {
	t.Helper()
	awaitCluster(ctx, t, "both standbys are streaming", func() (ok bool) {
		primary, standby, ok = cluster.Healthy(ctx)
		return ok
	})
	return primary, standby
}

func awaitCluster(ctx context.Context, t *testing.T, what string, holds func() bool) {
	t.Helper()
	require.Eventually(t, func() bool { return ctx.Err() != nil || holds() }, 2*time.Minute, 250*time.Millisecond, what)
	require.NoError(t, ctx.Err())
}

func (h *haRun) nextOrder() order { return orderOf(int(h.ordered.Add(1))) }

// startLoad submits ten orders per second from eight clients, which retry until they get a response.
func (h *haRun) startLoad(ctx context.Context) (stop func() error) {
	running, cancel := context.WithCancel(ctx)
	tick := time.NewTicker(100 * time.Millisecond)
	var clients errgroup.Group
	for range 8 {
		clients.Go(func() error {
			for {
				select {
				case <-running.Done():
					return nil
				case <-tick.C:
				}
				if _, err := h.submit(ctx, h.nextOrder()); err != nil {
					return err
				}
			}
		})
	}
	return func() error {
		cancel()
		return clients.Wait()
	}
}

// holdReason returns the lost-commit detector's verdict, or why it cannot be read.
func (h *haRun) holdReason(ctx context.Context) (reason string) {
	if err := h.db.QueryRow(ctx, `SELECT lost_reason FROM database_lineage`).Scan(&reason); err != nil {
		return err.Error()
	}
	return reason
}

// failOver returns the time from a fault until each API has returned the label of a new order. The old
// primary stays dead or frozen until all programs have left it.
func (h *haRun) failOver(ctx context.Context, kind string) time.Duration {
	primary, standby := awaitHealthy(ctx, h.t, h.cluster)
	h.db.Reset()
	began := time.Now()
	switch kind {
	case "kill":
		require.NoError(h.t, primary.Kill())
	case "freeze":
		primary.Freeze()
	default:
		require.NoError(h.t, primary.SwitchOver(ctx, standby))
	}
	awaitCluster(ctx, h.t, "a standby is promoted", func() bool {
		return slices.ContainsFunc(h.cluster.Nodes, func(n *patroni.Node) bool { return n != primary && n.IsPrimary(ctx) })
	})
	promoted := time.Since(began)
	orders := []order{h.nextOrder(), h.nextOrder()}
	awaitCluster(ctx, h.t, "purchases resume", func() bool {
		bought := true
		for i, api := range h.apis {
			a, err := h.post(ctx, api, orders[i])
			bought = bought && err == nil && a.said() == "201"
		}
		return bought || time.Since(began) > time.Minute && h.holdReason(ctx) != ""
	})
	outage := time.Since(began)
	require.Empty(h.t, h.holdReason(ctx), "purchases are on hold")
	h.t.Logf("%s %s: promotion after %.1f s, purchases after %.1f s", kind, primary.Name, promoted.Seconds(), outage.Seconds())
	h.awaitCount(len(h.apis), `SELECT count(*) FROM pg_stat_activity WHERE query = 'LISTEN waybill_ended'`)
	h.awaitCount(len(h.programs)-len(h.apis), `SELECT count(*) FROM pg_stat_activity WHERE query = 'LISTEN waybill_jobs'`)
	h.awaitCount(len(h.programs)-len(h.apis), `SELECT count(*) FROM worker_heartbeats WHERE seen_at > now() - interval '3 seconds'`)
	primary.Thaw()
	require.NoError(h.t, primary.Start(ctx))
	return outage
}
