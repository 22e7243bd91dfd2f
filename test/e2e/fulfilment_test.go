package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// buildFulfilment builds examples/caller for the tests that need it.
var buildFulfilment = sync.OnceValue(func() error { return build(filepath.Join(binaries, "fulfilment"), "./examples/caller") })

// fulfilment is examples/caller with its own database and its own Waybill. The example has no test hooks: the test
// stops it with triggers in its database, and with a proxy in front of the API.
type fulfilment struct {
	t       *testing.T
	waybill *stack
	db      *pgxpool.Pool
	env     []string

	// intercept, if set, handles the example's requests. Calling forward sends the request to Waybill.
	intercept atomic.Pointer[interceptor]

	mu   sync.Mutex
	sent []sentOrder
}

type interceptor func(w http.ResponseWriter, r *http.Request, forward func(prefer string) answer)

type sentOrder struct{ key, body string }

// newFulfilment starts Waybill's API and worker, and gives the example an empty database.
func newFulfilment(t *testing.T, faults simulator.Faults, s settings) *fulfilment {
	t.Helper()
	require.NoError(t, buildFulfilment())
	database := testdb.Empty(t)
	f := &fulfilment{t: t, waybill: newStack(t, startCarrier(t, faults, hooks{}), s), db: testdb.Pool(t, database)}
	f.waybill.startAPI()
	f.waybill.startWorker()
	proxy := httptest.NewServer(f)
	t.Cleanup(proxy.Close)
	f.env = []string{"FULFILMENT_DATABASE_URL=" + database, "WAYBILL_URL=" + proxy.URL, "WAYBILL_API_KEY=" + f.waybill.key}
	return f
}

// ServeHTTP is the proxy. It records every order that the example sends.
func (f *fulfilment) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // The example was killed.
	}
	order := sentOrder{key: r.Header.Get("Idempotency-Key"), body: string(body)}
	forward := func(prefer string) answer {
		got, err := f.post(r.Context(), order, prefer)
		if err != nil {
			return answer{status: http.StatusBadGateway}
		}
		return got
	}
	intercept := f.intercept.Load()
	f.mu.Lock()
	f.sent = append(f.sent, order)
	f.mu.Unlock()
	if intercept != nil {
		(*intercept)(w, r, forward)
		return
	}
	relay(w, forward(r.Header.Get("Prefer")))
}

func (f *fulfilment) post(ctx context.Context, o sentOrder, prefer string) (answer, error) {
	return f.waybill.do(ctx, http.MethodPost, f.waybill.api().URL+"/v1/labels", o.body,
		"Content-Type", "application/json", "Idempotency-Key", o.key, "Prefer", prefer)
}

func relay(w http.ResponseWriter, a answer) {
	w.Header().Set("Content-Type", a.header.Get("Content-Type"))
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // The example may have been killed.
}

func (f *fulfilment) interceptWith(i interceptor) { f.intercept.Store(&i) }

func (f *fulfilment) orders() []sentOrder {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.sent)
}

// withParcel creates the example's tables, parcel 1 of order 3001, and a table that records each write of a result.
func (f *fulfilment) withParcel() *fulfilment {
	f.t.Helper()
	f.run("setup")
	f.exec(`
		INSERT INTO orders VALUES (3001, 'ground', '{"name": "Ada Jones", "street1": "12 Elm Street",
			"city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}');
		INSERT INTO parcels (order_id, parcel_no, weight_g) VALUES (3001, 1, 1450);
		CREATE TABLE writes (request_id bigint);
		CREATE FUNCTION record_write() RETURNS trigger LANGUAGE plpgsql AS $$
			BEGIN INSERT INTO writes VALUES (NEW.request_id); RETURN NEW; END $$;
		CREATE TRIGGER record_write AFTER UPDATE ON label_requests FOR EACH ROW EXECUTE FUNCTION record_write()`)
	return f
}

func (f *fulfilment) start(args ...string) *process { return start(f.t, f.env, "fulfilment", args...) }

// run runs a command that must succeed.
func (f *fulfilment) run(args ...string) {
	f.t.Helper()
	f.start(args...).awaitEnd()
}

// requireFailure runs a command that must fail with the message.
func (f *fulfilment) requireFailure(message string, args ...string) {
	f.t.Helper()
	p := f.start(args...)
	rig.Await(f.t, "the command ends", func() bool { return !p.Running() })
	require.Equal(f.t, 1, p.Wait().ExitCode())
	require.Contains(f.t, p.log(), message)
}

