package outbox

import (
	"context"
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/settle"
)

// TestADismissedLabelIsNoAnswer: a label was sold too dear, and somebody had another one bought. Its call is in doubt, and
// the look-up still shows the first.
func TestADismissedLabelIsNoAnswer(t *testing.T) {
	t.Parallel()
	for name, voided := range map[string]bool{"VoidedByHand": true, "Overlooked": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, c, _ := setupTwoSteps(t)
			_, id := b.accepted()
			var reference string
			require.NoError(t, b.db.QueryRow(t.Context(), `SELECT reference FROM label_intents`).Scan(&reference))
			dear := carrier.Label{
				ID: "L0", TrackingNo: "T0", Reference: reference, Service: "ground", Cost: carrier.Money{Cents: 99900, Currency: "USD"},
			}
			c.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &dear}}, reply{answer: unknown})
			require.NoError(t, b.work(id))
			b.again(id)

			dear.Voided = voided
			c.sold[reference] = []carrier.Label{dear}
			for range 2 {
				require.Error(t, b.work(id), "there is something left to do")
				require.Equal(t, machine.SettledByLookup, b.row(id).SettledBy)
			}
			require.Equal(t, []string{"shp_1", "shp_2"}, c.made, "what was sold is not bought again")
			require.True(t, c.queries[0].Exhaustive)

			label := dear
			label.ID, label.TrackingNo, label.Voided, label.Cost.Cents = "L1", "T1", false, 600
			c.sold[reference] = append(c.sold[reference], label)
			b.age(id, time.Minute)
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE tracking_no = 'T1'`))
		})
	}
}

func dearLabel() *carrier.Label {
	return &carrier.Label{ID: "L0", TrackingNo: "T0", Service: "ground", Cost: carrier.Money{Cents: 99900, Currency: "USD"}}
}

func tooDear() carrier.Result {
	return carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: dearLabel()}
}

// again is a person's "not bought, try again", as the intent stands.
func (b *testBundle) again(id uuid.UUID) {
	b.t.Helper()
	row := b.row(id)
	require.Equal(b.t, []any{machine.InDoubt, machine.SettledByPerson}, []any{row.State, row.SettledBy})
	require.NoError(b.t, settleWithoutKey(b.t.Context(), b.box, settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Attempts: row.Attempts, Actor: "jane", Why: "voided in the portal",
	}))
}

// workOn works until nothing is left to do, but at most so many times.
func (b *testBundle) workOn(id uuid.UUID, most int) {
	b.t.Helper()
	for range most {
		err := b.work(id)
		if err == nil {
			return
		}
		// A deferred order with an alternative is looked at again before any time passes.
		if snooze, ok := errors.AsType[*river.JobSnoozeError](err); !ok || snooze.Duration > 0 || b.row(id).State != machine.Pending {
			b.age(id, time.Minute)
		}
	}
}

// TestAKeyThatIsUsedUp: a carrier answers a repeated key as it did before. Calling again with it would bring that answer back for ever.
func TestAKeyThatIsUsedUp(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]carrier.Result{
		"BoughtTooDear":     tooDear(),
		"NamesAnotherOrder": {Outcome: carrier.Unknown, Code: carrier.CodeKeyMismatch},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			_, id := b.accepted()
			b.carrier.will(reply{answer: answer})
			require.NoError(t, b.work(id))
			b.again(id)
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Purchased, b.row(id).State)
			keys := b.carrier.keys()
			require.NotEqual(t, keys[0], keys[1])
			require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE carrier_key = $1`, keys[1]))
		})
	}
}

// TestAVoidLabelThatTheKeyBringsBack: the answer to the call was lost, a look-up shows the label as void, and it comes back as if it
// were good. The old key protects whoever takes another order's label for that; once its answer is known it is used up.
func TestAVoidLabelThatTheKeyBringsBack(t *testing.T) {
	t.Parallel()
	b := setup(t, both, func(c *Config) { c.Policy.MaxCalls = 1 })
	s, id := b.accepted()
	b.carrier.will(reply{charge: true, answer: unknown})
	require.Error(t, b.work(id), "there is a look-up to do")
	sold := b.carrier.sold[referenceOf(s)]
	sold[0].Voided = true
	b.workOn(id, 5)
	b.again(id)
	b.workOn(id, 5)
	b.again(id)
	delete(b.carrier.sold, referenceOf(s))
	b.workOn(id, 5)
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Zero(t, b.count(`SELECT count(*) FROM labels WHERE carrier_label_id = $1`, sold[0].ID), "a void label is on the parcel")
	keys := b.carrier.keys()
	require.Equal(t, keys[0], keys[1])
	require.NotEqual(t, keys[1], keys[2])
}

