package usps_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/simulator"
)

func TestTracking(t *testing.T) {
	t.Parallel()
	carriertest.RunTracking(t, func(t *testing.T) carriertest.Bench {
		t.Helper()
		return newBench(t, simulator.Blind, carrier.Capabilities{})
	})
}

// handover is an account with purchased labels.
type handover struct {
	carrier.Manifester

	t       *testing.T
	parcels []carrier.ParcelRef
	numbers []string
}

func newHandover(t *testing.T, labels int) handover {
	t.Helper()
	account := newBench(t, simulator.Blind, carrier.Capabilities{}).Carrier
	h := handover{Manifester: account.(carrier.Manifester), t: t}
	for i := range labels {
		p := carrier.Purchase{Reference: fmt.Sprint("REF", i), Shipment: shipment()}
		p.RemoteID = account.(carrier.Preparer).Prepare(t.Context(), p).RemoteID
		l := account.Buy(t.Context(), p).Label
		h.parcels, h.numbers = append(h.parcels, carrier.ParcelRef{LabelID: l.ID, TrackingNo: l.TrackingNo}), append(h.numbers, l.TrackingNo)
	}
	return h
}

func (h handover) request(labels int) carrier.ManifestRequest {
	return carrier.ManifestRequest{Shipment: shipment(), Parcels: h.parcels[:labels]}
}

func (h handover) form(labels int) carrier.ManifestForm {
	h.t.Helper()
	res := h.Manifest(h.t.Context(), h.request(labels))
	require.Equal(h.t, carrier.ManifestCreated, res.Outcome, res.Message)
	require.Len(h.t, res.Forms, 1)
	return res.Forms[0]
}

func TestManifests(t *testing.T) {
	t.Parallel()
	carriertest.RunManifests(t, func(t *testing.T) carriertest.Bench {
		t.Helper()
		return newBench(t, simulator.Blind, carrier.Capabilities{})
	})
}

func TestScanFormOfAnotherRequestIsRecoveredWithoutItsImage(t *testing.T) {
	t.Parallel()
	for _, labels := range []int{1, 2, 6} {
		h := newHandover(t, labels)
		form := h.form(labels)
		require.Equal(t, h.numbers, form.TrackingNos)
		require.Equal(t, carrier.PDF, form.Document.Format)

		other := h.request(labels)
		other.Shipment.ShipFrom.Street2 = "Dock 2"
		found := h.FindManifest(t.Context(), other)
		require.Equal(t, carrier.ManifestCreated, found.Outcome)
		require.Len(t, found.Forms, 1)
		require.Equal(t, form.ID, found.Forms[0].ID)
		require.ElementsMatch(t, h.numbers, found.Forms[0].TrackingNos)
		require.True(t, found.Forms[0].DocumentLost)
	}
}

func TestScanFormIsMadeAtAWarehouseThatUSPSDoesNotKnow(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 3)
	request := h.request(3)
	request.Shipment.ShipFrom.Street1 = "1 Undeliverable Street"
	res := h.Manifest(t.Context(), request)
	require.Equal(t, carrier.ManifestCreated, res.Outcome, res.Message)
}

func TestScanFormIsFetchedAgainAfterAVoid(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 3)
	form := h.form(3)
	void := carrier.VoidRequest{LabelID: h.parcels[0].LabelID}
	h.Void(t.Context(), void)
	require.Equal(t, carrier.Voided, h.Void(t.Context(), void).State)
	require.Equal(t, []carrier.ManifestForm{form}, h.FindManifest(t.Context(), h.request(3)).Forms)
}

func TestLabelsOnAnotherFormDoNotBlockTheRest(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 5)
	other := h.form(1)
	res := h.Manifest(t.Context(), h.request(5))
	require.Len(t, res.Forms, 2)
	require.Equal(t, carrier.ManifestForm{ID: other.ID, TrackingNos: h.numbers[:1], DocumentLost: true}, res.Forms[0])
	require.ElementsMatch(t, h.numbers[1:], res.Forms[1].TrackingNos)
	require.NotEmpty(t, res.Forms[1].Document.Content)
}

func TestLabelsBesideAnotherFormAreNotTakenForListed(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 6)
	other := h.form(3)
	res := h.Manifest(t.Context(), h.request(6))
	require.Len(t, res.Forms, 2)
	require.Equal(t, other.ID, res.Forms[0].ID)
	require.Equal(t, h.numbers[:3], res.Forms[0].TrackingNos)
	require.ElementsMatch(t, h.numbers[3:], res.Forms[1].TrackingNos)
}

func TestScanFormNamesACancelledLabel(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 3)
	require.Equal(t, carrier.Voided, h.Void(t.Context(), carrier.VoidRequest{LabelID: h.parcels[1].LabelID}).State)
	res := h.Manifest(t.Context(), h.request(3))
	require.Equal(t, carrier.ManifestRejected, res.Outcome)
	require.Equal(t, h.numbers[1:2], res.Refused)
	require.Equal(t, "160397", res.Code)
}

func TestVoidOfALabelOnAFormIsRetried(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 1)
	h.form(1)
	void := carrier.VoidRequest{LabelID: h.parcels[0].LabelID}
	first := h.Void(t.Context(), void)
	require.Equal(t, carrier.VoidUnknown, first.State)
	require.Equal(t, "160174", first.Code)
	require.Empty(t, first.AccountFault)
	second := h.Void(t.Context(), void)
	require.Equal(t, carrier.Voided, second.State)
	require.Equal(t, "DISPUTED", second.Code)
}

func TestScanOfAFormIsNotPhysical(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 1)
	h.form(1)
	scans, err := h.Manifester.(carrier.Tracker).Track(t.Context(), h.parcels)
	require.NoError(t, err)
	require.Equal(t, []carrier.Scan{{State: carrier.NotScanned}}, scans)
}

func TestManifestGroups(t *testing.T) {
	t.Parallel()
	h := newHandover(t, 0)
	group := func(change func(*carrier.Shipment)) string {
		s := shipment()
		change(&s)
		key, ok := h.ManifestGroup(s)
		return fmt.Sprint(key, ok)
	}
	same := group(func(*carrier.Shipment) {})
	require.Equal(t, same, group(func(s *carrier.Shipment) {
		s.ShipFrom.Name, s.ShipFrom.PostalCode = "Dock 2", s.ShipFrom.PostalCode[:5]+"-1234"
	}))
	require.NotEqual(t, same, group(func(s *carrier.Shipment) { s.ShipFrom.PostalCode = "10001" }))
	require.NotEqual(t, same, group(func(s *carrier.Shipment) { s.ShipDate = "2031-01-02" }))
	require.Contains(t, group(func(s *carrier.Shipment) { s.Return = true }), "false")
}
