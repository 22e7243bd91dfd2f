package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// settings are what tests choose of a stack; the zero value is a good one.
type settings struct {
	// class is what carriers.yaml says of the carrier; keyed if empty. The carrier itself is told
	// by its faults.
	class simulator.Mode

	// lease and timeout bound an attempt and its call; the rig's long defaults if zero.
	lease, timeout time.Duration

	// processing is how long a purchase may take effect after we stopped waiting; 3 s if zero.
	processing time.Duration

	// database is where the database is; a fresh one if empty.
	database string

	// key is the caller's API key; a new one if empty. The current code cannot create one in a released schema.
	key string

	// connections is each program's pool size; 2 if zero.
	connections int

	// pooled puts a PgBouncer between the programs and the database.
	pooled bool

	// cuttable puts a link between them, which the stack's database can be taken away by.
	cuttable bool

	// carriers is the path of carriers.yaml; one with the stack's carrier alone if empty.
	carriers string

	// env is more of the programs' environment.
	env []string
}

// stack is one service: a database, a carrier, and any number of programs between them.
type stack struct {
	t       *testing.T
	env     []string
	db      *pgxpool.Pool
	carrier *carrierBox
	key     string // the caller's API key
	client  *http.Client

	// database is the programs' way to it, if the settings want one that can be cut.
	database *link

	// roles maps a program to its restricted database role. Without an entry it runs as the owner.
	roles map[string]string

	// turn spreads requests over the APIs.
	turn atomic.Uint64

	mu   sync.Mutex
	apis []*process

	// programs are all that were started, also those that have ended.
	programs []*process

	// heard is every answer that a client has got, by idempotency key; orders is what it had sent.
	heard  map[string][]answer
	orders map[string]order
}

// newStack makes a service without any programs running yet.
func newStack(t *testing.T, c *carrierBox, s settings) *stack {
	t.Helper()
	// The pooler always connects as the owner, and so do tests that bring their own server.
	restricted := s.database == "" && !s.pooled && !*allPooled
	if s.database == "" {
		s.database = testdb.URL(t)
	}
	st := &stack{
		t:       t,
		db:      testdb.Pool(t, s.database+"&application_name=witness"),
		carrier: c,
		heard:   map[string][]answer{},
		orders:  map[string]order{},
	}
	if restricted {
		st.restrict()
	}
	if s.carriers == "" {
		s.carriers = writeCarriers(t, c.url, s.class, cmp.Or(s.processing, 3*time.Second))
	}
	if s.pooled || *allPooled {
		s.database = pgrig.PgBouncer(t, s.database)
		s.env = append(s.env, "WAYBILL_DB_POOLER=transaction")
	}
	if s.cuttable {
		u, err := url.Parse(s.database)
		require.NoError(t, err)
		st.database = newLink(t, u.Host)
		u.Host = st.database.listen
		s.database = u.String()
	}
	// Many stacks share one Postgres, and a new session plans every statement anew.
	st.env = append(rig.Settings(fmt.Sprintf("%s&pool_max_conns=%d", s.database, cmp.Or(s.connections, 2)), s.carriers,
		"WAYBILL_LEASE="+cmp.Or(s.lease, rig.Lease).String(),
		"WAYBILL_CARRIER_TIMEOUT="+cmp.Or(s.timeout, rig.CarrierTimeout).String(),
		"WAYBILL_MAX_WORKERS=100",
		// A machine that runs all these tests at once is slow, and that is not what they are about.
		"WAYBILL_ACCEPT_WAIT=30s",
	), s.env...)
	t.Cleanup(st.explain)
	transport := &http.Transport{MaxIdleConnsPerHost: 128}
	t.Cleanup(transport.CloseIdleConnections)
	st.client = &http.Client{Transport: transport, Timeout: 40 * time.Second}
	if st.key = s.key; st.key == "" {
		st.key = st.createKey("fulfilment")
	}
	return st
}

// endlessDoubt keeps a blind account selling in a test that loses many of its responses on purpose.
const endlessDoubt = ", doubt_budget: 1000"

// writeCarriers writes carriers.yaml with one carrier, of the reference protocol.
func writeCarriers(t *testing.T, url string, class simulator.Mode, processing time.Duration) string {
	t.Helper()
	entry := fmt.Sprintf("{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: %s", url, cmp.Or(class, simulator.Keyed))
	if class != simulator.Blind {
		entry += ", lookup_processing: " + processing.String()
	} else {
		entry += endlessDoubt
	}
	return writeEntries(t, "sim", entry+"}")
}