func (f *fulfilment) exec(sql string, args ...any) {
	f.t.Helper()
	testdb.Exec(f.t, f.db, sql, args...)
}

// column returns the only column of a query.
func (f *fulfilment) column(query string) []string {
	f.t.Helper()
	return testdb.Column[string](f.t, f.db, query)
}

func (f *fulfilment) holds(condition string) bool {
	f.t.Helper()
	return f.column("SELECT (" + condition + ")::text")[0] == "true"
}

func (f *fulfilment) editAddress(field, value string) {
	f.t.Helper()
	f.exec(`UPDATE orders SET ship_to = ship_to || jsonb_build_object($1::text, $2::text)`, field, value)
}

// awaitCompletion waits until all jobs have completed, and meanwhile skips the delays of snoozed and retried jobs.
func (f *fulfilment) awaitCompletion() {
	f.t.Helper()
	rig.Await(f.t, "all jobs complete", func() bool {
		f.exec(`UPDATE fulfilment_jobs.river_job SET state = 'available', scheduled_at = now() WHERE state IN ('scheduled', 'retryable')`)
		return f.holds(`NOT EXISTS (SELECT FROM fulfilment_jobs.river_job WHERE state <> 'completed')`)
	})
}

// pause makes a statement of the example wait in a trigger. The trigger is given without its name and its function.
// The returned function waits until a session has stopped there, kills p, and then either lets the statement finish or aborts it.
func (f *fulfilment) pause(kind, trigger string) (kill func(p *process, finish bool)) {
	f.t.Helper()
	lock, err := f.db.Begin(f.t.Context())
	require.NoError(f.t, err)
	f.t.Cleanup(func() { _ = lock.Rollback(f.t.Context()) }) // It has ended unless the test failed.
	testdb.Exec(f.t, lock, `SELECT pg_advisory_xact_lock(1)`)
	f.exec(fmt.Sprintf(`
		CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$
			BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END $$;
		CREATE %s pause %s EXECUTE FUNCTION pause()`, kind, trigger))
	const paused = ` FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'advisory'`
	return func(p *process, finish bool) {
		rig.Await(f.t, "the example reaches the trigger", func() bool { return f.holds(`EXISTS (SELECT` + paused + `)`) })
		p.Kill()
		if !finish {
			f.exec(`SELECT pg_terminate_backend(pid, 30000)` + paused)
		}
		require.NoError(f.t, lock.Rollback(f.t.Context()))
		f.exec(`DROP FUNCTION pause CASCADE`) // This waits for the paused transaction to end.
	}
}

// requireResults checks the requests' versions and states, and that each result was written once. It also checks that the
// stored labels are exactly those in the carrier's ledger.
func (f *fulfilment) requireResults(want ...string) {
	f.t.Helper()
	require.Equal(f.t, want, f.column(`SELECT label_version || ' ' || state FROM label_requests ORDER BY request_id`))
	require.ElementsMatch(f.t, f.column(`SELECT request_id::text FROM label_requests`), f.column(`SELECT request_id::text FROM writes`))
	require.ElementsMatch(f.t, f.charged(), f.column(`SELECT tracking_no FROM label_requests WHERE state = 'purchased'`))
}

// charged returns the tracking number of each charge in the carrier's ledger, once Waybill has finished all its orders.
func (f *fulfilment) charged() []string {
	f.t.Helper()
	f.waybill.awaitSettled()
	var numbers []string
	for _, entries := range f.waybill.carrier.charges() {
		for _, e := range entries {
			numbers = append(numbers, e.TrackingNo)
		}
	}
	return numbers
}

// requireOneLabel checks that the parcel has one label, and that every attempt sent the same key and body.
func (f *fulfilment) requireOneLabel() {
	f.t.Helper()
	f.requireResults("1 purchased")
	orders := slices.Compact(f.orders())
	require.Len(f.t, orders, 1)
	require.Equal(f.t, "label:example/3001:1:v1", orders[0].key)
	require.Contains(f.t, orders[0].body, "12 Elm Street")
	require.Contains(f.t, orders[0].body, `"first_sent_at"`)
	require.True(f.t, f.holds(`SELECT (body->>'first_sent_at')::timestamptz = packed_at FROM label_requests NATURAL JOIN parcels`))
	require.Equal(f.t, []string{"request_id"}, f.column(`SELECT DISTINCT jsonb_object_keys(args) FROM fulfilment_jobs.river_job`))
}
