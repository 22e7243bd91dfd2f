package outbox

import (
	"context"
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/test/testdb"
)

// frozen stops the process's clock, so that a slow machine lets no request slot pass.
func frozen(c *Config) {
	now := time.Now()
	c.Now = func() time.Time { return now }
}

// slowRate is a request limit at which a test decides when the next slot begins.
const slowRate = 0.2

// setupLimited returns a bundle whose account allows one request per call of nextSlot, and none yet.
func setupLimited(t *testing.T, caps carrier.Capabilities) (*testBundle, map[string]purchase.Account) {
	t.Helper()
	b := setup(t, caps, frozen)
	accounts := map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, RequestsPerMinute: slowRate}}
	b.use(accounts)
	b.exec(`INSERT INTO carrier_request_slots VALUES ('sim', now())`)
	return b, accounts
}

func (b *testBundle) use(accounts map[string]purchase.Account) {
	b.t.Helper()
	var err error
	b.buyer, err = b.box.Purchases.NewWorker(accounts)
	require.NoError(b.t, err)
}

func (b *testBundle) nextSlot() {
	b.exec(`UPDATE carrier_request_slots SET last_at = now() - interval '1 hour'`)
}

func (b *testBundle) dispatch() {
	b.t.Helper()
	require.NoError(b.t, b.box.Dispatch(b.t.Context()))
}

// parked accepts an order and works its job, which must be parked.
func (b *testBundle) parked(changes ...func(*accept.Submission)) uuid.UUID {
	b.t.Helper()
	s := submission()
	for _, change := range changes {
		change(&s)
	}
	id := b.accept(s).IntentID
	b.requireParks(id)
	return id
}

func (b *testBundle) requireParks(id uuid.UUID) {
	b.t.Helper()
	require.ErrorIs(b.t, b.work(id), dispatch.Parked)
	require.Zero(b.t, b.row(id).Jobs)
}

// released runs a round, and returns the intents and labels that it gave a job.
func (b *testBundle) released() []uuid.UUID {
	b.t.Helper()
	last := b.count(`SELECT coalesce(max(id), 0) FROM river_job`)
	b.dispatch()
	return testdb.Column[uuid.UUID](b.t, b.db, `
		SELECT coalesce(args ->> 'intent_id', args ->> 'label_id')::uuid FROM river_job WHERE id > $1 ORDER BY id`, last)
}

// inFlight accepts an order and takes its permit, like a worker that is about to call.
func (b *testBundle) inFlight() (uuid.UUID, *purchase.Pass) {
	b.t.Helper()
	_, id := b.accepted()
	p, err := b.buyer.Route(b.t.Context(), jobOf(b.t.Context(), b.db, id))
	require.NoError(b.t, err)
	return id, p
}

func (b *testBundle) finish(id uuid.UUID, p *purchase.Pass) error {
	return b.buyer.UsePass(b.t.Context(), jobOf(b.t.Context(), b.db, id), p)
}

func (b *testBundle) pause(name string) {
	require.NoError(b.t, b.box.Accounts.Pause(b.t.Context(), name, "ops", "test"))
}

func (b *testBundle) resume(name string) {
	require.NoError(b.t, b.box.Accounts.Resume(b.t.Context(), name, "ops", "test"))
}

func (b *testBundle) waiting(id uuid.UUID) query.Waiting {
	b.t.Helper()
	return b.intent(id).Waiting
}

func (b *testBundle) requireNothingHeld() {
	b.t.Helper()
	for _, table := range []string{"dispatch_tickets", "dispatch_permits", "spend_reservations"} {
		require.Zero(b.t, b.count(`SELECT count(*) FROM `+table), table)
	}
}

func from(caller string, p query.Priority) func(*accept.Submission) {
	return func(s *accept.Submission) { s.CallerID, s.Priority = caller, p }
}

