package outage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/search"
	"waybill/simulator"
	"waybill/test/accounts"
	"waybill/test/simbench"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

// world is one worker with an account and a healthy alternative. It runs the purchase and search jobs in place of River,
// whose timers use the real clock.
type world struct {
	*clock
	t        *testing.T
	gateway  *gateway
	spare    *simulator.Server
	metrics  *prometheus.Registry
	box      *outbox.Outbox
	buyer    *purchase.Worker
	searcher *search.Searcher

	// alternative makes new orders name the spare account as their second choice.
	alternative bool
	orders      []accept.Submission

	// reviews holds the orders that have needed review at any time. waiting counts the other unfinished ones.
	reviews map[string]bool
	waiting int
}

func newWorld(t *testing.T, a account) *world {
	t.Helper()
	w := &world{t: t, clock: newClock(t), metrics: prometheus.NewRegistry(), reviews: map[string]bool{}}
	sim, _ := testsim.Start(t, simulator.Config{Now: w.now, Faults: simulator.Faults{Mode: a.mode}})
	w.gateway = newGateway(t, sim, a, w.now)
	var spareURL string
	w.spare, spareURL = testsim.Start(t, simulator.Config{Now: w.now})
	served, leases := map[string]purchase.Account{}, map[string]time.Duration{}
	served[a.name], leases[a.name] = a.load(t, w.gateway.server.URL, w.now)
	served[spare.name], leases[spare.name] = spare.load(t, spareURL, w.now)
	w.gateway.timeout = served[a.name].Timeout

	ctx := context.WithoutCancel(t.Context())
	var err error
	w.box, err = outbox.New(ctx, w.db, outbox.Config{
		Leases: leases, ManualDispatch: true, Now: w.now, Logger: zap.NewNop(), Metrics: outbox.NewMetrics(w.metrics),
	})
	require.NoError(t, err)
	t.Cleanup(func() {
		w.gateway.drain()
		require.NoError(t, w.box.Close(ctx))
	})
	w.buyer, err = w.box.Purchases.NewWorker(served)
	require.NoError(t, err)
	w.searcher = w.box.NewSearcher(served)
	return w
}

// The simulator refuses an undeliverable street definitely. It responds to an unratable one as in an unexplained outage.
const (
	good          = "12 Fable Street"
	undeliverable = "1 Undeliverable Street"
	unratable     = "1 Unratable Street"
)

func shipment(a account, street string) carrier.Shipment {
	s := simbench.Shipment(cmp.Or(accounts.Ground[a.kind], "ground"))
	s.ShipTo.Street1, s.Format, s.MaxCostCents = street, carrier.ZPL, nil
	return s
}

// start runs a task in the background. The clock stands still until the task ends or has a purchase in flight.
func (w *world) start(task func() error) {
	w.gateway.active.Go(func() {
		if err := task(); err != nil {
			w.t.Error(err)
		}
	})
}

// order submits n orders at once.
func (w *world) order(n int, street string) { w.submit(n, street, func(*accept.Submission) {}) }

func (w *world) submit(n int, street string, change func(*accept.Submission)) {
	for range n {
		id := len(w.orders) + 1
		key := strconv.Itoa(id)
		s := accept.Submission{
			CallerID: "shop", Key: key, RequestID: key, Fingerprint: sha256.Sum256([]byte(key)),
			Parcel:  query.Parcel{OrderID: int64(id), ParcelNo: 1, LabelVersion: 1},
			Carrier: w.gateway.account.name, Shipment: shipment(w.gateway.account, street),
		}
		if w.alternative {
			s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: spare.name, Shipment: shipment(spare, street)}}}
		}
		change(&s)
		w.orders = append(w.orders, s)
		w.start(func() error {
			_, err := w.box.Orders.Accept(w.t.Context(), s)
			return err
		})
	}
	w.gateway.active.Wait()
	w.waiting += n
}

