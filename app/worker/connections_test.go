package worker

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

func TestBlockedTasksLeaveConnectionsForPurchases(t *testing.T) {
	t.Parallel()
	_, simURL := testsim.Start(t, simulator.Config{Faults: simulator.Faults{Mode: simulator.Keyed}, Now: time.Now})
	url := testdb.URL(t)
	db := testdb.Pool(t, url)
	lock, err := db.Begin(t.Context())
	require.NoError(t, err)
	// More tasks read these tables than the default pool has connections.
	_, err = lock.Exec(t.Context(), `LOCK TABLE manifest_batches, manifest_forms, erasure_queue, document_deletions`)
	require.NoError(t, err)
	log, stop := start(t, map[string]string{
		"DATABASE_URL": url, "WAYBILL_CARRIERS": testsim.CarriersFile(t, map[string]string{"sim": simURL}, ""), "WAYBILL_ADMIN_ADDR": "127.0.0.1:0",
		"WAYBILL_KEEP_DOCUMENTS_DAYS": "90", "WAYBILL_KEEP_PERSONAL_DATA_DAYS": "90",
	})
	defer stop()
	defer func() { _ = lock.Rollback(context.WithoutCancel(t.Context())) }()

	var mostBlocked int
	await := func(done func() bool) {
		require.Eventually(t, func() bool {
			mostBlocked = max(mostBlocked, testdb.Value[int](t, db, `
				SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'relation'`))
			return done()
		}, time.Minute, 5*time.Millisecond, "log: %s", log)
	}
	await(func() bool { return mostBlocked >= 2 })
	acceptOrder(t, openOutbox(t, db), 1, "sim")
	await(func() bool { return testdb.Value[bool](t, db, `SELECT EXISTS (SELECT FROM labels)`) })
	require.Equal(t, 2, mostBlocked)
}
