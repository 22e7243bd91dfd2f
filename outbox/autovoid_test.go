package outbox

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/revise"
	"waybill/outbox/tracking"
	"waybill/outbox/void"
)

func voidsAutomatically(s *tracking.Settings) { s.AutoVoidAfter = 5 * oneDay }

// setupAutoVoid has a label whose automatic void is requested and not yet sent.
func setupAutoVoid(t *testing.T, caps carrier.Capabilities, changes ...func(*accept.Submission)) (*historyBundle, query.Label) {
	t.Helper()
	b := setupHistories(t, caps, 2, voidsAutomatically)
	l := b.buyWith(changes...)
	b.after(4 * oneDay)
	b.after(2 * oneDay)
	require.Equal(t, void.Requested, b.current(l).VoidState)
	return b, l
}

func (b *historyBundle) sendVoid(ctx context.Context, l query.Label) error {
	return b.voider.Work(ctx, &river.Job[jobs.VoidLabel]{JobRow: &rivertype.JobRow{ID: 1, Attempt: 1}, Args: jobs.VoidLabel{LabelID: l.ID, Carrier: "sim"}})
}

func (b *historyBundle) manifest(l query.Label) {
	c := &manifestCarrier{piecesCarrier: b.account.piecesCarrier}
	(&manifesting{testBundle: b.testBundle, account: c, manifests: b.box.Manifests(oneAccount{"sim", c})}).create(l)
}

func (b *historyBundle) lastEntry(l query.Label) string {
	b.t.Helper()
	timeline, err := b.box.Timeline(b.t.Context(), l.CallerID, l.IntentID)
	require.NoError(b.t, err)
	return timeline[len(timeline)-1].Outcome + " " + timeline[len(timeline)-1].Reason
}

func (b *historyBundle) hold(l query.Label) { b.change(l, revise.Change{Held: new(true)}) }

func (b *historyBundle) release(l query.Label) { b.change(l, revise.Change{Held: new(false)}) }

