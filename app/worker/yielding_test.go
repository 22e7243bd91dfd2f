package worker

import (
	"context"
	"io"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/outbox/query"
	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

// Orders of a rate-limited account are parked and released, so they pass the throttle twice.
func TestWaveOnRateLimitedAccountFinishesWhileYielding(t *testing.T) {
	t.Parallel()
	const wave = 500
	sim, simURL := testsim.Start(t, simulator.Config{Now: time.Now})
	url := testdb.URL(t)
	env := map[string]string{
		"DATABASE_URL": url, "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_MIN_BULK_RATE": "300",
		"WAYBILL_CARRIERS": testsim.CarriersFile(t, map[string]string{"sim": simURL}, ", requests_per_minute: 12000"),
	}
	db := testdb.Pool(t, url)
	box := openOutbox(t, db)
	var accepting errgroup.Group
	accepting.SetLimit(50)
	for n := range int64(wave) {
		accepting.Go(func() error {
			_, err := box.Orders.Accept(t.Context(), submission(n+1, "sim"))
			return err
		})
	}
	require.NoError(t, accepting.Wait())
	urgent := submission(wave+1, "sim")
	urgent.Priority = query.PriorityHigh
	packer, err := box.Orders.Accept(t.Context(), urgent)
	require.NoError(t, err)

	log, stop := start(t, env)
	require.Eventually(t, func() bool { // Each look also signals a slow API.
		var signals, bought int
		err := db.QueryRow(t.Context(), `SELECT nextval('accept_pressure'), (SELECT count(*) FROM labels)`).Scan(&signals, &bought)
		return err == nil && bought == wave+1
	}, 2*time.Minute, 50*time.Millisecond, "log: %s", log)
	admin := regexp.MustCompile(`"admin_addr":"([^"]+)"`).FindStringSubmatch(log.String())
	require.NotNil(t, admin)
	require.Contains(t, get(t, "http://"+admin[1]+"/metrics"), "\nwaybill_purchases_yielding 1\n")
	stop()

	charges := sim.Entries()
	require.Len(t, charges, wave+1)
	reference := testdb.Value[string](t, db, `SELECT reference FROM labels WHERE intent_id = $1`, packer.IntentID)
	require.True(t, slices.ContainsFunc(charges[:wave/2], func(e simulator.Entry) bool { return e.Reference == reference }),
		"the packer's order came last, and goes ahead of the wave")
}

// The worker's clock stands still, so its next turn to fetch never comes.
func TestShutdownDoesNotWaitForATurn(t *testing.T) {
	t.Parallel()
	const wave = 130 // More than a worker starts at once.
	sim, simURL := testsim.Start(t, simulator.Config{Now: time.Now})
	url := testdb.URL(t)
	env := map[string]string{
		"DATABASE_URL": url, "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_CARRIERS": testsim.CarriersFile(t, map[string]string{"sim": simURL}, ""),
	}
	db := testdb.Pool(t, url)
	box := openOutbox(t, db)
	var accepting errgroup.Group
	for n := range int64(wave) {
		accepting.Go(func() error {
			_, err := box.Orders.Accept(t.Context(), submission(n+1, "sim"))
			return err
		})
	}
	require.NoError(t, accepting.Wait())
	// A trusted account parks nothing. A released order would end the wait.
	testdb.Exec(t, db, `
		INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', jsonb_build_object('trust', 2000, 'trust_at', now() + interval '1 day'))`)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	now, log, exit := time.Now(), new(syncBuffer), make(chan int, 1)
	go func() {
		exit <- runWithClock(ctx, func() time.Time { return now }, func(name string) string { return env[name] }, io.Discard, log)
	}()
	require.Eventually(t, func() bool { return len(sim.Entries()) >= 100 }, time.Minute, 5*time.Millisecond, "log: %s", log)
	stop()
	require.Zero(t, <-exit, "log: %s", log)
	require.NotContains(t, log.String(), "Error fetching jobs")
	require.Less(t, len(sim.Entries()), wave, "the remaining orders stay in the queue")
	require.Len(t, sim.Entries(), testdb.Value[int](t, db, `SELECT count(*) FROM labels`))
}
