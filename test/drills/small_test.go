//go:build drills

package drills

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// TestDrillsSmallServer runs an API, a worker, commands and the nightly run together, with the default pool sizes, on a
// server that leaves its owner 22 connections. The server must refuse none of them.
//
//nolint:paralleltest // Its load would starve the drills that depend on timely heartbeats.
func TestDrillsSmallServer(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "postgres.log"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = log.Close() })
	cluster, err := pgcluster.Start(t.Context(), pgcluster.Config{
		Log: log, Settings: map[string]string{"max_connections": "25", "superuser_reserved_connections": "3"},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })
	h := install(t, cluster, pgrig.OwnedDatabase(t, cluster), "WAYBILL_ACCEPT_WAIT=30s")
	label := h.Finish(stack.SimKind.Order(1), http.StatusCreated)
	h.keepBooks(label)
	finance := h.waybill(0, "keys create --caller=reports --scopes=finance:read")
	nightly := testfile.Temp(t, "nightly.yaml",
		fmt.Sprintf("out: %s\nsources:\n- folder: %s\n", t.TempDir(), filepath.Dir(stack.InvoiceFor(t, "2015-03-09", label))))
	h.DB.Reset() // The test's own connections would count against the limit.

	var done atomic.Bool
	var load errgroup.Group
	stop := func() error { done.Store(true); return load.Wait() }
	defer func() { _ = stop() }()
	repeat := func(copies int, do func() error) {
		for range copies {
			load.Go(func() (err error) {
				for ok := true; ok; ok = err == nil && !done.Load() {
					err = do()
				}
				return err
			})
		}
	}
	var orders atomic.Int64
	orders.Store(1)
	repeat(16, func() error {
		return expectSuccess(t.Context(), http.MethodPost, h.URL+"/v1/labels", h.Key, stack.SimKind.Order(int(orders.Add(1))))
	})
	repeat(4, func() error {
		return expectSuccess(t.Context(), http.MethodGet, h.URL+"/v1/labels/"+label.Field("label_id"), h.Key, stack.Order{})
	})
	repeat(4, func() error {
		return expectSuccess(t.Context(), http.MethodGet, h.URL+"/v1/invoices", finance, stack.Order{})
	})
	for _, running := range h.Running {
		require.Equal(t, http.StatusOK, h.Get(running.AdminURL+"/metrics").Status)
	}
	h.awaitReadiness(http.StatusOK)
	repeat(1, func() error {
		run := h.Command(stack.Current, "waybill", "reconcile", "nightly", "--as-of=2015-03-31", "--config="+nightly)
		if out, err := run.CombinedOutput(); err != nil {
			return fmt.Errorf("the nightly run failed: %w: %s", err, out)
		}
		return nil
	})
	h.useFinanceRoutes()
	h.waybill(0, "migrate", "reconcile close 2015-04 --preview", "accounts list")
	require.Contains(t, h.waybill(1, "doctor"), "ok    connections\n")
	require.NoError(t, stop())

	require.NotRegexp(t, "remaining connection slots|too many clients", testfile.Read(t, log.Name()))
	h.AwaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL)`)
	require.Len(t, h.sim.Entries(), int(orders.Load()))
}

// expectSuccess sends a request that must succeed. Unlike [stack.Stack.Send], it may be used outside the test's goroutine.
func expectSuccess(ctx context.Context, method, url, key string, o stack.Order) error {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(o.Body))
	if err != nil {
		return err
	}
	r.Header = http.Header{"Authorization": {"Bearer " + key}, "Content-Type": {"application/json"}, "Idempotency-Key": {o.Key}}
	got, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	if err == nil && got.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: status %d: %s", method, url, got.StatusCode, body)
	}
	return err
}