func TestAutomaticVoids(t *testing.T) {
	t.Parallel()
	unknown := carrier.VoidResult{State: carrier.VoidUnknown, Code: "503"}

	t.Run("AreSentAfterEveryPieceIsTrackedAgain", func(t *testing.T) {
		t.Parallel()
		b, l := setupAutoVoid(t, keyed, inThreePieces)
		const requests = `SELECT requests FROM tracking_accounts`
		before, numbers := b.count(requests), l.Pieces.Numbers()
		b.account.requests = nil
		require.NoError(t, b.sendVoid(t.Context(), l))
		require.Equal(t, [][]string{numbers[:2], numbers[2:]}, b.account.requests)
		require.Equal(t, []any{void.Voided, before + 2}, []any{b.current(l).VoidState, b.count(requests)})
	})

	t.Run("NeedNoConfirmationIfTheyAreRefused", func(t *testing.T) {
		t.Parallel()
		for takenOver, want := range map[bool]string{false: "", true: "void_refused"} {
			b, l := setupAutoVoid(t, keyed, inThreePieces)
			if takenOver {
				b.change(l, revise.Change{Void: true})
			}
			b.carrier.voidAnswers = []carrier.VoidResult{{State: carrier.VoidRefused}}
			require.NoError(t, b.sendVoid(t.Context(), l))
			require.Equal(t, []string{void.Refused, want}, []string{b.current(l).VoidState, b.current(l).Standing.Confirmations})
		}
	})

	t.Run("AreNotRequestedForALabelThatMayTravel", func(t *testing.T) {
		t.Parallel()
		b := setupHistories(t, keyed, 10, voidsAutomatically)
		held, manifested, onForm, cancelled, unused := b.buyWith(), b.buyWith(), b.buyWith(), b.buyWith(), b.buyWith()
		b.hold(held)
		b.manifest(manifested)
		b.history.add(onForm.TrackingNo, carrier.EventAcceptancePending)
		b.history.add(cancelled.TrackingNo, carrier.EventLabelVoided)
		b.after(4 * oneDay)
		b.pause("sim")
		b.after(2 * oneDay)
		require.Zero(t, b.count(voidJobs))
		b.resume("sim")
		b.after(oneDay)
		require.Equal(t, []any{1, void.Requested}, []any{b.count(voidJobs), b.current(unused).VoidState})
		report, _, err := b.box.Unused.List(t.Context(), ownScope, tracking.Filter{}, query.Page{})
		require.NoError(t, err)
		reasons := map[uuid.UUID]string{}
		for _, u := range report {
			reasons[u.ID] = u.ReviewReason
		}
		require.Equal(t, map[uuid.UUID]string{held.ID: "held", manifested.ID: "manifested", onForm.ID: "acceptance_pending", cancelled.ID: "label_voided"}, reasons)
	})

	t.Run("WaitAWholePeriodAfterAHold", func(t *testing.T) {
		t.Parallel()
		b := setupHistories(t, keyed, 2, voidsAutomatically)
		l := b.buyWith()
		b.hold(l)
		b.after(4 * oneDay)
		b.after(2 * oneDay)
		require.Empty(t, b.after(3*oneDay), "a held label is checked less and less often")
		b.release(l)
		for range 4 {
			b.after(oneDay)
		}
		require.Zero(t, b.count(voidJobs))
		b.after(2 * oneDay)
		require.Equal(t, void.Requested, b.current(l).VoidState)
	})

	t.Run("SpareLabelsThatAManifestLeftOff", func(t *testing.T) {
		t.Parallel()
		b := setupHistories(t, keyed, 5, voidsAutomatically)
		for _, reason := range []string{"refused", "omitted", "failed"} {
			l := b.buyWith()
			b.manifest(l)
			b.exec(`UPDATE manifest_labels SET left_off = $2 WHERE label_id = $1`, l.ID, reason)
		}
		b.after(4 * oneDay)
		b.after(2 * oneDay)
		require.Zero(t, b.count(voidJobs))
		require.Len(t, b.unused(ownScope, tracking.Filter{}), 3)
	})

	t.Run("ResumeAfterTheyWereStoppedInDoubt", func(t *testing.T) {
		t.Parallel()
		b, l := setupAutoVoid(t, keyed)
		b.carrier.voidAnswers = []carrier.VoidResult{unknown}
		require.Error(t, b.sendVoid(t.Context(), l))
		b.hold(l)
		require.NoError(t, b.sendVoid(t.Context(), l))
		b.after(5 * oneDay)
		require.Equal(t, void.InDoubt, b.current(l).VoidState)
		b.release(l)
		b.after(6 * oneDay)
		require.NoError(t, b.sendVoid(t.Context(), l))
		require.Equal(t, void.Voided, b.current(l).VoidState)
	})

	t.Run("WaitForTheEndOfARecovery", func(t *testing.T) {
		t.Parallel()
		b, l := setupAutoVoid(t, keyed)
		b.exec(`INSERT INTO recoveries (lost_since, began_by, began_why) VALUES (now(), 'ada', 'restore')`)
		require.Error(t, b.sendVoid(t.Context(), l))
		require.Equal(t, []any{void.Requested, 0}, []any{b.current(l).VoidState, len(b.carrier.voids)}, "the restore may have lost an attempt")
		b.exec(`DELETE FROM recoveries`)
		require.NoError(t, b.sendVoid(t.Context(), l))
		require.Equal(t, void.Voided, b.current(l).VoidState)
	})

	t.Run("AreCappedPerDay", func(t *testing.T) {
		t.Parallel()
		b := setupHistories(t, keyed, 2, func(s *tracking.Settings) { s.AutoVoidAfter, s.AutoVoidsPerDay = 5*oneDay, 3 })
		for range 5 {
			b.buyWith()
		}
		b.after(4 * oneDay)
		b.after(2 * oneDay)
		require.Equal(t, 3, b.count(voidJobs))
		require.Len(t, b.unused(ownScope, tracking.Filter{}), 2)
		b.after(oneDay)
		require.Equal(t, 5, b.count(voidJobs))
	})

	for name, tt := range map[string]struct {
		happens  func(*historyBundle, query.Label)
		reason   string
		reported bool
	}{
		"Scan":              {func(b *historyBundle, l query.Label) { b.history.add(l.Pieces.Numbers()[2], carrier.EventInTransit) }, "scanned", false},
		"FormScan":          {func(b *historyBundle, l query.Label) { b.history.add(l.TrackingNo, carrier.EventAcceptancePending) }, "acceptance_pending", true},
		"UnknownEvent":      {func(b *historyBundle, l query.Label) { b.history.add(l.TrackingNo, carrier.EventOther) }, "tracking_unclear", false},
		"NotFound":          {func(b *historyBundle, _ query.Label) { b.history.notFound = true }, "tracking_unclear", false},
		"TrackingOutage":    {func(b *historyBundle, _ query.Label) { b.account.err = errors.New("status 500") }, "tracking_unclear", true},
		"SpentBudget":       {func(b *historyBundle, _ query.Label) { b.exec(`UPDATE tracking_accounts SET requests = 99999`) }, "tracking_postponed", true},
		"Hold":              {(*historyBundle).hold, "held", true},
		"HoldWhileTracking": {func(b *historyBundle, l query.Label) { b.account.onTrack = func() { b.hold(l) } }, "held", true},
		"Pause":             {func(b *historyBundle, _ query.Label) { b.pause("sim") }, "account_paused", true},
		"RaisedPeriod":      {func(b *historyBundle, _ query.Label) { b.restart(func(s *tracking.Settings) { s.AutoVoidAfter *= 2 }) }, "auto_void_not_due", true},
		"ReleasedHold":      {func(b *historyBundle, l query.Label) { b.hold(l); b.release(l) }, "auto_void_not_due", true},
		"ManifestRequest":   {(*historyBundle).manifest, "manifest_requested", true},
		"ChangedSettings": {func(b *historyBundle, _ query.Label) {
			b.restart(func(s *tracking.Settings) { *s = tracking.Settings{} })
		}, "auto_void_off", true},
	} {
		t.Run("AreWithdrawnAfter"+name, func(t *testing.T) {
			t.Parallel()
			b, l := setupAutoVoid(t, keyed, inThreePieces)
			tt.happens(b, l)
			require.NoError(t, b.sendVoid(t.Context(), l))
			require.Empty(t, b.carrier.voids)
			require.Equal(t, []string{void.None, "void_withdrawn " + tt.reason}, []string{b.current(l).VoidState, b.lastEntry(l)})
			require.Equal(t, tt.reported, len(b.unused(ownScope, tracking.Filter{})) == 1)
		})
	}

	for name, tt := range map[string]struct {
		caps    carrier.Capabilities
		first   carrier.VoidResult
		lost    bool
		happens func(*historyBundle, query.Label)
		want    string
	}{
		"AreWithdrawnIfTheParcelMoves":         {keyed, unknown, false, func(b *historyBundle, l query.Label) { b.history.add(l.TrackingNo, carrier.EventInTransit) }, void.None},
		"AreWithdrawnIfALookupShowsTheLabel":   {both, unknown, false, (*historyBundle).hold, void.None},
		"AreWithdrawnIfTheyWereTurnedAway":     {keyed, carrier.VoidResult{State: carrier.VoidUnknown, AccountFault: carrier.OutOfFunds}, false, (*historyBundle).hold, void.None},
		"AreInDoubtIfTheyMayHaveSucceeded":     {keyed, unknown, false, (*historyBundle).hold, void.InDoubt},
		"AreRecordedIfALookupShowsTheirVoid":   {both, unknown, true, (*historyBundle).hold, void.Voided},
		"AreRecordedIfTrackingShowsTheirVoid":  {keyed, unknown, true, func(b *historyBundle, l query.Label) { b.history.add(l.TrackingNo, carrier.EventLabelVoided) }, void.Voided},
		"WaitWhileTheAccountIsPaused":          {keyed, unknown, false, func(b *historyBundle, _ query.Label) { b.pause("sim") }, void.Requested},
		"WaitWhileTrackingDoesNotKnowTheLabel": {keyed, unknown, false, func(b *historyBundle, _ query.Label) { b.history.notFound = true }, void.Requested},
	} {
		t.Run("AfterAFailedAttempt"+name, func(t *testing.T) {
			t.Parallel()
			b, l := setupAutoVoid(t, tt.caps)
			b.carrier.voidAnswers, b.carrier.voidLost = []carrier.VoidResult{tt.first}, tt.lost
			require.Error(t, b.sendVoid(t.Context(), l))
			tt.happens(b, l)
			err := b.sendVoid(t.Context(), l)
			require.Equal(t, []any{tt.want, 1}, []any{b.current(l).VoidState, len(b.carrier.voids)})
			if tt.want != void.Requested {
				require.NoError(t, err)
				return
			}
			require.Error(t, err)
			b.resume("sim")
			b.history.notFound = false
			require.NoError(t, b.sendVoid(t.Context(), l))
			require.Equal(t, void.Voided, b.current(l).VoidState)
		})
	}

	t.Run("AreInDoubtIfSomePiecesMayBeVoid", func(t *testing.T) {
		t.Parallel()
		b, l := setupAutoVoid(t, both, inThreePieces)
		b.carrier.voidAnswers = []carrier.VoidResult{unknown}
		require.Error(t, b.sendVoid(t.Context(), l))
		b.hold(l)
		require.NoError(t, b.sendVoid(t.Context(), l))
		require.Equal(t, void.InDoubt, b.current(l).VoidState)
	})

	for name, request := range map[string]func(*historyBundle, query.Label){
		"AVoid": func(b *historyBundle, l query.Label) { b.change(l, revise.Change{Void: true}) },
		"ABulkVoid": func(b *historyBundle, l query.Label) {
			_, err := b.box.Unused.Void(b.t.Context(), ownScope, idsOfLabels(l))
			require.NoError(b.t, err)
		},
		"AReprint": func(b *historyBundle, l query.Label) {
			b.buyWith(func(s *accept.Submission) { s.Parcel, s.Parcel.LabelVersion, s.VoidPrevious = l.Parcel, 2, true })
		},
	} {
		t.Run("AreTakenOverBy"+name, func(t *testing.T) {
			t.Parallel()
			b, l := setupAutoVoid(t, keyed)
			request(b, l)
			b.hold(l)
			require.NoError(t, b.sendVoid(t.Context(), l))
			require.Equal(t, void.Voided, b.current(l).VoidState)
		})
	}
}

