package outbox

import (
	"errors"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

// rung is a job as River hands it out.
func rung(args jobs.BuyLabel) *river.Job[jobs.BuyLabel] {
	return &river.Job[jobs.BuyLabel]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: args}
}

// reorderedJob is the same job as another build may write it: other members, in another order.
type reorderedJob struct {
	Carrier  string    `json:"carrier"`
	Reason   string    `json:"reason"`
	IntentID uuid.UUID `json:"intent_id" river:"unique"`
}

func (reorderedJob) Kind() string                 { return jobs.BuyLabel{}.Kind() }
func (reorderedJob) InsertOpts() river.InsertOpts { return jobs.BuyLabel{}.InsertOpts() }

// TestDoorbell: a job rings, and nothing else. Whatever is wrong with it, the intent decides what is
// bought, how often, and from whom.
func TestDoorbell(t *testing.T) {
	t.Parallel()

	ring := func(b *testBundle) int {
		b.exec(`UPDATE idempotency_keys SET created_at = created_at - interval '1 minute'`)
		n, err := requeueOrphans(b.t.Context(), b.box)
		require.NoError(b.t, err)
		return n
	}

	t.Run("ArgsThatNobodyCanReadStopNobody", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		b.exec(`DELETE FROM river_job`)
		for _, args := range []string{`{}`, `[]`, `{"intent_id": 7}`, `{"intent_id": "7"}`, `{"intent": "` + id.String() + `"}`} {
			for _, state := range []string{"running", "available"} {
				b.exec(`
					INSERT INTO river_job (state, args, kind, max_attempts, queue, attempted_at)
					VALUES ($1, $2, 'buy_label', 10000, 'labels', now() - interval '1 hour')`, state, args)
			}
		}
		require.Equal(t, 1, ring(b), "the intent has no job that anyone can read")
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE args ->> 'intent_id' = $1::uuid::text`, id))
		require.Zero(t, ring(b))
	})

	t.Run("AJobThatNamesNoCarrierAsksTheIntent", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		for _, name := range []string{"", "a name of yesterday"} {
			_, id := b.accepted()
			require.NoError(t, b.buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: id, Carrier: name})))
			require.Equal(t, machine.Purchased, b.row(id).State)
		}
	})

	t.Run("AJobOfACarrierThatIsNotConfiguredWaits", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s := submission()
		s.Carrier = "dove"
		id := b.accept(s).IntentID
		require.Equal(t, purchase.UnknownAccountWait, requireSnooze(t, b.buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: id, Carrier: "dove"}))))
		require.Zero(t, b.row(id).Attempts)
	})

	t.Run("AJobOfNoIntentEnds", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.warm()
		require.NoError(t, b.work(uuid.New()))
		var cancelled *river.JobCancelError
		require.ErrorAs(t, b.buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: uuid.New()})), &cancelled)
	})

	t.Run("AJobCannotTakeAnOrderToAnotherCarrier", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s := submission()
		s.Carrier = "dove"
		id := b.accept(s).IntentID
		require.Equal(t, purchase.UnknownAccountWait, requireSnooze(t, b.work(id))) // The job says that it is sim's.
		b.exec(`DELETE FROM dispatch_accounts`)
		b.warm()
		require.ErrorIs(t, b.work(id), txn.ErrBroken)
		require.Zero(t, b.carrier.callCount())
		require.Equal(t, row{State: machine.Pending, KeyState: "started", Jobs: 1}, b.row(id))
	})

	t.Run("OneLiveJobHoweverItsArgsAreWritten", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		for _, args := range []river.JobArgs{
			jobs.BuyLabel{IntentID: id, Carrier: "another"},
			reorderedJob{IntentID: id, Carrier: "sim", Reason: "another build"},
		} {
			tx := b.begin()
			inserted, err := b.box.river.InsertTx(t.Context(), tx, args, nil)
			require.NoError(t, err)
			require.True(t, inserted.UniqueSkippedAsDuplicate)
			require.NoError(t, tx.Commit(t.Context()))
		}
		require.Equal(t, 1, b.row(id).Jobs)
	})

	// The rescuer has read "running"; the job ends before it writes.
	t.Run("AJobThatHasJustEndedIsNotRevived", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		b.exec(`UPDATE river_job SET state = 'running', attempt = 1, attempted_at = now() - interval '1 hour'`)
		tx := b.begin()
		testdb.Exec(t, tx, `UPDATE river_job SET state = 'completed', finalized_at = now()`)
		require.Zero(t, ring(b))
		require.NoError(t, tx.Commit(t.Context()))
		require.Equal(t, 1, ring(b), "the intent is not finished: it gets another job")
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE state = 'completed'`))
		require.Equal(t, 2, b.row(id).Jobs)
	})

	// River may give a job up while its attempt goes on.
	t.Run("AJobThatIsDiscardedInACallBuysOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		b.carrier.onCall = func() {
			b.exec(`UPDATE river_job SET state = 'discarded', finalized_at = now()`)
			require.Zero(t, ring(b), "the lease lives")
			requireSnooze(t, b.buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: id, Carrier: "sim"})))
		}
		require.NoError(t, b.work(id))
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.callCount())
	})
}