// writeEntries writes carriers.yaml with these carriers, one of which is the default.
func writeEntries(t *testing.T, standard string, entries ...string) string {
	t.Helper()
	return testfile.Temp(t, "carriers.yaml", `
default_carrier: `+standard+`
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: "89501", country: US,
  phone: "7755550100", email: dock@example.com}
carriers:
  - `+strings.Join(entries, "\n  - ")+"\n")
}

// createKey makes a caller's API key.
func (s *stack) createKey(name string) string {
	s.t.Helper()
	return s.createKeyFor(name, "labels:write", "labels:read")
}

func (s *stack) createKeyFor(name string, scopes ...string) string {
	s.t.Helper()
	allowed, err := caller.ParseScopes(scopes)
	require.NoError(s.t, err)
	key, err := caller.New(s.db, time.Now).Create(s.t.Context(), name, allowed, 0)
	require.NoError(s.t, err)
	return key.Reveal()
}

// operate runs a command of api's and returns what it prints.
func (s *stack) operate(args ...string) string {
	s.t.Helper()
	out, err := launcher(binaries, s.env).Run(s.t.Context(), "api", args...)
	require.NoError(s.t, err)
	return out
}

// startAPI starts an API and returns when it can serve; clients use it from now on.
func (s *stack) startAPI() *process {
	s.t.Helper()
	return s.join(start(s.t, s.envOf("api"), "api", "serve"))
}

// startWorker starts a worker and returns when it works.
func (s *stack) startWorker() *process { return s.startWorkerWith() }

func (s *stack) startWorkerWith(env ...string) *process {
	s.t.Helper()
	return s.join(start(s.t, append(s.envOf("worker"), env...), "worker"))
}

// startPatientWorker overrides the stack's short lease and timeout, for calls that must not time out.
func (s *stack) startPatientWorker() *process {
	s.t.Helper()
	return s.startWorkerWith("WAYBILL_LEASE="+rig.Lease.String(), "WAYBILL_CARRIER_TIMEOUT="+rig.CarrierTimeout.String())
}

// join waits until an API or a worker is ready, and adds it to the stack.
func (s *stack) join(p *process) *process {
	s.t.Helper()
	require.NoError(s.t, p.AwaitService(s.t.Context()))
	p.awaitReady()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.programs = append(s.programs, p)
	if p.URL != "" {
		s.apis = append(s.apis, p)
	}
	return p
}

// startAll starts two APIs and two workers.
func (s *stack) startAll() {
	s.t.Helper()
	s.startAPI()
	s.startAPI()
	s.startWorker()
	s.startWorker()
}

// api is the API whose turn it is among those that run.
func (s *stack) api() *process {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := uint64(len(s.apis))
	first := s.turn.Add(1)
	for i := range n {
		if p := s.apis[(first+i)%n]; p.Running() {
			return p
		}
	}
	return s.apis[0]
}

// count asks the database for a number.
func (s *stack) count(query string) int {
	s.t.Helper()
	return testdb.Value[int](s.t, s.db, query)
}

// awaitCount waits until the database gives the number.
func (s *stack) awaitCount(want int, query string) {
	s.t.Helper()
	rig.Drain(s.t, fmt.Sprintf("%s is %d", query, want), func() int {
		got := s.count(query)
		return max(got-want, want-got)
	})
}

// warm gives the account a record of readable responses, so that only the workers limit its calls in flight.
func (s *stack) warm() {
	s.t.Helper()
	s.exec(`
		INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', jsonb_build_object('trust', 2000, 'trust_at', now() + interval '1 day'))`)
}

// keepJobs has every job that is deleted from now on kept in the table done_jobs, as it was last.
func (s *stack) keepJobs() {
	s.t.Helper()
	s.exec(`
		CREATE TABLE done_jobs AS TABLE river_job WITH NO DATA;
		CREATE FUNCTION keep_job() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
		BEGIN
			INSERT INTO done_jobs VALUES (OLD.*);
			RETURN OLD;
		END $$;
		CREATE TRIGGER keep_job BEFORE DELETE ON river_job FOR EACH ROW EXECUTE FUNCTION keep_job()`)
}

// explain shows, of a test that failed, what the service wrote down about its carrier calls.
func (s *stack) explain() {
	if !s.t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), rig.Patience)
	defer cancel()
	var text string
	err := s.db.QueryRow(ctx, `
		SELECT coalesce(string_agg(concat_ws(' ', n, kind, outcome, reason, carrier_code, carrier_message), E'\n'), 'none')
		FROM (
			SELECT count(*) AS n, kind, outcome, reason, carrier_code, carrier_message
			FROM carrier_calls
			GROUP BY kind, outcome, reason, carrier_code, carrier_message
			ORDER BY n DESC
			LIMIT 30
		) AS c`).Scan(&text)
	s.t.Logf("the evidence (%v):\n%s", err, text)
}
