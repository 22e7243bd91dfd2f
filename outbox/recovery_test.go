package outbox

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

// forget makes an intent what a backup holds that was made between its order and its first claim.
func (b *testBundle) forget(id uuid.UUID) {
	b.t.Helper()
	tx := b.begin()
	for _, sql := range []string{
		`UPDATE label_intents SET state = 'pending', settled_by = NULL, attempts = 0, calls = 0, open_calls = 0,
			refusals = 0, empty_lookups = 0, first_called_at = NULL, call_token = NULL, called_account = NULL,
			called_with_key = NULL, last_call_until = NULL, last_lookup_at = NULL, label_id = NULL,
			finished_at = NULL WHERE intent_id = $1`,
		`DELETE FROM label_documents USING labels AS l WHERE l.label_id = label_documents.label_id AND l.intent_id = $1`,
		`DELETE FROM labels WHERE intent_id = $1`,
		`DELETE FROM carrier_calls WHERE intent_id = $1`,
		`UPDATE idempotency_keys AS k SET state = 'started', response_status = NULL, response_body = NULL,
			expires_at = NULL, locked_until = NULL, lease_token = NULL
			FROM label_intents AS i
			WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key`,
	} {
		testdb.Exec(b.t, tx, sql, id)
	}
	require.NoError(b.t, tx.Commit(b.t.Context()))
}

// lose makes a restored database of one that never had the intent.
func (b *testBundle) lose(id uuid.UUID) {
	b.t.Helper()
	b.forget(id)
	for _, sql := range []string{
		`DELETE FROM idempotency_keys AS k USING label_intents AS i
			WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key`,
		`DELETE FROM label_intents WHERE intent_id = $1`,
	} {
		testdb.Exec(b.t, b.db, sql, id)
	}
}

func (b *testBundle) recover(since time.Time) {
	b.t.Helper()
	require.NoError(b.t, recoveries(b.box).Begin(b.t.Context(), recovery.Restore{LostSince: since, Actor: "ops", Why: "a test"}))
}

func (b *testBundle) clock() time.Time {
	b.t.Helper()
	return testdb.Value[time.Time](b.t, b.db, `SELECT clock_timestamp()`)
}

// TestRecovery: an intent that was bought after the backup was made is not bought again.
func TestRecovery(t *testing.T) {
	t.Parallel()

	t.Run("KeyedCallsAgainWithTheSameKey", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		id := b.attempted()
		b.forget(id)
		b.recover(b.clock())
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 2, b.carrier.callCount())
		require.Equal(t, 1, b.carrier.charges())
	})

	t.Run("KeyedPastItsWindowIsLeftToAPerson", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		id := b.attempted()
		b.forget(id)
		b.exec(`UPDATE label_intents SET created_at = created_at - interval '2 days'`)
		b.recover(b.clock().Add(-24 * time.Hour))
		b.workUntilSettled(id)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Equal(t, 1, b.carrier.callCount())
	})

	t.Run("LookupAdoptsWhatItFinds", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		id := b.attempted()
		b.forget(id)
		b.recover(b.clock())
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.callCount())
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE learned_by = 'lookup'`))
	})

	t.Run("LookupBuysWhatAQuietPeriodDoesNotShow", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		_, id := b.accepted()
		b.recover(b.clock())
		require.Error(t, b.work(id)) // it looks, and comes back
		require.Zero(t, b.carrier.callCount())
		for range 6 {
			b.exec(`UPDATE label_intents SET last_call_until = last_call_until - interval '1 day',
				last_lookup_at = last_lookup_at - interval '1 day'`)
			_ = b.work(id) // what it says of the pause is not the matter here
		}
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.charges())
		require.GreaterOrEqual(t, b.carrier.finds, 6)
	})

	t.Run("BlindIsLeftToAPersonOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		id := b.attempted()
		b.forget(id)
		b.recover(b.clock())
		b.workUntilSettled(id)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Equal(t, 1, b.carrier.callCount())
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE reason = 'lost_with_restore'`))
	})

	t.Run("APersonWhoKnowsIsNotAskedAgain", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		b.carrier.will(reply{answer: unknown})
		require.NoError(t, b.work(id)) // in doubt before the backup
		b.recover(b.clock())
		require.NoError(t, b.work(id)) // The recovery's own check comes first.
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.TryAgain, Actor: "ops", Why: "the carrier's list shows nothing",
		}))
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.charges())
	})
}