// TestAutomaticVoidsAmidChanges interleaves scans, holds, manifests, pauses, outages and restarts with automatic voids. The
// changes also happen while a tracking request is in flight.
func TestAutomaticVoidsAmidChanges(t *testing.T) {
	t.Parallel()
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("Seed", seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 52))
			b := setupHistories(t, []carrier.Capabilities{keyed, both}[seed%2], 4, func(s *tracking.Settings) { s.AutoVoidAfter, s.Delivery = 3*oneDay, seed%3 == 0 })
			var labels []query.Label
			for range 8 {
				labels = append(labels, b.buyWith())
			}
			untouched, changing := labels[0], labels[1:]

			var voiding query.Label
			var voidsDown bool
			var sends, shownEvents int
			kill, voided := func() {}, map[uuid.UUID]bool{}
			b.history.onVoid = func(carrier.VoidRequest) *carrier.VoidResult {
				sends++
				now := b.current(voiding)
				require.Equal(t, []any{false, uuid.Nil(), "not_scanned", 0}, []any{now.Held, now.ManifestID, now.Scan.State, shownEvents})
				require.Zero(t, b.count(`SELECT count(paused_by) FROM carrier_accounts`))
				if voidsDown && random.IntN(4) > 0 {
					return &carrier.VoidResult{State: carrier.VoidUnknown}
				}
				if voided[voiding.ID], b.carrier.voidLost = true, true; voidsDown {
					kill() // The void succeeds, and its worker dies before it stores the result.
				}
				return nil
			}
			change := func() {
				switch l := changing[random.IntN(len(changing))]; random.IntN(14) {
				case 0:
					b.history.add(l.TrackingNo, []carrier.EventKind{carrier.EventInTransit, carrier.EventAcceptancePending}[random.IntN(2)])
				case 1, 2, 3:
					b.change(l, revise.Change{Held: new(random.IntN(2) == 0)})
				case 4:
					b.manifest(l)
				case 5:
					b.pause("sim")
				case 6, 7, 8:
					b.resume("sim")
				case 9, 10:
					voidsDown = random.IntN(4) > 0
				case 11:
					b.account.err = []error{nil, nil, errors.New("status 500")}[random.IntN(3)]
				default:
					b.history.notFound = random.IntN(3) == 0
				}
			}
			sendVoids := func(during func()) {
				for _, voiding = range labels {
					shownEvents = -1 // A void without a fresh tracking response fails the test.
					b.account.onTrack = func() {
						if b.account.err == nil && !b.history.notFound {
							shownEvents = len(b.history.events[voiding.TrackingNo])
						}
						err := b.account.err // The response is already on its way.
						during()
						b.account.err = err
					}
					var ctx context.Context
					ctx, kill = context.WithCancel(t.Context())
					_ = b.sendVoid(ctx, voiding) // A job that fails runs again in the next round.
					kill()
				}
				b.account.onTrack = nil
			}

			voidsDown = true
			b.after(4 * oneDay)
			for range 12 {
				b.after(oneDay)
				change()
				sendVoids(change)
				change()
				b.restart(nil)
			}
			b.resume("sim")
			voidsDown, b.account.err, b.history.notFound = false, nil, false
			for range 3 {
				b.after(3 * oneDay)
				sendVoids(func() {})
			}

			require.Positive(t, sends)
			require.Equal(t, void.Voided, b.current(untouched).VoidState)
			for _, l := range labels {
				now := b.current(l)
				require.NotEqual(t, void.Requested, now.VoidState)
				require.False(t, voided[l.ID] && now.VoidState == void.None && now.Scan.State != "scanned", "a voided label is offered for shipping")
			}
		})
	}
}

