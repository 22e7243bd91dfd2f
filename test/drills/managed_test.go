//go:build drills

package drills

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/seaweed"
	"waybill/test/stack"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// managed is an installation on a stand-in for a managed service. Its owner is no superuser, and one name leads to
// whichever server is the primary. Its carrier honours no key, so that a second purchase shows in the ledger.
type managed struct {
	*site

	config    managedConfig
	name      *pgrig.Endpoint
	lastOrder int
}

// managedConfig says which evidence an installation has.
type managedConfig struct {
	declared bool
	store    *seaweed.Server

	// aurora forbids the WAL functions.
	aurora bool

	// neon names the storage in the setting neon.timeline_id.
	neon bool
}

func newManaged(t *testing.T, config managedConfig) *managed {
	t.Helper()
	account := stack.Kind{Name: "sim", Service: "ground", Class: simulator.Lookup}
	m := &managed{config: config, site: &site{
		cluster: pgrig.Archiving(t), a: stack.StartSimulator(t, account), b: stack.StartSimulator(t, account),
		s3: config.store, prefix: strings.ReplaceAll(t.Name(), "/", "-"),
	}}
	pgrig.Exec(t, m.cluster, `CREATE ROLE owner LOGIN`, `CREATE DATABASE waybill OWNER owner`)
	if config.aurora {
		asSuperuser(t, m.cluster, `REVOKE EXECUTE ON FUNCTION pg_current_wal_lsn, pg_current_wal_insert_lsn,
			pg_last_wal_receive_lsn, pg_last_wal_replay_lsn, pg_walfile_name FROM PUBLIC`)
	}
	if config.neon {
		asSuperuser(t, m.cluster, `ALTER DATABASE waybill SET neon.timeline_id = 'a'`)
	}
	env := []string{fmt.Sprint("WAYBILL_DB_SYNCHRONOUS_STORAGE=", config.declared)}
	if config.store != nil {
		env = append(env, "WAYBILL_DOCUMENT_STORE="+m.store(m.prefix), "AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	}
	m.name = pgrig.NewEndpoint(t, m.cluster)
	m.Stack = stack.New(t, ownerURL(m.name.Address()), stack.Current, m.carriers("a", ""), env...)
	m.ShortenLease()
	m.Restart(stack.Current)
	m.resumes()
	if config.store != nil {
		m.awaitUploads()
	}
	return m
}

func serverAddress(c *pgcluster.Cluster) string { return fmt.Sprint("127.0.0.1:", c.Port()) }

func ownerURL(address string) string {
	return "postgres://owner@" + address + "/waybill?sslmode=disable"
}

func asSuperuser(t *testing.T, c *pgcluster.Cluster, statements ...string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), c.URL("waybill"))
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close(t.Context())) }()
	for _, sql := range statements {
		testdb.Exec(t, conn, sql)
	}
}

// leadTo makes the name lead to another server.
func (m *managed) leadTo(c *pgcluster.Cluster) {
	m.T.Helper()
	m.name.Disconnect()
	m.name.MoveTo(c)
	m.cluster = c
	m.DB.Reset()
}

// standby starts a standby, and waits until the primary streams to it.
func (m *managed) standby(synchronous bool) *pgcluster.Cluster {
	m.T.Helper()
	standby := pgrig.Standby(m.T, m.cluster)
	m.AwaitTrue(`EXISTS (SELECT FROM pg_stat_replication WHERE application_name = '` + pgrig.StandbyName + `')`)
	if synchronous {
		pgrig.Set(m.T, m.cluster, "synchronous_standby_names", pgrig.StandbyName)
		m.AwaitTrue(`(SELECT synchronous FROM database_lineage)`)
	}
	m.resumes()
	return standby
}

// promote stops the primary, and replaces it with its standby.
func (m *managed) promote(standby *pgcluster.Cluster, mode pgcluster.StopMode) {
	m.T.Helper()
	m.cluster.Stop(mode)
	pgrig.Promote(m.T, standby)
	m.leadTo(standby)
}

