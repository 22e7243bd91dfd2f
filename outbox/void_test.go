package outbox

import (
	"bytes"
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/void"
	"waybill/storage/audit"
)

// voiding is a bundle with a label that was bought, and a worker that voids.
type voiding struct {
	*testBundle

	order  accept.Submission
	voider *void.Voider
}

func setupVoiding(t *testing.T) (*voiding, query.Label) {
	t.Helper()
	b := setup(t, keyed)
	s, label := b.bought()
	accounts := map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: b.box.cfg.Lease / 3}}
	return &voiding{testBundle: b, order: s, voider: b.box.NewVoider(accounts)}, label
}

// ask asks for the void as the label's caller.
func (v *voiding) ask(id uuid.UUID) query.Label {
	v.t.Helper()
	label, err := v.box.Revisions.Revise(v.t.Context(), v.order.CallerID, id, revise.Change{Void: true}, nil)
	require.NoError(v.t, err)
	return label
}

func (v *voiding) work(id uuid.UUID) error { return v.workAttempt(id, 1) }

func (v *voiding) workAttempt(id uuid.UUID, attempt int) error {
	return v.voider.Work(v.t.Context(), &river.Job[jobs.VoidLabel]{
		JobRow: &rivertype.JobRow{ID: 1, Attempt: attempt}, Args: jobs.VoidLabel{LabelID: id, Carrier: "sim"},
	})
}

func (v *voiding) events(intentID uuid.UUID) (outcomes []string) {
	v.t.Helper()
	events, err := v.box.Timeline(v.t.Context(), v.order.CallerID, intentID)
	require.NoError(v.t, err)
	for _, e := range events {
		if e.Kind == "void" {
			outcomes = append(outcomes, e.Outcome)
		}
	}
	return outcomes
}

const voidJobs = `SELECT count(*) FROM river_job WHERE kind = 'void_label'`

