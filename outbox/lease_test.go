package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
)

// However wrong a process's clock is, its lease lasts as long as every other's.
func TestLeasesAreMeasuredByTheDatabase(t *testing.T) {
	t.Parallel()
	for name, skew := range map[string]time.Duration{"Slow": -time.Hour, "Fast": time.Hour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, blind, func(c *Config) { c.Now = func() time.Time { return time.Now().Add(skew) } })
			_, id := b.accepted()
			c := b.claim(id)
			require.Equal(t, intent.Granted, c.Status)
			other, err := setupOn(t, b.db, b.carrier).box.claim(t.Context(), id, b.carrier)
			require.NoError(t, err)
			require.Equal(t, intent.Busy, other.Status)
			require.Positive(t, other.Wait)
			require.LessOrEqual(t, other.Wait, b.box.cfg.Lease)
		})
	}
}

// A label that comes late settles what nobody holds, and nothing else: the holder concludes.
func TestLateBoughtLeavesAHolderAlone(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	_, id := b.accepted()
	late := b.claim(id)
	b.expireLease(id)
	b.claim(id)

	label := b.carrier.charge(carrier.Purchase{Reference: late.Order.Reference, Shipment: carrier.Shipment{Service: "ground", WeightG: 1450}})
	label.Document.Format = carrier.PDF
	item := intent.Result{
		Lease: late.Lease, Order: late.Order, Account: "SIM-1", PlannedAt: late.Before.Now, BoughtAt: late.Before.Now,
		LabelID:    uuid.NewV7(),
		Conclusion: machine.ConcludeCall(late.Before, carrier.Result{Outcome: carrier.Bought, Label: &label}, byLookup, b.box.cfg.Policy),
	}
	result, err := b.box.intents.TryComplete(t.Context(), item)
	require.NoError(t, err)
	require.Equal(t, intent.Fenced, result)
	require.Equal(t, machine.Pending, b.row(id).State)
	require.True(t, b.row(id).Leased)

	b.expireLease(id)
	result, err = b.box.intents.TryComplete(t.Context(), item)
	require.NoError(t, err)
	require.Equal(t, intent.Stored, result)
	require.Equal(t, machine.Purchased, b.row(id).State)
}

// TestBoughtAtIsNeverInTheFuture: a claim that had to wait for the key is no reason to date the purchase
// later than the database's clock.
func TestBoughtAtIsNeverInTheFuture(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	worked := make(chan error, 1)
	require.NoError(t, b.box.txn.InTx(t.Context(), "test", func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `SELECT FROM idempotency_keys FOR UPDATE`)
		go func() { worked <- b.work(id) }()
		require.Eventually(t, func() bool {
			return b.count(`
				SELECT count(*) FROM pg_stat_activity
				WHERE datname = current_database() AND wait_event_type = 'Lock'
					AND clock_timestamp() - query_start > interval '300 milliseconds'`) == 1
		}, 20*time.Second, time.Millisecond)
		return err
	}))
	require.NoError(t, <-worked)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE bought_at <= clock_timestamp()`))
}

func TestOnlyAStoredLabelIsLoggedAsARecovery(t *testing.T) {
	t.Parallel()
	core, logs := observer.New(zap.InfoLevel)
	b := setup(t, byLookup, func(c *Config) { c.Logger = zap.New(core) })
	_, id := b.accepted()
	late := b.claim(id)
	label := b.carrier.charge(carrier.Purchase{Reference: late.Order.Reference, Shipment: carrier.Shipment{Service: "ground", WeightG: 1450}})
	label.Document.Format = carrier.PDF
	result := intent.Result{
		Lease: late.Lease, Order: late.Order, Account: "SIM-1", PlannedAt: late.Before.Now, BoughtAt: late.Before.Now,
		LabelID:    uuid.NewV7(),
		Conclusion: machine.ConcludeCall(late.Before, carrier.Result{Outcome: carrier.Bought, Label: &label}, byLookup, b.box.cfg.Policy),
	}
	b.expireLease(id)
	b.claim(id)
	b.box.txn.Log.ReportTask("complete", problem.ErrUnavailable)
	for recoveries, want := range []intent.Completion{intent.Fenced, intent.Stored} {
		got, err := b.box.intents.TryComplete(t.Context(), result)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Equal(t, recoveries, logs.FilterMessage("orders can be updated again").Len())
		b.expireLease(id)
	}
}