func TestParkedOrdersCostNothing(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.pause("sim")
	id := b.parked()
	b.exec(`UPDATE idempotency_keys SET created_at = now() - interval '1 hour'`)
	const versions = `SELECT (SELECT xmin::text::bigint FROM dispatch_tickets) + (SELECT xmin::text::bigint + xmax::text::bigint FROM dispatch_accounts)`
	before := b.count(versions)
	require.Empty(t, b.released())
	require.Zero(t, b.must(requeueOrphans(t.Context(), b.box)))
	require.Equal(t, before, b.count(versions), "nothing was written or locked")
	require.Equal(t, query.Waiting{Reason: "paused", Carrier: "sim"}, b.waiting(id))
	require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
	require.Equal(t, 1, b.box.Maintenance.Parked())

	b.resume("sim")
	require.Equal(t, []uuid.UUID{id}, b.released())
	require.NoError(t, b.work(id))
	require.Equal(t, 1, b.row(id).Attempts)
	b.requireNothingHeld()
}

func TestLostTicketIsRequeued(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.pause("sim")
	id := b.parked()
	b.exec(`DELETE FROM dispatch_tickets; UPDATE idempotency_keys SET created_at = now() - interval '1 hour'`)
	require.Equal(t, 1, b.must(requeueOrphans(t.Context(), b.box)))
	b.requireParks(id)
}

func TestOrderOfService(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, byLookup)
	low := b.parked(from("a", query.PriorityLow))
	a1, a2, a3 := b.parked(from("a", "")), b.parked(from("a", "")), b.parked(from("a", ""))
	b1 := b.parked(from("b", query.PriorityNormal))
	packer := b.parked(from("c", query.PriorityHigh))
	_, open := b.accepted()
	b.claimed(open)
	b.expireLease(open)
	b.requireParks(open)

	spacing := policy.Limits{RequestsPerMinute: slowRate}.Spacing()
	require.Equal(t, query.Waiting{Reason: "request_limit", Carrier: "sim", Ahead: 1, Estimate: 2 * spacing}, b.waiting(packer))
	require.Equal(t, 5, b.waiting(a3).Ahead)
	require.Equal(t, 3, b.waiting(b1).Ahead)
	require.Empty(t, b.released())
	for _, want := range []uuid.UUID{open, packer, a1, b1, a2, a3, low} {
		b.nextSlot()
		require.Equal(t, []uuid.UUID{want}, b.released())
	}
}

func TestNewOrderDoesNotOvertake(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, keyed)
	first := b.parked()
	b.nextSlot()
	b.parked()
	require.Equal(t, []uuid.UUID{first}, b.released())
}

// A worker that starts on a large backlog would otherwise buy nothing until it has parked all of it.
func TestReleasedOrderIsFetchedBeforeTheBacklog(t *testing.T) {
	t.Parallel()
	for _, priority := range []query.Priority{query.PriorityNormal, query.PriorityLow} {
		t.Run(string(priority), func(t *testing.T) {
			t.Parallel()
			b, _ := setupLimited(t, keyed)
			first := b.parked(func(s *accept.Submission) { s.Priority = priority })
			_, backlog := b.accepted()
			packer := submission()
			packer.Priority = query.PriorityHigh
			urgent := b.accept(packer).IntentID
			b.nextSlot()
			b.dispatch()

			ids := testdb.Column[uuid.UUID](t, b.db, `
				SELECT (args ->> 'intent_id')::uuid FROM river_job WHERE queue = $1 AND state = 'available' AND scheduled_at <= now()
				ORDER BY priority, scheduled_at, id`, jobs.SharedQueue) // River's order
			require.Equal(t, []uuid.UUID{urgent, first, backlog}, ids)
		})
	}
}

func TestEndedOrderUsesNoSlot(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, keyed)
	ended, next := b.parked(), b.parked()
	_, err := b.box.Cancel(t.Context(), "fulfilment", ended, "")
	require.NoError(t, err)
	b.exec(`UPDATE dispatch_tickets SET wake_at = NULL`) // As if the round had more tickets to wake than it takes at once.
	b.nextSlot()
	require.Equal(t, []uuid.UUID{next}, b.released())
	require.Zero(t, b.count(`SELECT count(*) FROM dispatch_tickets`))
}