// age makes a server's data look as if every process had stopped the given time ago.
func age(t *testing.T, c *pgcluster.Cluster, interval string) {
	t.Helper()
	ago := ` - interval '` + interval + `'`
	asSuperuser(t, c, `UPDATE database_lineage SET seen_at = seen_at`+ago, `UPDATE lineage_witnesses SET seen_at = seen_at`+ago,
		`UPDATE document_stores SET checked_at = checked_at`+ago)
}

func (m *managed) next() stack.Order {
	m.lastOrder++
	return stack.SimKind.Order(m.lastOrder)
}

// resumes requires that a new order gets its label within 30 seconds, and that every label was bought once.
func (m *managed) resumes() {
	m.T.Helper()
	o, began := m.next(), time.Now()
	awaitPromptly(m.Stack, "purchases resume", func() bool { return m.Post(o).Status == http.StatusCreated })
	m.T.Logf("order %d had its label after %s", m.lastOrder, time.Since(began).Round(100*time.Millisecond))
	m.AwaitTrue(`NOT EXISTS (SELECT FROM label_intents WHERE finished_at IS NULL)`)
	m.requireOnce()
}

// underLoad runs an event while orders arrive, and then repeats each order until it has its label.
func (m *managed) underLoad(event func()) {
	m.T.Helper()
	orders := make([]stack.Order, 100)
	for i := range orders {
		orders[i] = m.next()
	}
	var sending sync.WaitGroup
	started := make(chan struct{})
	sending.Go(func() {
		for i, o := range orders {
			if m.Post(o); i == 10 {
				close(started)
			}
		}
	})
	<-started
	event()
	sending.Wait()
	for _, o := range orders {
		m.Await(o.Key+" is bought", func() bool { return m.Post(o).Status == http.StatusCreated })
	}
}

// holds requires that a lost order is not bought again, that the status suggests the given command, and that a
// recovery then finds the label.
func (m *managed) holds(lost stack.Order, command string) {
	m.T.Helper()
	ledger := m.ledger()
	m.Await("the API accepts the order", func() bool { return m.Post(lost).Status < http.StatusInternalServerError })
	m.AwaitWaiting(lost, "lost_commits")
	beats := 5
	if m.config.store != nil {
		beats = 22 // A marker that confirms the database does so within 20 seconds.
	}
	m.AwaitTrue(fmt.Sprint(`EXISTS (SELECT FROM worker_heartbeats WHERE seen_at > pg_postmaster_start_time() AND beats >= `, beats, `)`))
	require.Equal(m.T, ledger, m.ledger())
	require.Contains(m.T, m.Run(0, "api", "recovery", "status"), "\n    waybill recovery "+command)
	require.Contains(m.T, m.doctor(), "FAIL  lineage: purchases are stopped")

	m.operate(0, "api", "recovery", "begin", "--lost-since", m.Query(`SELECT to_json(named_at) #>> '{}' FROM installation`)[0])
	require.Equal(m.T, m.config.store != nil, strings.Contains(m.Run(0, "api", "recovery", "status"), "waybill documents take-over"))
	m.Finish(lost, http.StatusCreated)
	require.Equal(m.T, ledger, m.ledger())
}

// lose buys a label that the caller then makes the database forget.
func (m *managed) lose() stack.Order {
	m.T.Helper()
	m.resumes()
	return stack.SimKind.Order(m.lastOrder)
}

// doctor returns the report. Its exit status is ignored, because test clusters run without fsync.
func (m *managed) doctor() string {
	out, _ := m.Command(stack.Current, "waybill", "doctor", "--timeout=2m").Output()
	return string(out)
}

// refusals counts the statements that the server has refused for lack of a privilege.
func (m *managed) refusals() int {
	log := testfile.Read(m.T, filepath.Join(m.cluster.Dir(), "log"))
	return strings.Count(log, "ERROR:  permission denied")
}