// TestNextRetry: however often a job has failed, it comes again, soon.
func TestNextRetry(t *testing.T) {
	t.Parallel()
	t0 := time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)
	b := setup(t, keyed, func(c *Config) { c.Now = func() time.Time { return t0 } })
	for _, failures := range []int{0, 1, 5, 20, 310, 1000, jobs.BuyLabel{}.InsertOpts().MaxAttempts} {
		job := rung(jobs.BuyLabel{})
		job.Errors = make([]rivertype.AttemptError, failures)
		for range 50 {
			delay := b.buyer.NextRetry(job).Sub(t0)
			require.GreaterOrEqual(t, delay, time.Duration(0), "after %d failures", failures)
			require.LessOrEqual(t, delay, 30*time.Second, "after %d failures", failures)
		}
	}
}

// TestEveryExit: whichever way an attempt ends, its lease ends.
func TestEveryExit(t *testing.T) {
	t.Parallel()
	exits := map[string]func(b *testBundle, id uuid.UUID){
		"Bought":         func(*testBundle, uuid.UUID) {},
		"Rejected":       func(b *testBundle, _ uuid.UUID) { b.carrier.will(reply{answer: rejected}) },
		"NotBought":      func(b *testBundle, _ uuid.UUID) { b.carrier.will(reply{answer: notBought}) },
		"Unknown":        func(b *testBundle, _ uuid.UUID) { b.carrier.will(reply{answer: unknown}) },
		"Panic":          func(b *testBundle, _ uuid.UUID) { b.carrier.onCall = func() { panic("planted") } },
		"HeldByOther":    func(b *testBundle, id uuid.UUID) { b.claimed(id) },
		"AlreadySettled": func(b *testBundle, id uuid.UUID) { b.workUntilSettled(id) },
		"LookUp":         func(b *testBundle, id uuid.UUID) { b.claimed(id); b.expireLease(id) },
		"LookUpFails": func(b *testBundle, id uuid.UUID) {
			b.claimed(id)
			b.expireLease(id)
			b.carrier.findErr = errPlanted
		},
		"CannotBeRead": func(b *testBundle, _ uuid.UUID) { b.exec(`UPDATE label_intents SET request = '[]'`) },
		"OtherCarrier": func(b *testBundle, _ uuid.UUID) { b.exec(`UPDATE label_intents SET carrier = 'dove'`) },
		"DatabaseRefuses": func(b *testBundle, _ uuid.UUID) {
			b.exec(`ALTER TABLE label_intents ADD CHECK (attempts = 0)`)
		},
	}
	for name, prepare := range exits {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, byLookup)
			b.warm()
			_, id := b.accepted()
			prepare(b, id)
			buyer, err := b.box.Purchases.NewWorker(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second}})
			require.NoError(t, err)
			func() {
				defer func() { _ = recover() }() // as River does
				_ = buyer.Work(t.Context(), rung(jobs.BuyLabel{IntentID: id, Carrier: "sim"}))
			}()
			if !strings.Contains("Panic HeldByOther", name) {
				require.False(t, b.row(id).Leased, "the lease is given back")
			}
			require.Zero(t, b.count(`SELECT count(*) FROM idempotency_keys WHERE lease_token IS NOT NULL AND locked_until IS NULL`))
		})
	}
}

var errPlanted = errors.New("planted")

// claimed takes the lease of an intent, as an attempt does that then dies.
func (b *testBundle) claimed(id uuid.UUID) {
	b.t.Helper()
	c := b.claim(id)
	require.Equal(b.t, intent.Granted, c.Status)
}

