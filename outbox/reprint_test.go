package outbox

import (
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/settle"
	"waybill/outbox/void"
	"waybill/test/testdb"
)

// reprintOf is the next version of an order, which wants the label before it voided.
func reprintOf(s accept.Submission) accept.Submission {
	s.Parcel.LabelVersion++
	s.Key += ":again"
	s.VoidPrevious = true
	return withBody(s, "body of "+s.Key)
}

// buyReprint orders the reprint of an order and has it bought.
func (v *voiding) buyReprint(of accept.Submission) uuid.UUID {
	v.t.Helper()
	a := v.accept(reprintOf(of))
	require.Equal(v.t, accept.Accepted, a.Kind)
	require.NoError(v.t, v.testBundle.work(a.IntentID))
	require.Equal(v.t, machine.Purchased, v.row(a.IntentID).State)
	return a.IntentID
}

// requireUntouched allows a label to differ only in what it says about its other versions.
func (v *voiding) requireUntouched(was query.Label) {
	v.t.Helper()
	now := v.now(was.ID)
	was.Standing = now.Standing
	require.Equal(v.t, was, now)
}

func (v *voiding) now(id uuid.UUID) query.Label { return v.label(v.order.CallerID, id) }

func TestReprintVoidsThePreviousLabel(t *testing.T) {
	t.Parallel()

	t.Run("OnceItIsBoughtAndNeverBefore", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.will(reply{answer: notBought}, reply{answer: unknown})
		again := v.accept(reprintOf(v.order))
		requireUntouched := func() {
			v.requireUntouched(was)
			require.Zero(t, v.count(voidJobs))
		}
		v.carrier.onCall = requireUntouched
		for range 2 {
			requireRetry(t, v.testBundle.work(again.IntentID))
			requireUntouched()
		}
		require.NoError(t, v.testBundle.work(again.IntentID))
		require.Equal(t, machine.Purchased, v.row(again.IntentID).State)
		now := v.now(was.ID)
		require.Equal(t, void.Requested, now.VoidState)
		require.EqualValues(t, query.FirstRevision+1, now.Revision)
		require.Equal(t, 1, v.count(voidJobs))
		require.NoError(t, v.work(was.ID))
		require.Equal(t, void.Voided, v.now(was.ID).VoidState)
		require.Equal(t, 1, v.count(`SELECT count(*) FROM labels WHERE label_version = 2 AND void_state = 'none'`))
	})

	t.Run("NotIfItIsRefused", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.will(reply{answer: rejected})
		refused := reprintOf(v.order)
		require.NoError(t, v.testBundle.work(v.accept(refused).IntentID))
		v.requireUntouched(was)

		// The next one replaces the label that there is, and not the version before, which has none.
		v.buyReprint(refused)
		require.Equal(t, void.Requested, v.now(was.ID).VoidState)
	})

	// The caller's own DELETE, and its note, commit while the reprint waits for the label.
	t.Run("OnceThoughTheCallerVoidsItToo", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		again := v.accept(reprintOf(v.order)).IntentID
		tx := v.begin()
		testdb.Exec(t, tx, `
			UPDATE labels SET void_state = 'requested', note = 'ring twice', revision = revision + 1
			WHERE label_id = $1`, was.ID)
		done := make(chan error, 1)
		go func() { done <- v.testBundle.work(again) }()
		v.awaitLock()
		require.NoError(t, tx.Commit(t.Context()))
		require.NoError(t, <-done)
		now := v.now(was.ID)
		require.Equal(t, "ring twice", now.Note)
		require.EqualValues(t, query.FirstRevision+1, now.Revision)
		require.Zero(t, v.count(voidJobs))
	})

	t.Run("NotIfItIsNotAskedFor", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		s := reprintOf(v.order)
		s.VoidPrevious = false
		require.NoError(t, v.testBundle.work(v.accept(s).IntentID))
		v.requireUntouched(was)
		require.Zero(t, v.count(voidJobs))
	})

	// Under the same rules as a DELETE.
	for state, want := range map[string]string{
		void.Requested: void.Requested, void.Voided: void.Voided, void.Refused: void.Refused, void.InDoubt: void.Requested,
	} {
		t.Run("WhoseVoidIs/"+state, func(t *testing.T) {
			t.Parallel()
			v, was := setupVoiding(t)
			v.exec(`
				UPDATE labels SET held = true, void_state = $1, void_code = 'said',
					voided_at = CASE WHEN $1 = 'voided' THEN now() END`, state)
			v.buyReprint(v.order)
			now := v.now(was.ID)
			require.Equal(t, want, now.VoidState)
			require.True(t, now.Held, "a label that is held may be voided")
			asked := 0
			if state != want {
				asked = 1
			}
			require.Equal(t, asked, v.count(voidJobs))
			require.EqualValues(t, query.FirstRevision+asked, now.Revision)
			require.Equal(t, asked == 0, now.VoidCode == "said")
		})
	}

	t.Run("HoweverItsPurchaseIsLearnedOf", func(t *testing.T) {
		t.Parallel()
		for name, learn := range map[string]func(*voiding, uuid.UUID){
			"ByLookup": func(v *voiding, id uuid.UUID) {
				v.carrier.caps = byLookup
				v.carrier.will(reply{charge: true, answer: unknown})
				requireSnooze(t, v.testBundle.work(id))
				require.NoError(t, v.testBundle.work(id))
			},
			"Late": func(v *voiding, id uuid.UUID) {
				v.carrier.caps = blind
				v.carrier.onCall = func() {
					v.carrier.onCall = nil
					v.expireLease(id)
					require.NoError(t, v.testBundle.work(id)) // finds an open call, and leaves it to a person
					require.Equal(t, machine.SettledByPerson, v.row(id).SettledBy)
				}
				require.NoError(t, v.testBundle.work(id))
			},
			"ByAPerson": func(v *voiding, id uuid.UUID) {
				v.carrier.caps = blind
				v.carrier.will(reply{charge: true, answer: unknown})
				require.NoError(t, v.testBundle.work(id))
				require.NoError(t, settleWithoutKey(t.Context(), v.box, settle.Settlement{
					IntentID: id, Verdict: settle.Bought, Account: "SIM-1", Actor: "ops", Why: "invoice 4711",
					Label: &carrier.Label{ID: "L77", TrackingNo: "GRD77", Cost: carrier.Money{Cents: 600, Currency: "USD"}},
				}))
			},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				v, was := setupVoiding(t)
				id := v.accept(reprintOf(v.order)).IntentID
				learn(v, id)
				require.Equal(t, machine.Purchased, v.row(id).State)
				require.Equal(t, void.Requested, v.now(was.ID).VoidState)
				require.Equal(t, 1, v.count(voidJobs))
			})
		}
	})

	// What is committed without the void would be lost with the process.
	t.Run("InOneTransaction", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.exec(`
			CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$
			BEGIN RAISE EXCEPTION 'planted'; END $$`)
		v.exec(`
			CREATE TRIGGER refuse BEFORE INSERT ON river_job
			FOR EACH ROW WHEN (NEW.kind = 'void_label') EXECUTE FUNCTION refuse()`)
		again := v.accept(reprintOf(v.order)).IntentID
		require.NoError(t, v.testBundle.work(again))
		require.Equal(t, machine.InDoubt, v.row(again).State, "what cannot be stored is kept as evidence")
		require.Equal(t, 1, v.count(`SELECT count(*) FROM labels`), "and not without the void")
		v.requireUntouched(was)
		require.Zero(t, v.count(`SELECT count(*) FROM labels WHERE replaced_at IS NOT NULL`))
	})

	t.Run("OfNoOtherCaller", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		theirs := reprintOf(v.order)
		theirs.CallerID = "returns" // The API refuses it, by MayOrder.
		require.NoError(t, v.testBundle.work(v.accept(theirs).IntentID))
		v.requireUntouched(was)
	})
}