func TestWithdrawalWakesAParkedOrder(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.pause("sim")
	cancelled := b.parked()
	expiring := b.parked(func(s *accept.Submission) { s.BuyBy = time.Now().Add(time.Hour) })
	require.Equal(t, 1, b.count(`SELECT count(*) FROM dispatch_tickets AS t JOIN label_intents AS i ON i.buy_by = t.wake_at`))
	_, err := b.box.Cancel(t.Context(), "fulfilment", cancelled, "")
	require.NoError(t, err)
	b.exec(`UPDATE label_intents SET buy_by = now() WHERE buy_by IS NOT NULL; UPDATE dispatch_tickets SET wake_at = least(wake_at, now())`)
	require.ElementsMatch(t, []uuid.UUID{cancelled, expiring}, b.released())
	require.NoError(t, b.work(cancelled))
	require.NoError(t, b.work(expiring))
	require.Equal(t, machine.EndExpired, b.intent(expiring).End)
	require.Zero(t, b.carrier.callCount())
	b.requireNothingHeld()
}

func TestPauseStopsAReleasedOrder(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.pause("sim")
	id := b.parked()
	b.resume("sim")
	b.dispatch()
	b.pause("sim")
	b.requireParks(id)
	require.Zero(t, b.count(`SELECT count(*) FROM dispatch_permits`))
}

// TestRequestLimitCountsEveryRequest uses a second process, with which the limit is shared.
func TestRequestLimitCountsEveryRequest(t *testing.T) {
	t.Parallel()
	b, accounts := setupLimited(t, byLookup)
	other := setupOn(t, b.db, b.carrier, frozen)
	other.use(accounts)
	_, id := b.accepted()
	b.carrier.will(reply{charge: true, answer: unknown})
	b.nextSlot()
	requireSnooze(t, b.work(id))
	other.requireParks(id)
	require.Zero(t, b.carrier.finds, "the lookup needs a slot too")

	b.exec(`DELETE FROM dispatch_tickets`)
	b.nextSlot()
	permit, err := other.box.dispatcher.Quote(t.Context(), other.box.Purchases.Limits(accounts["sim"]))
	require.NoError(t, err)
	ctx, err := permit.Reserve(t.Context(), 0)
	require.NoError(t, err)
	const ahead = `SELECT round(extract(epoch FROM last_at - now()) / 305)::integer FROM carrier_request_slots`
	require.NoError(t, carrier.AwaitRequest(ctx))
	require.Zero(t, b.count(ahead), "the first request uses the permit's slot")
	_, err = permit.Reserve(t.Context(), time.Minute)
	require.ErrorIs(t, err, dispatch.ErrNoSlot, "another call waits for its own")
	require.Zero(t, b.count(ahead))
	require.NoError(t, carrier.AwaitRequest(ctx), "a call's second request cannot wait for minutes")
	require.Equal(t, 1, b.count(ahead), "but it delays later work")
}

func TestPurchaseWaitsForASlotAfterItsQuote(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, frozen)
	b.use(map[string]purchase.Account{"sim": {Carrier: quoting{b.carrier, "sim", 600}, Timeout: time.Second, RequestsPerMinute: slowRate}})
	s := submission()
	s.Shipment.MaxCostCents = new(int64(600))
	id := b.accept(s).IntentID
	requireSnooze(t, b.work(id))
	require.Zero(t, b.carrier.callCount())
	require.Zero(t, b.row(id).OpenCalls)
}

func TestLeaseCoversTheWaitForSlots(t *testing.T) {
	t.Parallel()
	b := setup(t, blind, frozen)
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, RequestsPerMinute: 1}})
	b.carrier.onCall = func() {
		require.Equal(t, 1, b.count(`SELECT count(*) FROM idempotency_keys WHERE locked_until > now() + interval '4 minutes'`))
	}
	b.attempted()
	require.Equal(t, 1, b.carrier.charges())
}