func TestACancellationTracksItsLabelBeforeTheVoid(t *testing.T) {
	t.Parallel()
	b := setupHistories(t, keyed, 2, func(*tracking.Settings) {})
	left, stayed := b.buyWith(), b.buyWith()
	b.run()
	endpoint := b.listen(left.CallerID)
	b.history.add(left.TrackingNo, carrier.EventInTransit)
	for _, l := range []query.Label{left, stayed} {
		b.cancel(l.IntentID)
		require.Equal(t, void.Requested, b.current(l).VoidState)
		require.NoError(t, b.sendVoid(t.Context(), l))
	}
	b.cancel(left.IntentID)
	require.Equal(t, []string{void.Refused, void.Voided}, []string{b.current(left).VoidState, b.current(stayed).VoidState})
	require.Equal(t, []string{"label.void_refused", "label.voided"}, b.announced(endpoint))
	require.Len(t, b.carrier.voids, 1)
	require.Equal(t, "scanned", b.intent(left.IntentID).LastReason)
	require.Empty(t, b.unused(ownScope, tracking.Filter{}))

	b.change(left, revise.Change{Void: true})
	require.NoError(t, b.sendVoid(t.Context(), left))
	require.Equal(t, void.Voided, b.current(left).VoidState, "a deliberate void is sent")
}