// TestShareOfWorkers: what a carrier has above its share of the shared queue's workers is moved aside, and
// bought from there; what is elsewhere already takes nobody's place.
func TestShareOfWorkers(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	buyer, err := b.box.Purchases.NewWorker(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: b.box.cfg.Lease / 3, Share: 1}})
	require.NoError(t, err)
	work := func(id uuid.UUID) error {
		var row rivertype.JobRow
		require.NoError(t, b.db.QueryRow(t.Context(), `
			SELECT id, queue FROM river_job WHERE args ->> 'intent_id' = $1`, id.String()).Scan(&row.ID, &row.Queue))
		return buyer.Work(t.Context(), &river.Job[jobs.BuyLabel]{JobRow: &row, Args: jobs.BuyLabel{IntentID: id, Carrier: "sim"}})
	}
	queueOf := func(id uuid.UUID) (queue string) {
		require.NoError(t, b.db.QueryRow(t.Context(), `
			SELECT queue FROM river_job WHERE args ->> 'intent_id' = $1`, id.String()).Scan(&queue))
		return queue
	}
	_, first := b.accepted()
	_, second := b.accepted()
	_, third := b.accepted()
	b.carrier.onCall = func() { // while the first is being bought
		b.carrier.mu.Lock()
		b.carrier.onCall = nil
		b.carrier.mu.Unlock()
		requireSnooze(t, work(second))
		require.NoError(t, b.box.Dispatch(t.Context()))
		require.Equal(t, "labels-sim", queueOf(second))
		require.NoError(t, work(second))
	}
	require.NoError(t, work(first))
	b.carrier.onCall = func() { require.Equal(t, jobs.SharedQueue, queueOf(third), "the first has given its place back") }
	require.NoError(t, work(third))
	require.Equal(t, 3, b.carrier.charges())
}

// TestACarriersNameThatIsNoQueue: one label of a carrier whose name River does not take for a queue
// keeps nobody else's job away.
func TestACarriersNameThatIsNoQueue(t *testing.T) {
	t.Parallel()
	b, _, _ := setupTwoSteps(t)
	_, odd := b.sold()
	_, good := b.sold()
	b.exec(`DELETE FROM river_job`)
	b.exec(`UPDATE labels SET bought_at = bought_at - interval '1 minute'`)
	b.exec(`UPDATE labels SET carrier = 'ups_' WHERE label_id = $1`, odd)
	_, err := requeueOrphans(t.Context(), b.box)
	require.NoError(t, err)
	require.Equal(t, 1, b.count(documentJobs+` AND queue = $1 AND args ->> 'label_id' = $2`, jobs.SharedQueue, odd.String()))
	require.Equal(t, 1, b.count(documentJobs+` AND queue = $1 AND args ->> 'label_id' = $2`, jobs.Queue("sim"), good.String()))
}

// TestJobsAreDatedByTheDatabase: a process whose clock is ahead must not have its jobs wait for that.
func TestJobsAreDatedByTheDatabase(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	require.Equal(t, 1, b.count(`
		SELECT count(*)
		FROM river_job AS j
		JOIN label_intents AS i ON i.intent_id::text = j.args ->> 'intent_id'
		WHERE i.intent_id = $1 AND j.created_at = i.created_at AND j.scheduled_at BETWEEN i.created_at AND now() AND j.state = 'available'`, id))
}

// TestAClockSetBackKeepsNoJobWaiting: what was ordered while the database's clock was ahead begins soon after it is right
// again. What River makes available before its time keeps its time.
func TestAClockSetBackKeepsNoJobWaiting(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, ahead := b.accepted()
	_, early := b.accepted()
	date := `UPDATE river_job SET scheduled_at = now() + $2::interval WHERE args ->> 'intent_id' = $1::uuid::text`
	b.exec(date, ahead, "1 hour")
	b.exec(date, early, "5 seconds")
	scheduled := `SELECT (extract(epoch FROM scheduled_at) * 1e6)::bigint FROM river_job WHERE args ->> 'intent_id' = $1::uuid::text`
	before := b.count(scheduled, early)
	n, err := requeueOrphans(t.Context(), b.box)
	require.NoError(t, err)
	require.Equal(t, 1, n)
	due := `SELECT count(*) FROM river_job WHERE args ->> 'intent_id' = $1::uuid::text AND scheduled_at <= now()`
	require.Equal(t, 1, b.count(due, ahead))
	require.Equal(t, before, b.count(scheduled, early))
}

// TestAServedQueueKeepsItsJobs: a carrier that is slow, and whose own workers are behind, gets none of everybody's.
func TestAServedQueueKeepsItsJobs(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.accepted()
	own := jobs.Queue("sim")
	b.exec(`UPDATE river_job SET queue = $1, scheduled_at = now() - interval '61 minutes'`, own)
	b.exec(`INSERT INTO river_queue (name, created_at, updated_at) VALUES ($1, now(), now())`, own)
	ring := func(want int) {
		t.Helper()
		n, err := requeueOrphans(t.Context(), b.box)
		require.NoError(t, err)
		require.Equal(t, want, n)
		require.Equal(t, want, b.count(`SELECT count(*) FROM river_job WHERE queue = $1`, jobs.SharedQueue))
	}
	ring(0)
	b.exec(`UPDATE river_queue SET updated_at = now() - interval '61 minutes'`) // Its workers are gone.
	ring(1)
}

