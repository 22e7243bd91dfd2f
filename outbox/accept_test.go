package outbox

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/test/testdb"
)

var keyed = carrier.Capabilities{Key: &carrier.Key{Window: 24 * time.Hour, Margin: time.Hour}}

func TestAccept(t *testing.T) {
	t.Parallel()

	t.Run("CommitsKeyIntentAndJobTogether", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		require.Equal(t, row{State: machine.Pending, KeyState: "started", Jobs: 1}, b.row(id))
	})

	t.Run("SameKeySameBodyIsInProgress", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		require.Equal(t, accept.Answer{Kind: accept.InProgress, IntentID: id}, b.accept(s))
		require.Equal(t, 1, b.row(id).Jobs)
	})

	t.Run("SameKeyDifferentBodyIsReused", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, b.accept(withBody(s, "another")))
		b.workUntilSettled(id)
		require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, b.accept(withBody(s, "another")))
	})

	t.Run("AnotherKeyForTheParcelIsRefusedAndLeavesNothing", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		other := s
		other.Key += ":again"
		require.Equal(t, accept.Answer{Kind: accept.ParcelLabelled, IntentID: id}, b.accept(withBody(other, "another")))
		foreign := other
		foreign.CallerID = "returns"
		require.Equal(t, accept.Answer{Kind: accept.ParcelLabelled}, b.accept(foreign))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM idempotency_keys`))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM label_intents`))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job`))
		require.InDelta(t, 2, value(b.box.cfg.Metrics.accept.ParcelConflicts), 0)
	})

	t.Run("AnotherKeySameCallerSameBodyGetsTheIntentsAnswer", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		other := s
		other.Key += ":again"
		require.Equal(t, accept.Answer{Kind: accept.InProgress, IntentID: id, OtherKey: true}, b.accept(other))
		b.workUntilSettled(id)
		first, again := b.accept(s), b.accept(other)
		require.Equal(t, accept.Final, again.Kind)
		require.Equal(t, first.Body, again.Body)
		require.True(t, again.OtherKey)
	})

	t.Run("EqualKeysOfTwoCallersAreTwoIntents", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		other := submission()
		other.CallerID, other.Key = "returns", s.Key
		a := b.accept(other)
		require.Equal(t, accept.Accepted, a.Kind)
		b.workUntilSettled(id)
		b.workUntilSettled(a.IntentID)
		require.Equal(t, 2, b.carrier.charges())
		require.InDelta(t, 0, value(b.box.cfg.Metrics.accept.CallerMismatches), 0)
	})
}

func TestAcceptConcurrently(t *testing.T) {
	t.Parallel()

	// each submits all at once, over two processes, and collects the answers.
	each := func(t *testing.T, submissions []accept.Submission) (*testBundle, []accept.Answer) {
		t.Helper()
		b := setup(t, keyed)
		second := setupOn(t, b.db, b.carrier)
		answers := make([]accept.Answer, len(submissions))
		var wg sync.WaitGroup
		for i, s := range submissions {
			box := []*Outbox{b.box, second.box}[i%2]
			wg.Go(func() {
				var err error
				answers[i], err = box.Orders.Accept(t.Context(), s)
				require.NoError(t, err)
			})
		}
		wg.Wait()
		return b, answers
	}

	tally := func(answers []accept.Answer) map[accept.AnswerKind]int {
		n := map[accept.AnswerKind]int{}
		for _, a := range answers {
			n[a.Kind]++
		}
		return n
	}

	t.Run("OneKeySixtyFourTimesIsOneIntent", func(t *testing.T) {
		t.Parallel()
		s := submission()
		submissions := make([]accept.Submission, 64)
		for i := range submissions {
			submissions[i] = s
		}
		b, answers := each(t, submissions)
		require.Equal(t, map[accept.AnswerKind]int{accept.Accepted: 1, accept.InProgress: 63}, tally(answers))
		for _, a := range answers {
			require.Equal(t, answers[0].IntentID, a.IntentID)
		}
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job`))
	})

	t.Run("SixtyFourKeysForOneParcelAreOneIntent", func(t *testing.T) {
		t.Parallel()
		s := submission()
		submissions := make([]accept.Submission, 64)
		for i := range submissions {
			submissions[i] = withBody(s, "body "+itoa(int64(i)))
			submissions[i].Key += ":" + itoa(int64(i))
		}
		b, answers := each(t, submissions)
		require.Equal(t, map[accept.AnswerKind]int{accept.Accepted: 1, accept.ParcelLabelled: 63}, tally(answers))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM idempotency_keys`))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM label_intents`))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job`))
	})

	// Keys and parcels in opposite orders would make two batches wait for each other.
	t.Run("OppositeOrdersDoNotDeadlock", func(t *testing.T) {
		t.Parallel()
		const n = 200
		var submissions []accept.Submission
		for range n {
			submissions = append(submissions, submission())
		}
		for i := range n {
			s := submission()
			s.Parcel = submissions[n-1-i].Parcel
			submissions = append(submissions, s)
		}
		b, answers := each(t, submissions)
		require.Equal(t, map[accept.AnswerKind]int{accept.Accepted: n, accept.ParcelLabelled: n}, tally(answers))
		require.Equal(t, 0, b.count(`SELECT deadlocks FROM pg_stat_database WHERE datname = current_database()`))
	})
}

func TestAcceptBatch(t *testing.T) {
	t.Parallel()

	t.Run("APoisonRowFailsAlone", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		poison := submission()
		b.exec(`
			CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$
			BEGIN RAISE EXCEPTION 'planted'; END $$`)
		b.exec(`
			CREATE TRIGGER refuse BEFORE INSERT ON label_intents FOR EACH ROW
			WHEN (NEW.order_id = ` + itoa(poison.Parcel.OrderID) + `) EXECUTE FUNCTION refuse()`)
		var wg sync.WaitGroup
		errs := make([]error, 40)
		for i := range errs {
			s := submission()
			if i == 17 {
				s = poison
			}
			wg.Go(func() { _, errs[i] = b.box.Orders.Accept(t.Context(), s) })
		}
		wg.Wait()
		for i, err := range errs {
			if i == 17 {
				require.ErrorContains(t, err, "planted")
			} else {
				require.NoError(t, err)
			}
		}
		require.Equal(t, 39, b.count(`SELECT count(*) FROM label_intents`))
		require.Equal(t, 39, b.count(`SELECT count(*) FROM idempotency_keys`))
		require.Equal(t, 39, b.count(`SELECT count(*) FROM river_job`))
	})
}

func TestAcceptRefuses(t *testing.T) {
	t.Parallel()

	t.Run("OverloadedStoresNothing", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed, func(c *Config) { c.Queue, c.Flushers, c.MaxBatch = 1, 1, 1 })
		// Hold the first batch at the database, and fill the one place behind it.
		tx := b.begin()
		testdb.Exec(t, tx, `LOCK TABLE idempotency_keys IN EXCLUSIVE MODE`)
		var wg sync.WaitGroup
		for range 2 {
			s := submission()
			wg.Go(func() {
				_, err := b.box.Orders.Accept(t.Context(), s)
				require.NoError(t, err)
			})
			b.awaitLock()
		}
		require.Eventually(t, func() bool { return b.box.Orders.QueueDepth() == 1 }, 10*time.Second, time.Millisecond)
		_, err := b.box.Orders.Accept(t.Context(), submission())
		require.ErrorIs(t, err, accept.ErrOverloaded)
		require.NoError(t, tx.Rollback(t.Context()))
		wg.Wait()
		require.Equal(t, 2, b.count(`SELECT count(*) FROM label_intents`))
	})

	t.Run("ACallerWhoLeavesLosesNothing", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		tx := b.begin()
		testdb.Exec(t, tx, `LOCK TABLE idempotency_keys IN EXCLUSIVE MODE`)
		ctx, leave := context.WithCancel(t.Context())
		s := submission()
		gone := make(chan error, 1)
		go func() { _, err := b.box.Orders.Accept(ctx, s); gone <- err }()
		b.awaitLock()
		leave()
		require.ErrorIs(t, <-gone, context.Canceled)
		require.NoError(t, tx.Rollback(t.Context()))
		// The repeat may overtake the first in another flusher: one of them is the intent.
		require.Contains(t, []accept.AnswerKind{accept.Accepted, accept.InProgress}, b.accept(s).Kind)
		require.Equal(t, accept.InProgress, b.accept(s).Kind)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM label_intents`))
	})
}

// TestAcceptGivesItsPlaceBack: whatever comes of a submission, its place is free again.
func TestAcceptGivesItsPlaceBack(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	requireFree := func() {
		t.Helper()
		require.Eventually(t, func() bool {
			underWay, _ := b.box.Orders.Admission.Occupancy()
			return underWay == 0
		}, 10*time.Second, time.Millisecond)
	}
	s := submission()
	require.Equal(t, accept.Accepted, b.accept(s).Kind)
	requireFree()
	require.Equal(t, accept.InProgress, b.accept(s).Kind)
	requireFree()

	// These bytes are invalid in a text column, so the batch fails, is split, and fails again.
	poison := submission()
	poison.RequestID = "\x00"
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, err := b.box.Orders.Accept(t.Context(), poison)
		if err == nil {
			t.Error("what cannot be stored was accepted")
		}
	}()
	require.Equal(t, accept.Accepted, b.accept(submission()).Kind)
	<-done
	requireFree()

	require.NoError(t, b.box.Close(t.Context()))
	_, err := b.box.Orders.Accept(t.Context(), submission())
	require.ErrorIs(t, err, problem.ErrUnavailable)
	requireFree()
}