func TestALostLabelThatHasLeftOutlastsItsRepeatedCancellation(t *testing.T) {
	t.Parallel()
	b := setupHistories(t, keyed, 2, func(*tracking.Settings) {})
	require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "test"}))
	found := func() query.Label {
		s := submission()
		s.Cancelled = true
		id := b.accept(s).IntentID
		b.workUntilSettled(id)
		l, err := b.box.AnyLabel(t.Context(), b.intent(id).DiscardedLabelID)
		require.NoError(t, err)
		return l
	}
	left, stayed := found(), found()
	b.history.add(left.TrackingNo, carrier.EventInTransit)
	for _, l := range []query.Label{left, stayed} {
		require.NoError(t, b.sendVoid(t.Context(), l))
	}
	require.Equal(t, []string{void.Refused, void.Voided}, []string{b.current(left).VoidState, b.current(stayed).VoidState})
	require.Len(t, b.carrier.voids, 1)

	b.change(left, revise.Change{Void: true})
	require.NoError(t, b.sendVoid(t.Context(), left))
	require.Equal(t, void.Voided, b.current(left).VoidState, "a deliberate void is sent")
}

// trackingHangs never responds to a tracking request.
type trackingHangs struct{ *trackingCarrier }

func (trackingHangs) Track(ctx context.Context, _ []carrier.ParcelRef) ([]carrier.Scan, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestAnImpliedVoidLooksForAScanWithTrackingOff(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*trackingBundle, query.Label){
		"Cancellation": func(b *trackingBundle, l query.Label) { b.cancel(l.IntentID) },
		"VoidPrevious": func(b *trackingBundle, l query.Label) {
			b.buyWith(func(s *accept.Submission) {
				s.Parcel, s.Parcel.LabelVersion, s.VoidPrevious, s.Shipment.Pieces = l.Parcel, 2, true, new(make(carrier.Pieces, 3))
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupTracking(t, 2, nil)
			var c carrier.Carrier = b.account
			send := func(l query.Label) string {
				voider := b.box.NewVoider(map[string]purchase.Account{"sim": {Carrier: c, Timeout: 2 * time.Second}})
				require.NoError(t, voider.Work(t.Context(), &river.Job[jobs.VoidLabel]{
					JobRow: &rivertype.JobRow{ID: 1, Attempt: 1}, Args: jobs.VoidLabel{LabelID: l.ID, Carrier: "sim"},
				}))
				return b.current(l).VoidState
			}
			stopped := func() query.Label {
				l := b.buyWith(func(s *accept.Submission) { s.Shipment.Pieces = new(make(carrier.Pieces, 3)) })
				stop(b, l)
				return l
			}
			scanLastPiece := func(l query.Label) { b.account.scans[l.Pieces.Numbers()[2]] = carrier.Scan{State: carrier.Scanned} }

			left := stopped()
			scanLastPiece(left)
			require.Equal(t, void.Refused, send(left))
			require.Equal(t, []string{"scanned", "scanned"}, []string{b.current(left).VoidCode, b.current(left).Scan.State})
			require.Empty(t, b.carrier.voids)
			b.change(left, revise.Change{Void: true})
			require.Equal(t, void.Voided, send(left), "a deliberate void is sent")

			takenOver := stopped()
			scanLastPiece(takenOver)
			b.change(takenOver, revise.Change{Void: true})
			require.Equal(t, void.Voided, send(takenOver))

			stayed := stopped()
			require.Equal(t, void.Voided, send(stayed))
			require.Zero(t, b.current(stayed).Scan, "no later check would correct that result")

			b.account.err = &carrier.AccountError{Fault: carrier.BadCredentials}
			require.Equal(t, void.Voided, send(stopped()), "tracking is refused")
			c = trackingHangs{b.account}
			require.Equal(t, void.Voided, send(stopped()), "tracking hangs")
			b.requireNothingHeld()
		})
	}
}
