package shipengine_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/shipengine"
)

func order() carrier.Purchase {
	return carrier.Purchase{CarrierKey: "carrier:fulfilment:k", Reference: "STORY1", Shipment: shipment()}
}

// TestLostFirstStepIsRecovered: whoever prepares again gets the shipment that is there already.
func TestLostFirstStepIsRecovered(t *testing.T) {
	t.Parallel()
	a := newBench(t).Carrier.(*shipengine.Adapter)
	first := a.Prepare(t.Context(), order())
	require.NotEmpty(t, first.RemoteID)
	require.Equal(t, first, a.Prepare(t.Context(), order()))
}

// TestReferenceOfAnotherOrder: what bears our reference and is not what was ordered is not bought.
func TestReferenceOfAnotherOrder(t *testing.T) {
	t.Parallel()
	a := newBench(t).Carrier.(*shipengine.Adapter)
	require.NotEmpty(t, a.Prepare(t.Context(), order()).RemoteID)
	other := order()
	other.Shipment.WeightG += 100
	made := a.Prepare(t.Context(), other)
	require.Empty(t, made.RemoteID)
	require.Equal(t, carrier.Rejected, made.Refusal.Outcome)
	require.Equal(t, "reference_taken", made.Refusal.Code)
}

func TestUnsoldShipmentOfAnotherRecipientIsLeftAlone(t *testing.T) {
	t.Parallel()
	a, theirs, ours := newBench(t).Carrier.(*shipengine.Adapter), order(), order()
	ours.Shipment.ShipTo.Name, ours.Shipment.Service = "Bob Smith", "usps_priority_mail"
	theirs.RemoteID = a.Prepare(t.Context(), theirs).RemoteID
	ours.RemoteID = a.Prepare(t.Context(), ours).RemoteID
	require.NotEqual(t, theirs.RemoteID, ours.RemoteID)
	require.Equal(t, ours.RemoteID, a.Prepare(t.Context(), ours).RemoteID)
	sold := a.Buy(t.Context(), ours)
	require.Equal(t, carrier.Bought, sold.Outcome)

	for _, q := range []carrier.Query{{Reference: ours.Reference, Shipment: ours.Shipment}, {Reference: ours.Reference}} {
		found, err := a.Find(t.Context(), q)
		require.NoError(t, err)
		require.Len(t, found, 1)
		require.Equal(t, []string{sold.Label.ID, ours.Reference}, []string{found[0].ID, found[0].Reference})
	}
	unchanged := a.Buy(t.Context(), theirs)
	require.Equal(t, carrier.Bought, unchanged.Outcome)
	require.False(t, carrier.OtherRecipient(*unchanged.Label, theirs.Shipment))
}

// TestSoldReferenceIsNotSoldAgain: whoever has lost the id of what was bought must not buy again.
func TestSoldReferenceIsNotSoldAgain(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	p := order()
	a := b.Carrier.(*shipengine.Adapter)
	p.RemoteID = a.Prepare(t.Context(), p).RemoteID
	require.Equal(t, carrier.Bought, a.Buy(t.Context(), p).Outcome)

	made := a.Prepare(t.Context(), order())
	require.Equal(t, carrier.Preparation{RemoteID: p.RemoteID, Sold: true}, made)
	require.Len(t, b.Charges(p.Reference), 1)
}

func TestUnsoldShipmentFailsOverToAnotherService(t *testing.T) {
	t.Parallel()
	a, p := newBench(t).Carrier.(*shipengine.Adapter), order()
	p.RemoteID = a.Prepare(t.Context(), p).RemoteID
	p.Shipment.Service = "usps_priority_mail"
	require.Equal(t, carrier.Preparation{RemoteID: p.RemoteID}, a.Prepare(t.Context(), p))
	require.Equal(t, "usps_priority_mail", a.Buy(t.Context(), p).Label.Service)
}

func TestGenericRefusalOfASoldShipmentIsUnknown(t *testing.T) {
	t.Parallel()
	b, p := newBench(t), order()
	p.RemoteID = b.Carrier.(carrier.Preparer).Prepare(t.Context(), p).RemoteID
	require.Equal(t, carrier.Bought, b.Carrier.Buy(t.Context(), p).Outcome)
	b.Fail("refuse_generic")
	require.Equal(t, carrier.Unknown, b.Carrier.Buy(t.Context(), p).Outcome)
}