func TestWaitForARecovery(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, keyed)
	id := b.parked()
	require.NoError(t, b.box.CheckCommits(t.Context()))
	b.exec(`UPDATE database_lineage SET lost_reason = 'loaded from a dump'`)
	require.Equal(t, query.Waiting{Reason: "lost_commits", Carrier: "sim"}, b.waiting(id))
}

func TestQuoteYieldsToWaitingOrders(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, keyed)
	account := purchase.Account{Carrier: quoting{b.carrier, "sim", 600}, Timeout: time.Second, RequestsPerMinute: slowRate}
	rates := func() error {
		b.nextSlot()
		_, err := b.box.Purchases.Rates(t.Context(), account, submission().Shipment)
		return err
	}
	require.NoError(t, rates())
	require.NoError(t, rates(), "quotes use the slots that nothing else wants")
	id := b.parked()
	refused, ok := errors.AsType[*carrier.AccountError](rates())
	require.True(t, ok)
	require.Equal(t, carrier.Throttled, refused.Fault)
	require.Equal(t, []uuid.UUID{id}, b.released())
}

func TestConcurrencyGrowsWithReadableResponses(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	calls := map[uuid.UUID]*purchase.Pass{}
	for range policy.InitialWindow {
		id, p := b.inFlight()
		calls[id] = p
	}
	var waiting []uuid.UUID
	for range 3 * policy.InitialWindow {
		waiting = append(waiting, b.parked())
	}
	require.Equal(t, "concurrency", b.waiting(waiting[0]).Reason)
	require.Empty(t, b.released())
	for id, p := range calls {
		require.NoError(t, b.finish(id, p))
	}
	released := b.released()
	require.Greater(t, len(released), policy.InitialWindow)
	require.LessOrEqual(t, len(released), 2*policy.InitialWindow)
	require.Equal(t, waiting[:len(released)], released)
}

func TestConcurrencyThatIsStoredOverABreak(t *testing.T) {
	t.Parallel()
	const sold = 20
	for name, tt := range map[string]struct {
		caps          carrier.Capabilities
		configuration string
		want          int
	}{
		"Keyed":        {keyed, "", policy.InitialWindow + 18}, // 8% have faded in ten minutes.
		"Blind":        {blind, "", policy.DefaultDoubtBudget / 2},
		"Reconfigured": {keyed, "another endpoint", policy.InitialWindow},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, tt.caps)
			b.attempted()
			b.dispatch()
			b.exec(`
				UPDATE dispatch_accounts
				SET memory = memory || jsonb_build_object('trust', $1::int, 'proven', $1::int, 'trust_at', now() - interval '10 minutes')`, sold)

			restarted := setupOn(t, b.db, b.carrier)
			restarted.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 20 * time.Second, Configuration: tt.configuration}})
			for range tt.want {
				restarted.inFlight()
			}
			require.Equal(t, "concurrency", restarted.waiting(restarted.parked()).Reason)
		})
	}
}

func TestUnreadableBatchIsBounded(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	b.always(unreadable())
	var running []uuid.UUID
	for range 30 {
		_, id := b.accepted()
		if _, err := b.buyer.Route(t.Context(), jobOf(t.Context(), b.db, id)); err == nil {
			running = append(running, id)
		}
	}
	b.exec(`UPDATE dispatch_permits SET holder = NULL`) // Their jobs run one by one, with a round after each.
	for len(running) > 0 {
		_ = b.work(running[0])
		running = append(running[1:], b.released()...)
	}
	require.Equal(t, b.box.cfg.PauseAfterUnreadable, b.carrier.callCount())
	require.Equal(t, 30-b.carrier.callCount(), b.count(`SELECT count(*) FROM dispatch_tickets`))
}

func TestWarmAccountNeedsNoPermit(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.warm()
	b.carrier.onCall = b.requireNothingHeld
	b.attempted()
	require.Zero(t, b.batches("admit")+b.batches("account"))
}