// TestADismissedLabelProvesNothing: the next purchase is answered with the label that was dismissed, and has sold another.
func TestADismissedLabelProvesNothing(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]carrier.Capabilities{
		"Keyed": keyed, "ByLookup": byLookup, "Blind": blind,
		"Replaying": {Key: &carrier.Key{ReplaysFailures: true}, Lookup: byLookup.Lookup},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			_, id := b.accepted()
			b.carrier.will(reply{answer: tooDear()}, reply{charge: true, answer: carrier.Result{Outcome: carrier.Bought, Label: dearLabel()}})
			require.NoError(t, b.work(id))
			b.again(id)
			b.workOn(id, 5)
			require.Equal(t, 1, b.carrier.charges())
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		})
	}
}

// TestALabelThatWasNoneYet: Easyship names a label by its shipment. There was no label when somebody looked; the next call's answer is
// lost, and the look-up shows what has been made of the first shipment since.
func TestALabelThatWasNoneYet(t *testing.T) {
	t.Parallel()
	caps := carrier.Capabilities{Key: &carrier.Key{ReplaysFailures: true}, Lookup: byLookup.Lookup}
	b := setup(t, caps, func(c *Config) { c.Policy.MaxFailedLookups = 1 })
	s, id := b.accepted()
	label := carrier.Label{ID: "S1", Reference: referenceOf(s), Service: "ground", Cost: carrier.Money{Cents: 600, Currency: "USD"}}
	unnumbered := label
	b.carrier.will(
		reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: "label_not_ready", Answered: true, Label: &unnumbered}},
		reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: "http_504", Answered: true}},
	)
	require.Error(t, b.work(id))
	b.carrier.findErr = carrier.ErrNoLookup // It is still being made.
	require.NoError(t, b.work(id))
	b.again(id)

	b.carrier.findErr = nil
	label.TrackingNo = "T1"
	b.carrier.sold[label.Reference] = []carrier.Label{label}
	b.workOn(id, 10)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE tracking_no = 'T1'`))
}

// TestADismissedLabelIsToldOfAgain: a worker is frozen with "sold, too dear" in its hands. Its successor hears the same, and somebody
// has dealt with it when the first one wakes.
func TestADismissedLabelIsToldOfAgain(t *testing.T) {
	t.Parallel()
	t.Run("AndNobodyIsAskedAboutIt", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		b.carrier.will(reply{answer: tooDear()}, reply{answer: tooDear()})
		b.carrier.onCall = func() {
			b.carrier.onCall = nil
			b.expireLease(id)
			require.NoError(t, b.work(id))
			b.again(id)
		}
		require.NoError(t, b.work(id))
		b.workOn(id, 5)
		require.Equal(t, machine.Purchased, b.row(id).State)
	})
	t.Run("AndTheNextKeyStillProtects", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		_, id := b.accepted()
		b.carrier.will(reply{answer: tooDear()}, reply{charge: true, answer: unknown}, reply{answer: tooDear()})
		b.carrier.onCall = func() {
			b.carrier.onCall = nil
			b.expireLease(id)
			require.NoError(t, b.work(id))
			b.again(id)
			require.Error(t, b.work(id), "sold, and the answer is lost")
			b.age(id, 23*time.Hour)
			require.NoError(t, b.work(id))
		}
		require.NoError(t, b.work(id))
		b.again(id) // Nothing of it shows in the portal yet.
		b.workOn(id, 5)
		require.Equal(t, 1, b.carrier.charges())
	})
}

// TestCalledAgainWithANewBudget: the calls were spent, somebody has the carrier called again, and it is busy for a moment.
func TestCalledAgainWithANewBudget(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed, func(c *Config) { c.Policy.MaxCalls = 3 })
	_, id := b.accepted()
	b.carrier.will(reply{answer: unknown}, reply{answer: unknown}, reply{answer: unknown}, reply{answer: notBought})
	b.workOn(id, 3)
	b.again(id)
	b.workOn(id, 3)
	require.Equal(t, machine.Purchased, b.row(id).State)
}

// strictKeys is a two-step carrier like USPS: what was prepared is in the order's bytes, and a key that comes with other
// bytes is refused in words that any refusal has.
type strictKeys struct {
	*twoStepCarrier

	bytes map[string]string
}

func (c *strictKeys) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	if sent, used := c.bytes[p.CarrierKey]; used && sent != p.RemoteID {
		return carrier.Result{Outcome: carrier.Rejected, Code: "0000000", Message: "The key was used with another request."}
	}
	c.bytes[p.CarrierKey] = p.RemoteID
	return c.twoStepCarrier.Buy(ctx, p)
}

// TestWhatIsMadeAnewHasANewKey: between two calls the day changes, and with it what the carrier is asked for.
func TestWhatIsMadeAnewHasANewKey(t *testing.T) {
	t.Parallel()
	b, two, _ := setupTwoSteps(t)
	two.caps = keyed
	c := &strictKeys{twoStepCarrier: two, bytes: map[string]string{}}
	b.use(map[string]purchase.Account{"sim": {Carrier: c, Timeout: b.box.cfg.Lease / 3}})
	c.will(reply{answer: tooDear()})
	id := b.attempted()
	b.again(id)
	b.workEvery(id, time.Minute, 5)
	require.Equal(t, machine.Purchased, b.row(id).State)
}

// TestAMismatchThatNobodyHasDealtWith: somebody takes silence for proof, and only then it shows that the key was used.
func TestAMismatchThatNobodyHasDealtWith(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.carrier.will(reply{charge: true, answer: unknown}, reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeKeyMismatch}})
	_, id := b.accepted()
	require.Error(t, b.work(id))
	b.age(id, 23*time.Hour)
	require.NoError(t, b.work(id))
	b.again(id)
	b.workEvery(id, time.Minute, 5)
	require.Equal(t, 1, b.carrier.charges())
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	keys := b.carrier.keys()
	require.Equal(t, keys[0], keys[1], "the key protects whoever is wrong")
}

// shownVoid is an intent whose call has not told of its label yet. A look-up has shown that as void, and a person is asked.
func (b *testBundle) shownVoid() (id uuid.UUID, late intent.Result) {
	b.t.Helper()
	_, id = b.accepted()
	first := b.claim(id)
	late = bought(first)
	shown := *late.Conclusion.Label
	shown.Reference, shown.Voided = first.Order.Reference, true
	b.carrier.sold[first.Order.Reference] = []carrier.Label{shown}
	b.expireLease(id)
	require.NoError(b.t, b.work(id))
	return id, late
}

// TestALateLabelThatWasDismissed: a look-up has shown the label to a person before its own call tells of it.
func TestALateLabelThatWasDismissed(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	id, late := b.shownVoid()
	b.again(id)
	got, err := b.box.intents.TryComplete(t.Context(), late)
	require.NoError(t, err)
	require.Equal(t, intent.Dismissed, got)
	require.Zero(t, b.row(id).Labels, "a void label is on the parcel")
}

// datedCarrier is a two-step carrier like USPS: what it prepares is the day, the same for all orders of one day.
type datedCarrier struct{ *fakeCarrier }

func (datedCarrier) Prepare(context.Context, carrier.Purchase) carrier.Preparation {
	return carrier.Preparation{RemoteID: "2026-12-21"}
}

// TestTheKeySurvivesARestore: what was bought is not in the backup, and somebody overlooks it at the carrier. The key brings it back.
func TestTheKeySurvivesARestore(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.use(map[string]purchase.Account{"sim": {Carrier: datedCarrier{b.carrier}, Timeout: b.box.cfg.Lease / 3}})
	id := b.attempted()
	require.Equal(t, machine.Purchased, b.row(id).State)
	b.forget(id)
	b.recover(b.clock())
	require.NoError(t, b.work(id))
	b.again(id)
	b.workOn(id, 5)
	require.Equal(t, 1, b.carrier.charges())
}

// TestALateLabelOfAnEarlierKey: it says nothing of what the key in use has bought.
func TestALateLabelOfAnEarlierKey(t *testing.T) {
	t.Parallel()
	for name, twoSteps := range map[string]bool{"OneStep": false, "TwoSteps": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			if twoSteps {
				b.use(map[string]purchase.Account{
					"sim": {Carrier: &twoStepCarrier{fakeCarrier: b.carrier}, Timeout: b.box.cfg.Lease / 3},
				})
			}
			_, id := b.accepted()
			b.carrier.will(
				reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeKeyMismatch}}, // the second worker, key 1
				reply{charge: true, answer: unknown},                                                   // key 2: sold, and the answer is lost
				reply{answer: tooDear()},                                                               // the first worker, key 1
			)
			b.carrier.onCall = func() {
				b.carrier.onCall = nil
				b.expireLease(id)
				require.NoError(t, b.work(id))
				b.again(id)
				require.Error(t, b.work(id), "sold, and the answer is lost")
				b.age(id, 23*time.Hour)
				require.NoError(t, b.work(id))
			}
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE reason = 'lost_lease' AND tracking_no = 'T0'`))
			b.again(id) // T0 is void now.
			b.workOn(id, 5)
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}

