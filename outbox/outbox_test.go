package outbox

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	dto "github.com/prometheus/client_model/go"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) {
	// A quarter of what is usual, unless the command line says otherwise: a life takes a hundred transactions.
	if err := flag.Set("rapid.checks", "25"); err != nil {
		panic(err)
	}
	test.Main(testdb.Lending{M: m})
}

// testBundle is an outbox on a database of its own, and a carrier that does as it is told.
type testBundle struct {
	t       *testing.T
	db      *pgxpool.Pool
	box     *Outbox
	carrier *fakeCarrier
	buyer   *purchase.Worker
}

type option func(*Config)

// listens makes an outbox hear of what ends, for which it has a connection of its own: few tests need one.
func listens(c *Config) { c.Listen = true }

// setup makes a bundle for a carrier with the given capabilities.
func setup(t *testing.T, caps carrier.Capabilities, options ...option) *testBundle {
	t.Helper()
	db := testdb.New(t)
	return setupOn(t, db, newFakeCarrier(t, caps), options...)
}

// setupOn makes another process, as it were, on the same database and carrier.
func setupOn(t *testing.T, db *pgxpool.Pool, fake *fakeCarrier, options ...option) *testBundle {
	t.Helper()
	cfg := Config{
		Lease:  time.Minute,
		Policy: machine.Policy{MinSpacing: time.Nanosecond},
		// On a machine that does much else at once nothing is quick, and it is no matter here.
		AcceptWait:     time.Minute,
		AccountRefresh: time.Nanosecond,
		ManualDispatch: true,
		Logger:         zaptest.NewLogger(t),
		Metrics:        NewMetrics(prometheus.NewRegistry()),
		Now:            time.Now,
	}
	for _, opt := range options {
		opt(&cfg)
	}
	ctx := context.WithoutCancel(t.Context())
	box, err := New(ctx, db, cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(ctx)) })
	buyer, err := box.Purchases.NewWorker(map[string]purchase.Account{"sim": {Carrier: fake, Timeout: cfg.Lease / 3}})
	require.NoError(t, err)
	return &testBundle{t: t, db: db, box: box, carrier: fake, buyer: buyer}
}

func settleWithoutKey(ctx context.Context, box *Outbox, s settle.Settlement) error {
	_, err := box.Settlements.Settle(ctx, settle.Key{}, s, nil)
	return err
}

// requeueOrphans runs both tasks that give unfinished work a live job, and returns how many jobs they restored.
func requeueOrphans(ctx context.Context, box *Outbox) (int, error) {
	revived, err := box.Maintenance.ReviveJobs(ctx)
	replaced, replaceErr := box.Maintenance.ReplaceLostJobs(ctx)
	return revived + replaced, errors.Join(err, replaceErr)
}

func recoveries(box *Outbox) recovery.Store { return recovery.Store{DB: box.db} }

// orders makes order ids that are unique in a test's database and beyond.
var orders atomic.Int64

// submission is a valid request with a key and a parcel of its own.
func submission() accept.Submission {
	n := orders.Add(1)
	s := accept.Submission{
		CallerID:  "fulfilment",
		Key:       fmt.Sprintf("label:%d:1:v1", n),
		RequestID: fmt.Sprintf("request-%d", n),
		Parcel:    query.Parcel{OrderID: n, ParcelNo: 1, LabelVersion: 1},
		Carrier:   "sim",
		Shipment: carrier.Shipment{
			Service: "ground", WeightG: 1450, Format: carrier.PDF,
			ShipFrom: carrier.Address{Name: "Dock 4", Street1: "1 Main St", City: "Springfield", PostalCode: "62701", Country: "US"},
			ShipTo:   carrier.Address{Name: "A B", Street1: "2 Elm St", City: "Shelbyville", PostalCode: "62565", Country: "US"},
		},
	}
	return withBody(s, "body of "+s.Key)
}

// withBody gives a submission the fingerprint of another body.
func withBody(s accept.Submission, body string) accept.Submission {
	s.Fingerprint = sha256.Sum256([]byte(body))
	return s
}

func (b *testBundle) accept(s accept.Submission) accept.Answer {
	b.t.Helper()
	a, err := b.box.Orders.Accept(b.t.Context(), s)
	require.NoError(b.t, err)
	return a
}

// accepted accepts a new submission and returns its intent.
func (b *testBundle) accepted() (accept.Submission, uuid.UUID) {
	b.t.Helper()
	s := submission()
	a := b.accept(s)
	require.Equal(b.t, accept.Accepted, a.Kind)
	return s, a.IntentID
}

// attempted accepts a new submission and runs its first attempt, which must not ask for a retry.
func (b *testBundle) attempted() uuid.UUID {
	b.t.Helper()
	_, id := b.accepted()
	require.NoError(b.t, b.work(id))
	return id
}

// work runs one attempt and returns what River is told. A parked intent first gets a round of the dispatcher.
func (b *testBundle) work(id uuid.UUID) error {
	b.t.Helper()
	var parked bool
	if b.db.QueryRow(b.t.Context(), `SELECT true FROM dispatch_tickets WHERE work_id = $1`, id).Scan(&parked) == nil {
		require.NoError(b.t, b.box.Dispatch(b.t.Context()))
	}
	return b.buyer.Work(b.t.Context(), jobOf(b.t.Context(), b.db, id))
}

// jobOf is the job that rings for an intent, as River hands it out; or one that is lost already.
func jobOf(ctx context.Context, db *pgxpool.Pool, id uuid.UUID) *river.Job[jobs.BuyLabel] {
	row := &rivertype.JobRow{Attempt: 1}
	// Without an answer there is none.
	args := jobs.BuyLabel{IntentID: id, Carrier: "sim"}
	_ = db.QueryRow(ctx, `
		SELECT id, coalesce(args -> 'resumed', '{}') FROM river_job WHERE args ->> 'intent_id' = $1 AND finalized_at IS NULL`, id.String()).
		Scan(&row.ID, &args.Resumed)
	return &river.Job[jobs.BuyLabel]{JobRow: row, Args: args}
}