func TestCarrierDown(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.warm()
	for range policy.DownAfter {
		_, id := b.accepted()
		b.carrier.will(reply{answer: notBought})
		requireRetry(t, b.work(id))
	}
	b.exec(`UPDATE dispatch_accounts SET memory = jsonb_set(memory, '{trial_at}', to_jsonb(now() + interval '1 minute'))`)
	first, second := b.parked(), b.parked()
	require.Equal(t, "carrier_down", b.waiting(first).Reason)
	require.Empty(t, b.released())
	down, trial := b.box.CarrierDown("sim")
	require.Equal(t, []bool{true, false}, []bool{down, trial})

	b.age(first, time.Hour)
	require.Equal(t, []uuid.UUID{second}, b.released(), "one trial, with the newest order")
	require.NoError(t, b.work(second))
	require.Equal(t, []uuid.UUID{first}, b.released())
	down, _ = b.box.CarrierDown("sim")
	require.False(t, down)
}

func TestBackoffSurvivesParking(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, id := b.accepted()
	b.pause("sim")
	job := jobOf(t.Context(), b.db, id)
	job.Errors, job.Args.Resumed.Retries = make([]rivertype.AttemptError, 2), 3
	require.ErrorIs(t, b.buyer.Work(t.Context(), job), dispatch.Parked)
	b.resume("sim")
	b.dispatch()
	require.Equal(t, 5, purchase.Failures(jobOf(t.Context(), b.db, id)))
}

func TestVoidWaitsBehindOrders(t *testing.T) {
	t.Parallel()
	b, accounts := setupLimited(t, canVoid(keyed))
	b.nextSlot()
	s, bought := b.accepted()
	require.NoError(t, b.work(bought))
	label := b.intent(bought).LabelID
	_, err := b.box.Revisions.Revise(t.Context(), s.CallerID, label, revise.Change{Void: true}, nil)
	require.NoError(t, err)
	b.exec(`UPDATE labels SET void_requested_at = now() - interval '1 minute'`)
	job := &river.Job[jobs.VoidLabel]{JobRow: &rivertype.JobRow{ID: int64(b.count(`SELECT id FROM river_job`)), Attempt: 2}}
	job.Args = jobs.VoidLabel{LabelID: label, Carrier: "sim"}
	voider := b.box.NewVoider(accounts)
	require.ErrorIs(t, voider.Work(t.Context(), job), dispatch.Parked)
	require.Zero(t, b.must(requeueOrphans(t.Context(), b.box)))

	for _, want := range []uuid.UUID{b.parked(), label} {
		b.nextSlot()
		require.Equal(t, []uuid.UUID{want}, b.released())
	}
	require.NoError(t, b.db.QueryRow(t.Context(), `SELECT args FROM river_job WHERE kind = 'void_label' AND queue = 'labels-sim'`).Scan(&job.Args))
	require.Equal(t, 1, job.Args.Resumed.Retries, "the job still knows that the void may have been sent")
	b.nextSlot()
	require.NoError(t, voider.Work(t.Context(), job))
	require.Len(t, b.carrier.voids, 1)
}

func TestRatePerSecondAppliesToEachWorker(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, RatePerSecond: 0.001}})
	b.exec(`INSERT INTO worker_heartbeats SELECT gen_random_uuid(), 1, now() + interval '1 hour' FROM generate_series(1, 2)`)
	b.dispatch()
	b.attempted()
	require.Equal(t, query.Waiting{Reason: "purchase_rate", Carrier: "sim", Estimate: 500 * time.Second}, b.waiting(b.parked()))
}

func TestDispatcherRunsByItself(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed, func(c *Config) { c.ManualDispatch = false })
	b.pause("sim")
	_, id := b.accepted()
	require.ErrorIs(t, b.buyer.Work(context.WithoutCancel(t.Context()), jobOf(t.Context(), b.db, id)), dispatch.Parked)
	b.resume("sim")
	b.box.dispatcher.Nudge()
	require.Eventually(t, func() bool { return b.row(id).Jobs == 1 }, time.Minute, 10*time.Millisecond)
}