// TestRecoveryOfLostOrders: what was ordered after the backup comes again, as another intent.
func TestRecoveryOfLostOrders(t *testing.T) {
	t.Parallel()
	again := func(t *testing.T, caps carrier.Capabilities) (*testBundle, uuid.UUID) {
		t.Helper()
		b := setup(t, caps)
		since := b.clock()
		s, lost := b.accepted()
		require.NoError(t, b.work(lost))
		b.lose(lost)
		b.recover(since)
		a := b.accept(s)
		require.Equal(t, accept.Accepted, a.Kind)
		require.NotEqual(t, lost, a.IntentID)
		b.workUntilSettled(a.IntentID)
		return b, a.IntentID
	}

	t.Run("KeyedGetsTheSameLabel", func(t *testing.T) {
		t.Parallel()
		b, id := again(t, keyed)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.charges())
	})

	for name, caps := range map[string]carrier.Capabilities{"Lookup": byLookup, "KeyedWithLookup": both} {
		t.Run(name+"FindsTheLabel", func(t *testing.T) {
			t.Parallel()
			b, id := again(t, caps)
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Equal(t, 1, b.carrier.callCount())
		})
	}

	// What forbade a parcel its second key was lost too.
	t.Run("AnotherKeyFindsTheLabel", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		since := b.clock()
		s, lost := b.accepted()
		require.NoError(t, b.work(lost))
		b.lose(lost)
		b.recover(since)
		s.Key += ":again"
		id := b.accept(s).IntentID
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.callCount())
	})

	t.Run("BlindIsLeftToAPerson", func(t *testing.T) {
		t.Parallel()
		b, id := again(t, blind)
		require.Equal(t, machine.InDoubt, b.row(id).State)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)

		// The end of the recovery frees nothing that was ordered during it ...
		waiting, err := recoveries(b.box).End(t.Context(), "ops", "a test")
		require.NoError(t, err)
		require.Equal(t, 1, waiting)
		require.NoError(t, b.work(id))
		require.Equal(t, 1, b.carrier.callCount())

		// ... and what is ordered after it is bought as ever.
		next := b.attempted()
		require.Equal(t, machine.Purchased, b.row(next).State)
	})

	// What was ordered during the recovery and reaches its turn only after its end is no less doubtful.
	t.Run("FirstClaimedAfterTheEnd", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		b.recover(b.clock())
		_, id := b.accepted()
		_, err := recoveries(b.box).End(t.Context(), "ops", "a test")
		require.NoError(t, err)
		require.NoError(t, b.work(id))
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Zero(t, b.carrier.callCount())
	})
}

