package carriertest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// RunManifests tests a [carrier.Manifester] that can look up its forms.
func RunManifests(t *testing.T, setup func(t *testing.T) Bench) {
	t.Helper()
	runAll(t, setup, map[string]func(*testing.T, Bench){
		"ListsEveryParcelOnce":      manifests,
		"LostResponseIsRecovered":   recoversManifest,
		"LostRequestCanBeSentAgain": resendsManifest,
		"RefusalHoldsNoPurchases":   refusesManifest,
		"Groups":                    groups,
	})
}

// RunTracking tests a [carrier.Tracker], and its histories if it is a [carrier.HistoryTracker].
func RunTracking(t *testing.T, setup func(t *testing.T) Bench) {
	t.Helper()
	runAll(t, setup, map[string]func(*testing.T, Bench){
		"OnlyAPhysicalScanCounts": tracks,
		"NotFoundIsUnknown":       tracksLost,
		"RefusalHoldsNoPurchases": refusesTracking,
		"FollowsTheParcel":        followsParcel,
		"IgnoresAnEarlierParcel":  ignoresEarlierParcel,
	})
}

// parcels buys an ordinary label and, if the carrier sells one, a shipment of two pieces.
func (b Bench) parcels(t *testing.T, number string) (refs []carrier.ParcelRef, trackingNos []string) {
	t.Helper()
	purchases := []carrier.Purchase{b.purchase(number + "A"), b.purchase(number + "B")}
	if several := b.piecesPurchase(number+"B", 2); len(b.Carrier.Check(several.Shipment)) == 0 {
		purchases[1] = several
	}
	for _, p := range purchases {
		r := b.buy(t.Context(), p)
		requireBought(t, r)
		pieces := r.Label.Pieces
		if len(pieces) == 0 {
			pieces = []carrier.LabelPiece{{TrackingNo: r.Label.TrackingNo}}
		}
		for _, piece := range pieces {
			refs = append(refs, carrier.ParcelRef{LabelID: r.Label.ID, PieceID: piece.ID, TrackingNo: piece.TrackingNo})
		}
		trackingNos = append(trackingNos, numbers(pieces)...)
	}
	return refs, trackingNos
}

func (b Bench) manifestRequest(t *testing.T, number string) (carrier.Manifester, carrier.ManifestRequest, []string) {
	t.Helper()
	refs, trackingNos := b.parcels(t, number)
	return b.Carrier.(carrier.Manifester), carrier.ManifestRequest{Shipment: b.Shipment, Parcels: refs}, trackingNos
}

func requireForms(t *testing.T, want []string, r carrier.ManifestResult) {
	t.Helper()
	require.Equal(t, carrier.ManifestCreated, r.Outcome, "%s: %s", r.Code, r.Message)
	var listed []string
	for _, form := range r.Forms {
		require.NotEmpty(t, form.Document.Content)
		listed = append(listed, form.TrackingNos...)
	}
	require.Equal(t, want, listed)
}

func manifests(t *testing.T, b Bench) {
	m, request, first := b.manifestRequest(t, "1")
	requireForms(t, first, m.Manifest(t.Context(), request))

	_, request, second := b.manifestRequest(t, "2")
	b.Handover.FailManifest(Pending)
	r := m.Manifest(t.Context(), request)
	if r.Outcome == carrier.ManifestPending {
		request.RemoteID = r.RemoteID
		r = m.FindManifest(t.Context(), request)
	}
	requireForms(t, second, r)
	require.Equal(t, append(first, second...), b.Handover.Manifested())
}

func recoversManifest(t *testing.T, b Bench) {
	var all []string
	for _, f := range []Fault{ResetAfterCharge, ErrorAfterCharge} {
		m, request, want := b.manifestRequest(t, map[Fault]string{ResetAfterCharge: "1", ErrorAfterCharge: "2"}[f])
		b.Handover.FailManifest(f)
		require.Equal(t, carrier.ManifestUnknown, m.Manifest(t.Context(), request).Outcome)
		require.Equal(t, carrier.ManifestUnknown, b.Unreachable.(carrier.Manifester).FindManifest(t.Context(), request).Outcome)
		for range 2 {
			requireForms(t, want, m.FindManifest(t.Context(), request))
		}
		all = append(all, want...)
	}
	require.Equal(t, all, b.Handover.Manifested())
}

func resendsManifest(t *testing.T, b Bench) {
	m, request, earlier := b.manifestRequest(t, "1")
	requireForms(t, earlier, m.Manifest(t.Context(), request))

	_, request, want := b.manifestRequest(t, "2")
	b.Handover.FailManifest(ResetBeforeCharge)
	require.Equal(t, carrier.ManifestUnknown, m.Manifest(t.Context(), request).Outcome)
	r := m.FindManifest(t.Context(), request)
	if r.Outcome == carrier.ManifestNotCreated {
		r = m.Manifest(t.Context(), request)
	}
	requireForms(t, want, r)
	require.Equal(t, append(earlier, want...), b.Handover.Manifested())
}