func TestAParcelWithTwoLiveLabelsShows(t *testing.T) {
	t.Parallel()
	v, was := setupVoiding(t)
	requireShown := func(states map[string]int) {
		t.Helper()
		require.NoError(t, v.box.Maintenance.Gauge(t.Context()))
		for _, state := range []string{void.None, void.Requested, void.Refused, void.InDoubt} {
			require.InDelta(t, states[state], value(v.box.cfg.Metrics.maintenance.Replaced.WithLabelValues(state)), 0, state)
		}
	}
	requireShown(nil)
	s := reprintOf(v.order)
	s.VoidPrevious = false
	require.NoError(t, v.testBundle.work(v.accept(s).IntentID))
	requireShown(map[string]int{void.None: 1})
	v.ask(was.ID)
	requireShown(map[string]int{void.Requested: 1})
	v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused, Code: "shipped"}}
	require.NoError(t, v.work(was.ID))
	requireShown(map[string]int{void.Refused: 1})

	third := v.buyReprint(s)
	requireShown(map[string]int{void.Refused: 1, void.Requested: 1})
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE label_version = 2`)
	requireShown(map[string]int{void.Refused: 1})
	v.exec(`UPDATE labels SET void_state = 'voided', voided_at = now() WHERE intent_id = $1`, third)
	requireShown(nil) // The first is the only one again.
}

// TestOnlyReprintsLookForALabelBefore: a first label, which most are, pays nothing for it.
func TestOnlyReprintsLookForALabelBefore(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, keyed))
	looked := func() (n int) {
		for _, s := range ear.heard() {
			if strings.Contains(s.sql, "replaced_at") {
				n++
				plan := b.explain(s)
				require.NotContains(t, plan, "Seq Scan on label", plan)
				require.Contains(t, plan, "labels_parcel", plan)
			}
		}
		return n
	}
	s, id := b.accepted()
	require.NoError(t, b.work(id))
	require.Zero(t, looked())
	require.NoError(t, b.work(b.accept(reprintOf(s)).IntentID))
	require.Equal(t, 1, looked())
}