// The backup was made while a recovery was open, and holds it: a purchase after that is as unknown as the first time.
func TestARestoreWhileRecovering(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]carrier.Capabilities{"Blind": blind, "Lookup": byLookup} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			b.recover(b.clock().Add(-time.Hour))
			_, id := b.accepted()
			if caps.Lookup == nil {
				b.workUntilSettled(id)
				require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
					IntentID: id, Verdict: settle.TryAgain, Actor: "ops", Why: "not in the carrier's list",
				}))
			} else {
				b.carrier.will(reply{answer: notBought})
				for b.carrier.callCount() == 0 {
					_ = b.work(id)
					b.age(id, time.Minute)
				}
			}
			require.Zero(t, b.row(id).OpenCalls)
			b.exec(`CREATE TABLE backup AS SELECT * FROM label_intents`)
			b.workUntilSettled(id)
			require.Equal(t, 1, b.carrier.charges())

			b.forget(id)
			b.exec(`
				UPDATE label_intents AS i
				SET attempts = o.attempts, calls = o.calls, refusals = o.refusals, first_called_at = o.first_called_at,
					last_call_until = o.last_call_until, call_token = o.call_token, called_account = o.called_account,
					called_with_key = o.called_with_key, recovery_id = o.recovery_id
				FROM backup AS o`)
			b.recover(b.clock().Add(-time.Minute))
			b.workUntilSettled(id)
			require.Equal(t, 1, b.carrier.charges())
			_, err := recoveries(b.box).End(t.Context(), "ops", "a test")
			require.NoError(t, err)
			require.Zero(t, b.count(`SELECT count(*) FROM recoveries WHERE ended_at IS NULL`))
		})
	}
}

// TestASecondRestoreForgetsNoFirst: what the first restore lost may be ordered again after the second. Its key is as old
// as the first loss, and forgotten by the carrier.
func TestASecondRestoreForgetsNoFirst(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s, id := b.accepted()
	require.NoError(t, b.work(id))
	b.lose(id)
	b.recover(b.clock().Add(-48 * time.Hour))
	b.recover(b.clock().Add(-time.Minute))
	b.carrier.byKey = map[string]carrier.Label{}
	id = b.accept(s).IntentID
	b.workUntilSettled(id)
	require.Equal(t, 1, b.carrier.callCount())
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	_, err := recoveries(b.box).End(t.Context(), "ops", "a test")
	require.NoError(t, err)
	_, err = recoveries(b.box).End(t.Context(), "ops", "a test")
	require.ErrorIs(t, err, recovery.ErrNone)
	require.Zero(t, b.count(`SELECT count(*) FROM recoveries WHERE ended_at > clock_timestamp()`), "both have ended")
}

func TestRecoveryIsOneAtATime(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, err := recoveries(b.box).End(t.Context(), "ops", "a test")
	require.ErrorIs(t, err, recovery.ErrNone)
	require.ErrorContains(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{Actor: "ops", Why: "a test"}), "since when")
	since := b.clock()
	b.recover(since)
	require.ErrorIs(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: since, Actor: "ops", Why: "again"}), recovery.ErrOpen)
	require.ErrorContains(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{
		LostSince: b.clock().Add(time.Hour), Actor: "ops", Why: "the future",
	}), "recoveries_lost")
}

// TestWhatARecoveryLeavesCanBeSettled: a person's "not bought" names the intent's attempts, and the API and the command
// take none below 1.
func TestWhatARecoveryLeavesCanBeSettled(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	b.recover(b.clock())
	b.workUntilSettled(id)
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	require.Positive(t, b.row(id).Attempts)
	require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts, Actor: "jane", Why: "ticket 7: nothing",
	}))
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.row(id).State)
}

// TestAWordFromBeforeTheRestoreIsRefused: the settlement was lost, and so was the purchase that it led to. Sent again,
// it must not buy another.
func TestAWordFromBeforeTheRestoreIsRefused(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	id := b.left(submission()) // in doubt, and in the backup
	word := settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts, Actor: "jane", Why: "ticket 7: nothing",
	}
	require.NoError(t, settleWithoutKey(t.Context(), b.box, word))
	b.carrier.will(reply{charge: true, answer: unknown})
	require.NoError(t, b.work(id))
	b.exec(`UPDATE label_intents SET attempts = 1, calls = 1, open_calls = 1`) // the restore
	b.exec(`DELETE FROM carrier_calls WHERE kind = 'settle'`)
	b.recover(b.clock())
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, word), settle.ErrNotSettleable)
	require.NoError(t, b.work(id))
	require.Equal(t, 1, b.carrier.charges())
}