func refusesManifest(t *testing.T, b Bench) {
	m, request, _ := b.manifestRequest(t, "1")
	for f, want := range map[Fault]carrier.ManifestOutcome{
		Refuse: carrier.ManifestRejected, AccountRefused: carrier.ManifestRejected, RateLimited: carrier.ManifestNotCreated,
	} {
		b.Handover.FailManifest(f)
		r := m.Manifest(t.Context(), request)
		require.Equal(t, want, r.Outcome, f)
		require.NotEmpty(t, r.Code, f)
		require.NotEqual(t, carrier.BadCredentials, r.AccountFault, f)
	}
	require.Equal(t, carrier.ManifestNotCreated, b.Unreachable.(carrier.Manifester).Manifest(t.Context(), request).Outcome)
	b.requireLimited(t, func(ctx context.Context) {
		require.Equal(t, carrier.ManifestNotCreated, m.Manifest(ctx, request).Outcome)
		require.Equal(t, carrier.ManifestUnknown, m.FindManifest(ctx, request).Outcome)
	})
	require.Empty(t, b.Handover.Manifested())
}

func groups(t *testing.T, b Bench) {
	m := b.Carrier.(carrier.Manifester)
	key, ok := m.ManifestGroup(b.Shipment)
	require.True(t, ok)

	other := b.Shipment
	other.ShipTo.City, other.WeightG = "Chicago", 900
	same, _ := m.ManifestGroup(other)
	require.Equal(t, key, same)

	other.ShipDate = "2031-01-02"
	later, _ := m.ManifestGroup(other)
	require.NotEqual(t, key, later)

	other.Return = true
	_, ok = m.ManifestGroup(other)
	require.False(t, ok)
}

// states tracks the parcels in batches.
func (b Bench) states(t *testing.T, parcels []carrier.ParcelRef) (states []carrier.ScanState) {
	t.Helper()
	tracker := b.Carrier.(carrier.Tracker)
	for len(parcels) > 0 {
		n := min(len(parcels), tracker.TrackingRules().BatchSize)
		scans, err := tracker.Track(t.Context(), parcels[:n])
		require.NoError(t, err)
		require.Len(t, scans, n)
		for _, scan := range scans {
			states = append(states, scan.State)
		}
		parcels = parcels[n:]
	}
	return states
}

func tracks(t *testing.T, b Bench) {
	parcels, _ := b.parcels(t, "1")
	want := make([]carrier.ScanState, len(parcels))
	for i := range want {
		want[i] = carrier.NotScanned
	}
	require.Equal(t, want, b.states(t, parcels))

	if m, ok := b.Carrier.(carrier.Manifester); ok {
		require.Equal(t, carrier.ManifestCreated, m.Manifest(t.Context(), carrier.ManifestRequest{Shipment: b.Shipment, Parcels: parcels}).Outcome)
		require.Equal(t, want, b.states(t, parcels), "a manifest is not a physical scan")
	}

	// A voided label is shipped. USPS postpones the first void of a label on a form.
	void := carrier.VoidRequest{LabelID: parcels[0].LabelID, CarrierKey: "void"}
	b.Carrier.Void(t.Context(), void)
	require.Equal(t, carrier.Voided, b.Carrier.Void(t.Context(), void).State)
	for _, i := range []int{0, len(parcels) - 1} {
		b.Handover.Scan(parcels[i].TrackingNo)
		want[i] = carrier.Scanned
	}
	require.Equal(t, want, b.states(t, parcels))
}

func tracksLost(t *testing.T, b Bench) {
	parcels, _ := b.parcels(t, "1")
	b.Handover.LoseParcels()
	for _, state := range b.states(t, parcels) {
		require.Equal(t, carrier.ScanUnknown, state)
	}
}

func refusesTracking(t *testing.T, b Bench) {
	tracker := b.Carrier.(carrier.Tracker)
	parcels, _ := b.parcels(t, "1")
	for _, f := range []Fault{AccountRefused, ErrorBeforeCharge} {
		b.Handover.FailTracking(f)
		_, err := tracker.Track(t.Context(), parcels[:1])
		require.Error(t, err, f)
		require.NotErrorAs(t, err, new(*carrier.AccountError), f)
	}
	_, err := tracker.Track(t.Context(), make([]carrier.ParcelRef, tracker.TrackingRules().BatchSize+1))
	require.ErrorContains(t, err, "parcels")
	b.requireLimited(t, func(ctx context.Context) {
		_, err := tracker.Track(ctx, parcels[:1])
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
	require.Positive(t, tracker.RefundTerms(b.Shipment.Service).Window)
}