// completeDuring applies a settlement and makes the late result wait for its lock.
func (b *testBundle) completeDuring(s settle.Settlement, late intent.Result) intent.Completion {
	b.t.Helper()
	got := make(chan intent.Completion, 1)
	service := settle.NewService(b.box.txn, b.box.river, b.box.changes, func(ctx context.Context, tx pgx.Tx, d settle.Decision) error {
		go func() {
			c, _ := b.box.intents.TryComplete(context.WithoutCancel(ctx), late)
			got <- c
		}()
		b.awaitLock()
		return b.box.intents.ConcludeSettlement(ctx, tx, d)
	})
	_, err := service.Settle(b.t.Context(), settle.Key{}, s, nil)
	require.NoError(b.t, err)
	return <-got
}

// TestDismissedWhileItsCallWaits: a label comes late, while the settlement that dismisses it commits.
func TestDismissedWhileItsCallWaits(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	id, late := b.shownVoid()
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)

	s := settle.Settlement{IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts, Actor: "jane", Why: "it is void"}
	require.Equal(t, intent.Dismissed, b.completeDuring(s, late))
	require.Zero(t, b.row(id).Labels, "a void label is on the parcel")
}

// TestSoldWhileSomebodySettles: nobody dismisses a label that he cannot have seen.
func TestSoldWhileSomebodySettles(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup, func(c *Config) { c.Policy.MaxFailedLookups = 1 })
	_, id := b.accepted()
	first := b.claim(id)
	late := bought(first)
	late.Conclusion = machine.ConcludeCall(first.Before, tooDear(), byLookup, b.box.cfg.Policy)
	b.expireLease(id)
	b.carrier.findErr = carrier.ErrNoLookup
	require.NoError(t, b.work(id))
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	b.carrier.findErr = nil
	attempts := b.row(id).Attempts
	settled := make(chan error, 1)
	require.NoError(t, b.box.txn.InTx(t.Context(), "complete", func(ctx context.Context, tx pgx.Tx) error {
		if _, err := b.box.intents.CompleteIn(ctx, tx, []intent.Result{late}); err != nil {
			return err
		}
		go func() {
			settled <- settleWithoutKey(context.WithoutCancel(ctx), b.box, settle.Settlement{
				IntentID: id, Verdict: settle.TryAgain, Attempts: attempts, Actor: "jane", Why: "nothing in the portal",
			})
		}()
		b.awaitLock()
		return nil
	}))
	require.ErrorIs(t, <-settled, settle.ErrNotSettleable)
	b.workOn(id, 5)
	require.Zero(t, b.carrier.charges(), "T0 was sold, nobody knows of it, and another is bought")
}