func TestVoid(t *testing.T) {
	t.Parallel()

	t.Run("IsAskedForOnceHoweverOftenItIsRequested", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		for range 3 {
			now := v.ask(was.ID)
			require.Equal(t, void.Requested, now.VoidState)
			require.EqualValues(t, query.FirstRevision+1, now.Revision)
		}
		require.Equal(t, 1, v.count(voidJobs))
		require.NoError(t, v.work(was.ID))
		require.NoError(t, v.work(was.ID), "a job that comes again finds nothing to do")
		require.Len(t, v.carrier.voids, 1)
		now := v.ask(was.ID)
		require.Equal(t, void.Voided, now.VoidState)
		require.EqualValues(t, query.FirstRevision+2, now.Revision)
		require.Equal(t, 1, v.count(`SELECT count(*) FROM labels WHERE voided_at IS NOT NULL`))
		require.Equal(t, []string{"voided"}, v.events(was.IntentID))
	})

	t.Run("LeavesTheSavedAnswerAlone", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		saved := v.accept(v.order)
		v.ask(was.ID)
		require.NoError(t, v.work(was.ID))
		require.Equal(t, saved, v.accept(v.order))
		v.exec(`DELETE FROM idempotency_keys`)
		require.Equal(t, saved.Body, v.accept(v.order).Body, "made again, it is what it was")
	})

	t.Run("TellsWhyItIsRefusedAndStaysSo", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.voidAnswers = []carrier.VoidResult{
			{State: carrier.VoidRefused, Code: "label_already_used", Message: "used\x00 at a dock"},
		}
		v.ask(was.ID)
		require.NoError(t, v.work(was.ID))
		now := v.ask(was.ID)
		require.Equal(t, void.Refused, now.VoidState)
		require.Equal(t, "label_already_used", now.VoidCode)
		require.Equal(t, "used  at a dock", now.VoidMessage)
		require.NoError(t, v.work(was.ID))
		require.Len(t, v.carrier.voids, 1)
	})

	t.Run("IsRepeatedByAnOperatorUnderANewKey", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused}, {State: carrier.VoidUnknown}}
		v.ask(was.ID)
		require.NoError(t, v.work(was.ID))
		_, err := v.box.Revisions.Revise(audit.AsOperator(t.Context()), v.order.CallerID, was.ID, revise.Change{Void: true}, nil)
		require.NoError(t, err)
		require.Error(t, v.work(was.ID))
		require.NoError(t, v.work(was.ID))
		require.Equal(t, []string{"refused", "unknown", "voided"}, v.events(was.IntentID))
		require.NotEqual(t, v.carrier.voids[0].CarrierKey, v.carrier.voids[1].CarrierKey, "a keyed carrier would replay its refusal")
		require.Equal(t, v.carrier.voids[1].CarrierKey, v.carrier.voids[2].CarrierKey)
	})

	t.Run("IsAskedAgainUntilTheCarrierSaysWhatBecameOfIt", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown, Code: "timeout"}, {State: carrier.VoidUnknown}}
		v.ask(was.ID)
		require.ErrorContains(t, v.work(was.ID), "timeout")
		require.Equal(t, void.Requested, v.label(v.order.CallerID, was.ID).VoidState)
		require.Error(t, v.work(was.ID))
		require.NoError(t, v.work(was.ID))
		require.Equal(t, void.Voided, v.label(v.order.CallerID, was.ID).VoidState)
		require.Equal(t, []string{"unknown", "unknown", "voided"}, v.events(was.IntentID))
	})

	t.Run("IsLookedForBeforeTheCarrierIsAskedAgain", func(t *testing.T) {
		t.Parallel()
		for name, tt := range map[string]struct {
			caps carrier.Capabilities
			lost bool // the first call has voided the label
			want []string
		}{
			"Done":       {byLookup, true, []string{"unknown", "voided"}},
			"NotDone":    {byLookup, false, []string{"unknown", "unknown", "voided"}},
			"NoLookup":   {blind, true, []string{"unknown", "unknown", "voided"}},
			"OtherLabel": {byLookup, false, []string{"unknown", "unknown", "voided"}},
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				v, was := setupVoiding(t)
				v.carrier.caps, v.carrier.voidLost = tt.caps, tt.lost
				v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}, {State: carrier.VoidUnknown}}
				if name == "OtherLabel" {
					reference := v.carrier.calls[0].Reference
					v.carrier.sold[reference] = append(v.carrier.sold[reference], carrier.Label{ID: "other", Voided: true})
				}
				v.ask(was.ID)
				for attempt := range tt.want {
					err := v.workAttempt(was.ID, attempt+1)
					require.Equal(t, attempt+1 < len(tt.want), err != nil, "%v", err)
				}
				require.Equal(t, void.Voided, v.now(was.ID).VoidState)
				require.Equal(t, tt.want, v.events(was.IntentID))
			})
		}
	})

	// Its first call may have done it all the same, and this carrier's "already" is no word that we know.
	t.Run("IsLookedForWhenItIsAskedForAgainAfterDays", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.caps, v.carrier.voidLost = byLookup, true
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused, Code: "cancelled"}}
		v.ask(was.ID)
		v.failLastAttempt(was.ID)
		require.Equal(t, void.InDoubt, v.now(was.ID).VoidState)
		v.ask(was.ID)
		require.NoError(t, v.workAttempt(was.ID, 1), "a job of its own")
		require.Equal(t, void.Voided, v.now(was.ID).VoidState)
	})

	t.Run("HasNoShipmentAfterErasure", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.exec(`UPDATE label_intents SET erased_at = now()`)
		require.NoError(t, v.work(was.ID))
		require.Nil(t, v.carrier.voids[0].Shipment, "an erased shipment cannot redact the carrier's reason")
	})

	// A caller may end a key with anything, so the void's is no purchase's.
	t.Run("HasAKeyOfItsOwn", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}}
		v.ask(was.ID)
		require.Error(t, v.work(was.ID))
		require.NoError(t, v.work(was.ID))
		want := carrier.VoidRequest{LabelID: v.carrier.voids[0].LabelID, CarrierKey: "carrier::void:T0T0T0:fulfilment:" + v.order.Key}
		for i := range v.carrier.voids {
			require.Positive(t, v.carrier.voids[i].Age)
			require.Equal(t, v.order.Shipment.ShipTo, v.carrier.voids[i].Shipment.ShipTo)
			v.carrier.voids[i].Age, v.carrier.voids[i].Shipment = 0, nil
		}
		require.Equal(t, []carrier.VoidRequest{want, want}, v.carrier.voids)
		for _, key := range []string{v.order.Key, v.order.Key + ":void", "void:" + v.order.Key} {
			for generation := range 3 {
				require.NotEqual(t, want.CarrierKey, installation.PurchaseKey("fulfilment", key, generation))
			}
		}
	})

	t.Run("EndsInDoubtAfterItsLastAttemptAndCanBeAskedForAgain", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.failLastAttempt(was.ID)
		require.Equal(t, "timeout", v.now(was.ID).VoidCode)
		require.Equal(t, void.InDoubt, v.label(v.order.CallerID, was.ID).VoidState)
		require.NoError(t, v.box.Maintenance.Gauge(t.Context()))
		require.InDelta(t, 1, value(v.box.cfg.Metrics.maintenance.Voids.WithLabelValues(void.InDoubt)), 0)
		require.Equal(t, void.Requested, v.ask(was.ID).VoidState)
		v.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidUnknown}}
		requireSnooze(t, v.work(was.ID)) // It has all of its attempts again.
		require.NoError(t, v.work(was.ID))
		require.Equal(t, void.Voided, v.label(v.order.CallerID, was.ID).VoidState)
	})

	// By then the carrier may have given its number to another parcel.
	t.Run("IsRefusedMonthsAfterThePurchase", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ageLabels()
		v.ask(was.ID)
		require.NoError(t, v.work(was.ID))
		require.Empty(t, v.carrier.voids)
		now := v.label(v.order.CallerID, was.ID)
		require.Equal(t, void.Refused, now.VoidState)
		require.Contains(t, now.VoidMessage, "too long after the purchase")
	})

	// A label is as old as the last call that may have bought it, not as the first.
	t.Run("IsAskedForAfterALateSecondTry", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.exec(`UPDATE labels SET bought_at = bought_at - interval '91 days'`)
		v.ask(was.ID)
		require.NoError(t, v.work(was.ID))
		require.Len(t, v.carrier.voids, 1)
	})

	t.Run("StaysVisibleForACarrierThatIsConfiguredNoMore", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.exec(`DELETE FROM river_job`)
		v.ask(was.ID)
		v.exec(`UPDATE river_job SET scheduled_at = now() - interval '61 minutes'`)
		v.exec(`UPDATE labels SET void_requested_at = now() - interval '4 days'`)
		_, err := requeueOrphans(t.Context(), v.box)
		require.NoError(t, err)
		require.Equal(t, 1, v.count(voidJobs+` AND queue = $1`, jobs.SharedQueue), "where somebody looks")
		v.voider = v.box.NewVoider(nil)
		requireSnooze(t, v.work(was.ID))
		require.NoError(t, v.box.Maintenance.Gauge(t.Context()))
		require.InDelta(t, 1, value(v.box.cfg.Metrics.maintenance.Voids.WithLabelValues(void.Requested)), 0)
	})

	t.Run("IsNobodyElsesToAskFor", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		_, err := v.box.Revisions.Revise(t.Context(), "returns", was.ID, revise.Change{Void: true}, nil)
		require.ErrorIs(t, err, problem.ErrNotFound)
		require.Zero(t, v.count(voidJobs))
		require.NoError(t, v.work(was.ID), "a job for what nobody asks for")
		require.Empty(t, v.carrier.voids)
	})

	t.Run("OfAnotherAccountOrAnUnknownCarrierWaits", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.carrier.account = "SIM-2"
		requireSnooze(t, v.work(was.ID))
		v.voider = v.box.NewVoider(nil)
		requireSnooze(t, v.work(was.ID))
		require.Empty(t, v.carrier.voids)
	})

	t.Run("IsTakenUpAgainSoonAfterItsWorkerDied", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.exec(`DELETE FROM river_job`)
		v.ask(was.ID)
		for want, more := range []time.Duration{0, 6 * time.Second} {
			v.exec(`UPDATE river_job SET state = 'running', attempt = 1, attempted_at = now() - $1::interval`,
				(v.box.cfg.Lease + more).String())
			rung, err := requeueOrphans(t.Context(), v.box)
			require.NoError(t, err)
			require.Equal(t, want, rung)
		}
		require.Equal(t, 1, v.count(voidJobs+` AND state = 'available'`))
	})

	t.Run("IsRungForWhenItsJobIsLost", func(t *testing.T) {
		t.Parallel()
		v, was := setupVoiding(t)
		v.ask(was.ID)
		v.exec(`DELETE FROM river_job`)
		rung, err := requeueOrphans(t.Context(), v.box)
		require.NoError(t, err)
		require.Zero(t, rung, "it was asked for a moment ago")
		v.exec(`UPDATE labels SET void_requested_at = now() - interval '1 minute'`)
		for _, want := range []int{1, 0} {
			rung, err := requeueOrphans(t.Context(), v.box)
			require.NoError(t, err)
			require.Equal(t, want, rung)
		}
		require.Equal(t, 1, v.count(voidJobs))
	})
}