// TestAWorkersWrongClockMakesNoLabelLate: River dates a job that is tried again by the clock of the worker that had it.
func TestAWorkersWrongClockMakesNoLabelLate(t *testing.T) {
	t.Parallel()
	for _, state := range []string{"retryable", "scheduled"} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			b.accepted()
			available := func() int { return b.count(`SELECT count(*) FROM river_job WHERE state = 'available'`) }
			b.exec(`UPDATE river_job SET state = $1, attempt = 1, attempted_at = now(), scheduled_at = now() + interval '1 day'`, state)
			_, err := requeueOrphans(t.Context(), b.box)
			require.NoError(t, err)
			require.Zero(t, available(), "a carrier may have asked for it")
			b.exec(`UPDATE river_job SET attempted_at = now() - interval '61 minutes'`)
			_, err = requeueOrphans(t.Context(), b.box)
			require.NoError(t, err)
			require.Equal(t, 1, available())
		})
	}
}

// Reading 500,000 waiting orders takes longer than an ordinary statement may run, and passes are then minutes apart.
func TestOnePassReplacesTheLostJobsOfABacklog(t *testing.T) {
	t.Parallel()
	const orders = 2500
	b := setup(t, keyed)
	b.exec(`
		WITH i AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id,
				order_id, parcel_no, label_version, carrier, reference, request)
			SELECT gen_random_uuid(), 'bulk', 'k' || n, sha256('x'), 'r', 1000000000 + n, 1, 1, 'sim', 'WB' || n, '{}'
			FROM generate_series(1, $1) AS n
			RETURNING *
		)
		INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, created_at)
		SELECT caller_id, idem_key, request_hash, now() - interval '1 minute' FROM i`, orders)
	b.exec(`ALTER TABLE river_job ADD COLUMN time_limit interval DEFAULT current_setting('statement_timeout')::interval`)
	require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
	require.Equal(t, orders, b.box.Maintenance.Backlog())

	require.Equal(t, orders, b.must(b.box.Maintenance.ReplaceLostJobs(t.Context())))
	require.Equal(t, orders, b.count(`SELECT count(DISTINCT args) FROM river_job WHERE time_limit > '1 minute'`))
	require.Zero(t, b.must(b.box.Maintenance.ReplaceLostJobs(t.Context())))

	b.accepted()
	require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE time_limit = '5 seconds'`), "other transactions keep the short limit")
}

func TestAReplacedJobKeepsItsOrdersPriority(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	want := map[uuid.UUID]int{}
	for priority, level := range map[query.Priority]int{query.PriorityHigh: 1, query.PriorityNormal: 2, query.PriorityLow: 3} {
		s := submission()
		s.Priority = priority
		want[b.accept(s).IntentID] = level
	}
	b.exec(`DELETE FROM river_job; UPDATE idempotency_keys SET created_at = now() - interval '1 minute'`)
	require.Equal(t, len(want), b.must(b.box.Maintenance.ReplaceLostJobs(t.Context())))
	for id, level := range want {
		require.Equal(t, level, b.count(`SELECT priority FROM river_job WHERE args ->> 'intent_id' = $1 AND queue = $2`, id.String(), jobs.SharedQueue))
	}
}

// A long search for lost jobs can insert one for an order that has been parked since the search began.
func TestASurplusJobOfAParkedOrderIsHarmless(t *testing.T) {
	t.Parallel()
	insertJob := func(b *testBundle, id uuid.UUID) {
		_, err := b.box.river.Insert(b.t.Context(), jobs.BuyLabel{IntentID: id, Carrier: "sim"}, nil)
		require.NoError(b.t, err)
	}
	requireBoughtInTurn := func(b *testBundle, ids ...uuid.UUID) {
		for _, id := range ids {
			b.nextSlot()
			b.dispatch()
			require.Equal(b.t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'buy_label'`))
			require.NoError(b.t, b.work(id))
			require.Equal(b.t, 1, b.row(id).Attempts)
		}
		require.Equal(b.t, len(ids), b.count(`SELECT count(*) FROM labels`))
		b.requireNothingHeld()
	}

	t.Run("RunsBeforeTheRelease", func(t *testing.T) {
		t.Parallel()
		b, _ := setupLimited(t, keyed)
		first, second, third := b.parked(), b.parked(), b.parked()
		b.nextSlot()
		insertJob(b, second)
		require.ErrorIs(t, b.buyer.Work(t.Context(), jobOf(t.Context(), b.db, second)), dispatch.Parked, "it must not overtake")
		requireBoughtInTurn(b, first, second, third)
	})

	t.Run("RunsAfterTheRelease", func(t *testing.T) {
		t.Parallel()
		b, _ := setupLimited(t, keyed)
		first, second := b.parked(), b.parked()
		insertJob(b, first)
		requireBoughtInTurn(b, first, second)
	})
}