// TestSoldWhileAnotherLateAnswerCommits: two workers wake up late. One has nothing to tell, and its COMMIT takes a while; the other
// tells of a label that was sold too dear. Whoever has looked before that must look again.
func TestSoldWhileAnotherLateAnswerCommits(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	first := b.claim(id)
	b.tryAgain(id)
	second := b.claim(id)
	b.expireLease(id)
	require.NoError(t, b.work(id), "left to a person")
	seen := b.row(id)

	mute := bought(second)
	mute.Conclusion = machine.ConcludeCall(second.Before, unknown, blind, b.box.cfg.Policy)
	require.NoError(t, b.box.txn.InTx(t.Context(), "complete", func(ctx context.Context, tx pgx.Tx) error {
		if _, err := b.box.intents.CompleteIn(ctx, tx, []intent.Result{mute}); err != nil {
			return err
		}
		got, err := b.box.intents.TryComplete(t.Context(), b.soldTooDear(first, blind))
		require.Equal(t, intent.Fenced, got)
		return err
	}))
	require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Attempts: seen.Attempts, Actor: "jane", Why: "nothing in the portal",
	}), settle.ErrNotSettleable)
}

// TestSoldWhileSomebodyGivesUp: somebody gives an intent up while a call tells that it sold a label after all.
func TestSoldWhileSomebodyGivesUp(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	first := b.claim(id)
	b.expireLease(id)
	require.NoError(t, b.work(id), "left to a person")
	s := settle.Settlement{IntentID: id, Verdict: settle.GiveUp, Attempts: b.row(id).Attempts, Actor: "jane", Why: "nothing in the portal"}
	require.Equal(t, intent.TooLate, b.completeDuring(s, b.soldTooDear(first, blind)), "reconciliation tells only of what came after the end")
}

// TestAnOpenCallKeepsItsKey: the first answer was lost, and the carrier says of the second call that what it was asked for can no longer
// be bought. It may have been: only the key of the first call brings that back.
func TestAnOpenCallKeepsItsKey(t *testing.T) {
	t.Parallel()
	b, c, _ := setupTwoSteps(t)
	c.caps = keyed
	c.will(reply{charge: true, answer: unknown}, reply{answer: carrier.Result{Outcome: carrier.NotBought, Renew: true}})
	_, id := b.accepted()
	b.workOn(id, 5)
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Equal(t, 1, c.charges())
	require.Len(t, c.keys(), 3)
	require.Equal(t, c.keys()[0], c.keys()[2])
}