// searchHangs is a carrier whose list does not answer, while all else does.
type searchHangs struct{ *fakeCarrier }

func (searchHangs) Find(ctx context.Context, _ carrier.Query) ([]carrier.Label, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (c searchHangs) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if ctx.Err() != nil {
		return carrier.VoidResult{State: carrier.VoidUnknown, Code: "not_sent"}
	}
	return c.fakeCarrier.Void(ctx, r)
}

// TestALookUpThatHangsKeepsNoVoidBack: the void is what is wanted, the look before it only spares a call.
func TestALookUpThatHangsKeepsNoVoidBack(t *testing.T) {
	t.Parallel()
	b := setup(t, both)
	s, label := b.bought()
	_, err := b.box.Revisions.Revise(t.Context(), s.CallerID, label.ID, revise.Change{Void: true}, nil)
	require.NoError(t, err)
	voider := b.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: searchHangs{b.carrier}, Timeout: 500 * time.Millisecond}})
	for range 3 { // as after a first try whose answer was lost
		err = voider.Work(t.Context(), &river.Job[jobs.VoidLabel]{
			JobRow: &rivertype.JobRow{ID: 1, Attempt: 2}, Args: jobs.VoidLabel{LabelID: label.ID, Carrier: "sim"},
		})
	}
	require.NoError(t, err)
	require.Equal(t, void.Voided, b.label(s.CallerID, label.ID).VoidState)
}

