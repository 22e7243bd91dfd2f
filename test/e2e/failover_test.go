package e2e

import (
	"maps"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// replicated is a primary, a standby, and the one address under which the service reaches whichever
// of them is the primary.
type replicated struct {
	t                *testing.T
	primary, standby *pgcluster.Cluster
	proxy            *pgrig.Endpoint
}

func startReplicated(t *testing.T) *replicated {
	t.Helper()
	primary := pgrig.Primary(t)
	require.NoError(t, migrations.Migrate(t.Context(), primary.URL("postgres")))
	standby := pgrig.Standby(t, primary)
	return &replicated{t: t, primary: primary, standby: standby, proxy: pgrig.NewEndpoint(t, primary)}
}

// url is where the service finds the database, before and after a failover.
func (r *replicated) url() string {
	return r.proxy.URL(r.t, r.primary.URL("postgres"))
}

// configure changes a server's settings while it runs.
func (r *replicated) configure(c *pgcluster.Cluster, setting string) {
	r.t.Helper()
	conn, err := pgx.Connect(r.t.Context(), c.URL("postgres"))
	require.NoError(r.t, err)
	for _, sql := range []string{`ALTER SYSTEM SET ` + setting, `SELECT pg_reload_conf()`} {
		testdb.Exec(r.t, conn, sql)
	}
	require.NoError(r.t, conn.Close(r.t.Context()))
}

// awaitReplication waits until the primary sees so many standbys in a state of pg_stat_replication.
func (r *replicated) awaitReplication(n int, state string) {
	r.t.Helper()
	conn, err := pgx.Connect(r.t.Context(), r.primary.URL("postgres"))
	require.NoError(r.t, err)
	rig.Await(r.t, "the standby is "+state, func() bool {
		var found int
		err := conn.QueryRow(r.t.Context(),
			`SELECT count(*) FROM pg_stat_replication WHERE sync_state = $1`, state).Scan(&found)
		return err == nil && found == n
	})
	require.NoError(r.t, conn.Close(r.t.Context()))
}

// failOver loses the primary for good and puts the standby in its place.
func (r *replicated) failOver() {
	r.t.Helper()
	r.proxy.Disconnect()
	r.primary.Stop(pgcluster.Immediate)
	pgrig.Promote(r.t, r.standby)
	r.switchTo(r.standby)
}

// switchTo leads the service to another server.
func (r *replicated) switchTo(c *pgcluster.Cluster) {
	r.t.Helper()
	r.proxy.Disconnect()
	r.proxy.MoveTo(c)
}

// lost are the orders whose callers were told an intent that is not there.
func (s *stack) lost() []string {
	s.t.Helper()
	s.mu.Lock()
	heard := maps.Clone(s.heard) // before the intents are read: others may be ordering
	s.mu.Unlock()
	known := map[string]bool{}
	for _, i := range s.intents() {
		known[i.ID.String()] = true
	}
	var lost []string
	for key, answers := range heard {
		for _, a := range answers {
			if id := a.intentID(); id != "" && !known[id] {
				lost = append(lost, key)
				break
			}
		}
	}
	return lost
}

// TestFailoverWithSynchronousStandby: with a synchronous standby a failover loses nothing that was acknowledged, and buys
// nothing twice. The carrier tells no repeats apart, so that a call which was forgotten would show.
func TestFailoverWithSynchronousStandby(t *testing.T) {
	t.Parallel()
	const orders, before = 200, 60
	r := startReplicated(t)
	r.configure(r.primary, `synchronous_standby_names = '`+pgrig.StandbyName+`'`)
	r.awaitReplication(1, "sync")
	charges := make(chan struct{}, 2*orders)
	carrier := startCarrier(t, simulator.Faults{Mode: simulator.Lookup, LatencyMS: 20, LatencySpreadMS: 60},
		hooks{charged: func(simulator.Entry) { charges <- struct{}{} }})
	s := newStack(t, carrier, settings{
		class: simulator.Lookup, processing: time.Second, database: r.url(),
		lease: 3 * time.Second, timeout: time.Second,
	})
	s.startAll()
	accepted := make(chan error, 1)
	go func() { accepted <- s.submitAll(1, orders+1) }()
	for range before {
		<-charges
	}
	r.failOver()
	require.NoError(t, <-accepted)
	s.db.Reset()
	require.Empty(t, s.lost())
	require.Equal(t, ended{purchased: orders}, requireTruth(s))
}

// TestFailoverWithoutSynchronousStandby is the control: the same checks see what is lost where commits
// wait for nobody.
func TestFailoverWithoutSynchronousStandby(t *testing.T) {
	t.Parallel()
	const orders = 20
	r := startReplicated(t)
	r.awaitReplication(1, "async")
	carrier := startCarrier(t, simulator.Faults{}, hooks{})
	s := newStack(t, carrier, settings{database: r.url()})
	s.startAll()
	require.NoError(t, s.submitAll(1, orders+1))
	s.awaitSettled()
	rig.Await(t, "the standby has heard of them", func() bool {
		return r.countOn(r.standby, `SELECT count(*) FROM labels`) == orders
	})
	lostSince := time.Now()
	r.configure(r.standby, `primary_conninfo = ''`)
	r.awaitReplication(0, "async")

	require.NoError(t, s.submitAll(orders+1, 2*orders+1))
	s.awaitSettled()
	r.failOver()
	s.db.Reset()
	require.Len(t, s.lost(), orders, "the standby heard of none of them, and their callers were told")
	charges := carrier.charges()
	require.Len(t, charges, 2*orders)
	for _, i := range s.intents() {
		delete(charges, i.Reference)
	}
	require.Len(t, charges, orders, "charges that nothing here explains")

	// The workers notice, and hold the repeated orders until a recovery begins.
	require.NoError(t, s.submitAll(orders+1, 2*orders+1))
	s.awaitCount(1, `SELECT count(*) FROM database_lineage WHERE lost_reason <> ''`)
	require.Equal(t, orders, s.count(`SELECT count(*) FROM label_intents WHERE attempts = 0`))
	s.operate("recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339), "--actor", "ops", "--why", "failover")
	s.awaitCount(2*orders, `SELECT count(*) FROM labels`)
	requireLedger(s, s.intents())
}

func (r *replicated) countOn(c *pgcluster.Cluster, sql string) (n int) {
	r.t.Helper()
	conn, err := pgx.Connect(r.t.Context(), c.URL("postgres"))
	require.NoError(r.t, err)
	require.NoError(r.t, conn.QueryRow(r.t.Context(), sql).Scan(&n))
	require.NoError(r.t, conn.Close(r.t.Context()))
	return n
}