// run advances the clock by d, or until done returns true. While nothing happens, it takes steps of the length idle.
func (w *world) run(d, idle time.Duration, done func() bool) {
	for end := w.now().Add(d); w.now().Before(end) && (done == nil || !done()); {
		step := idle
		if w.step() {
			step = latency
		}
		w.set(w.t, w.now().Add(min(step, end.Sub(w.now()))))
	}
}

func (w *world) finished() bool { return w.waiting == 0 }

// step does the work that is due, and reports whether there was any.
func (w *world) step() bool {
	ctx := w.t.Context()
	responses := w.gateway.respond(w.now())
	if w.gateway.account.mode == simulator.Blind {
		require.NoError(w.t, w.box.EnqueueSearches(ctx))
	}
	require.NoError(w.t, w.box.Dispatch(ctx))
	if responses+w.startJobs() == 0 {
		return false
	}
	var reviews []string
	require.NoError(w.t, w.db.QueryRow(ctx, `
		SELECT array_agg(idem_key) FILTER (WHERE settled_by = 'person'), count(*) FILTER (WHERE settled_by IS DISTINCT FROM 'person')
		FROM label_intents WHERE state IN ('pending', 'in_doubt')`).Scan(&reviews, &w.waiting))
	for _, key := range reviews {
		w.reviews[key] = true
	}
	return true
}

// startJobs runs the due jobs until each has ended or has a purchase in flight, and returns their number.
func (w *world) startJobs() int {
	rows, _ := w.db.Query(w.t.Context(), `
		UPDATE river_job SET state = 'running', attempt = coalesce(cardinality(errors), 0) + 1
		WHERE kind IN ('buy_label', 'search_label') AND state IN ('available', 'scheduled') AND scheduled_at <= now()
		RETURNING id, kind, queue, priority, attempt, errors, args AS encoded_args`)
	due, err := pgx.CollectRows(rows, pgx.RowToAddrOfStructByNameLax[rivertype.JobRow])
	require.NoError(w.t, err)
	for _, job := range due {
		w.start(func() error {
			if job.Kind == (jobs.BuyLabel{}).Kind() {
				return work(w, w.buyer, job)
			}
			return work(w, w.searcher, job)
		})
	}
	w.gateway.active.Wait()
	return len(due)
}

// work runs a job, and applies its result as River does.
func work[T river.JobArgs](w *world, worker river.Worker[T], row *rivertype.JobRow) error {
	ctx, job := context.WithoutCancel(w.t.Context()), &river.Job[T]{JobRow: row}
	if err := json.Unmarshal(row.EncodedArgs, &job.Args); err != nil {
		return err
	}
	err := worker.Work(ctx, job)
	switch snooze, snoozed := errors.AsType[*river.JobSnoozeError](err); {
	case err == nil:
		_, err = w.db.Exec(ctx, `DELETE FROM river_job WHERE id = $1`, row.ID)
	case snoozed:
		_, err = w.db.Exec(ctx, `UPDATE river_job SET state = 'scheduled', scheduled_at = $2 WHERE id = $1`, row.ID, w.now().Add(snooze.Duration))
	default:
		_, err = w.db.Exec(ctx, `UPDATE river_job SET state = 'scheduled', scheduled_at = $2, errors = errors || '{}'::jsonb WHERE id = $1`,
			row.ID, worker.NextRetry(job))
	}
	return err
}

func (w *world) count(state machine.State) int {
	return testdb.Value[int](w.t, w.db, `SELECT count(*) FROM label_intents WHERE state = $1`, state)
}

// checkLedgers checks that the carriers have charged once for each purchased order, and for nothing else.
func (w *world) checkLedgers() {
	var charged []string
	for _, e := range append(w.gateway.sim.Entries(), w.spare.Entries()...) {
		charged = append(charged, e.TrackingNo)
	}
	require.ElementsMatch(w.t, testdb.Column[string](w.t, w.db, `SELECT tracking_no FROM labels`), charged)
	require.Len(w.t, charged, w.count(machine.Purchased))
}