func TestANewKeyGetsNoVoidLabel(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]accept.AnswerKind{
		void.None: accept.Final, void.Refused: accept.Final, void.Requested: accept.ParcelLabelled, void.InDoubt: accept.ParcelLabelled, void.Voided: accept.ParcelLabelled,
	} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			v, label := setupVoiding(t)
			v.exec(`UPDATE labels SET void_state = $1, voided_at = CASE WHEN $1 = 'voided' THEN now() END`, state)
			saved, reprint := v.accept(v.order), v.order
			reprint.Key = "label:918273:1:v2"
			check := func() {
				require.Equal(t, saved.Body, v.accept(v.order).Body, "the original key")
				got := v.accept(reprint)
				require.Equal(t, []any{want, label.IntentID}, []any{got.Kind, got.IntentID})
				require.Equal(t, want == accept.Final, bytes.Equal(saved.Body, got.Body))
			}
			check()
			v.exec(`DELETE FROM idempotency_keys`)
			check()
			if state != void.Requested && state != void.InDoubt { // An open void keeps its order out of the archive.
				v.archiveAll()
				saved = v.accept(v.order) // The test has moved the purchase into the past.
				require.Equal(t, label.ID, saved.LabelID)
				check()
			}
			require.Equal(t, 1, v.carrier.callCount())
		})
	}
}