// workUntilSettled runs attempts as River would, without its pauses.
func (b *testBundle) workUntilSettled(id uuid.UUID) {
	b.t.Helper()
	for range 30 {
		if b.work(id) == nil {
			return
		}
	}
	b.t.Fatalf("label intent %s did not settle in 30 attempts", id)
}

// workEvery runs attempts until one ends the job or the limit is reached. It ages the intent by interval after each retry.
func (b *testBundle) workEvery(id uuid.UUID, interval time.Duration, limit int) {
	b.t.Helper()
	for range limit {
		if b.work(id) == nil {
			return
		}
		b.age(id, interval)
	}
}

// row is an intent as the tests look at it.
type row struct {
	State        machine.State
	SettledBy    machine.Settler
	Attempts     int
	Calls        int
	OpenCalls    int
	Refusals     int
	Deferrals    int
	EmptyLookups int
	Leased       bool
	KeyState     string
	Labels       int
	Jobs         int
}

func (b *testBundle) row(id uuid.UUID) row {
	b.t.Helper()
	var r row
	require.NoError(b.t, b.db.QueryRow(b.t.Context(), `
		SELECT i.state, coalesce(i.settled_by, ''), i.attempts, i.calls, i.open_calls, i.refusals,
			i.deferrals, i.empty_lookups, coalesce(k.locked_until > clock_timestamp(), false), coalesce(k.state, 'purged'),
			(SELECT count(*) FROM labels AS l WHERE l.intent_id = i.intent_id),
			(SELECT count(*) FROM river_job AS j WHERE (j.args ->> 'intent_id')::uuid = i.intent_id)
		FROM label_intents AS i
		LEFT JOIN idempotency_keys AS k ON k.caller_id = i.caller_id AND k.idem_key = i.idem_key
		WHERE i.intent_id = $1`, id).Scan(&r.State, &r.SettledBy, &r.Attempts, &r.Calls, &r.OpenCalls,
		&r.Refusals, &r.Deferrals, &r.EmptyLookups, &r.Leased, &r.KeyState, &r.Labels, &r.Jobs))
	return r
}

// count runs a query that returns one number.
func (b *testBundle) count(sql string, args ...any) int {
	b.t.Helper()
	return testdb.Value[int](b.t, b.db, sql, args...)
}

func (b *testBundle) exec(sql string, args ...any) {
	b.t.Helper()
	testdb.Exec(b.t, b.db, sql, args...)
}

// expireLease lets an intent's lease end now, as the database's clock would.
func (b *testBundle) expireLease(id uuid.UUID) {
	b.t.Helper()
	b.exec(`
		UPDATE idempotency_keys AS k SET locked_until = clock_timestamp() - interval '1 millisecond'
		FROM label_intents AS i
		WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key
			AND k.lease_token IS NOT NULL`, id)
}

// age moves everything an intent has done into the past.
func (b *testBundle) age(id uuid.UUID, by time.Duration) {
	b.t.Helper()
	b.exec(`
		UPDATE label_intents SET
			first_called_at = first_called_at - $2::interval,
			last_call_until = last_call_until - $2::interval,
			last_lookup_at = last_lookup_at - $2::interval,
			not_before = not_before - $2::interval
		WHERE intent_id = $1`, id, by.String())
	b.exec(`UPDATE carrier_accounts SET 
		throttled_at = throttled_at - $1::interval, throttled_until = throttled_until - $1::interval, trial_at = trial_at - $1::interval`, by.String())
	b.exec(testdb.AgeBreakers, by)
}

// warm gives the account a lasting record of readable responses, so that its purchases need no permit.
func (b *testBundle) warm() {
	b.t.Helper()
	b.exec(`INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', jsonb_build_object('trust', 2000, 'trust_at', now() + interval '1 day'))`)
}

// batches is how many flushes a step has begun.
func (b *testBundle) batches(step string) uint64 {
	b.t.Helper()
	var m dto.Metric
	require.NoError(b.t, b.box.cfg.Metrics.batchSize.WithLabelValues(step).(prometheus.Histogram).Write(&m))
	return m.GetHistogram().GetSampleCount()
}

func value(c prometheus.Collector) float64 { return testutil.ToFloat64(c) }

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

// claim takes a lease as a job does, without sending anything.
func (o *Outbox) claim(ctx context.Context, id uuid.UUID, account carrier.Carrier) (intent.Claim, error) {
	c, err := o.intents.Claim(ctx, o.Purchases.ClaimRequest(id, fullPass(account)))
	if err != nil {
		return intent.Claim{}, err
	}
	return *c, nil
}

// claim asks for the lease of an intent at the bundle's carrier.
func (b *testBundle) claim(id uuid.UUID) intent.Claim {
	b.t.Helper()
	c, err := b.box.claim(b.t.Context(), id, b.carrier)
	require.NoError(b.t, err)
	return c
}

// claimRequest asks for a lease at the bundle's carrier, with a new token.
func (b *testBundle) claimRequest(id uuid.UUID) intent.ClaimRequest {
	return b.box.Purchases.ClaimRequest(id, fullPass(b.carrier))
}

// fullPass allows any step at an account.
func fullPass(account carrier.Carrier) *purchase.Pass {
	return &purchase.Pass{Account: purchase.Account{Carrier: account}, Permit: &dispatch.Permit{Purchase: true}}
}
