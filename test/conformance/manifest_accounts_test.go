package conformance

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestEasyPostFormsHaveOneCarrierAccount(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "  - {name: shipengine,", `  - {name: second, kind: easypost, base_url: "URL/easypost/v2", account: EP2, COMMON,
     class: lookup, lookup_processing: 1s, options: {carrier: USPS, carrier_account: ca_2}}
  - {name: shipengine,`)
	m, request := buyParcels(t, set, "easypost", 2)
	order := bought(t, set.Buy(t.Context(), "second", inPieces("easypost", 2)))
	for _, piece := range order.Pieces {
		request.Parcels = append(request.Parcels, carrier.ParcelRef{LabelID: order.ID, PieceID: piece.ID, TrackingNo: piece.TrackingNo})
	}
	set.Exchanges()
	rejected := m.Manifest(t.Context(), request)
	require.Equal(t, carrier.ManifestRejected, rejected.Outcome)
	require.Len(t, rejected.Groups, 2)
	require.Len(t, set.Exchanges(), 3, "the form, the newest shipment, and one page")
	for _, numbers := range rejected.Groups {
		part := request
		part.Parcels = slices.DeleteFunc(slices.Clone(request.Parcels), func(p carrier.ParcelRef) bool { return !slices.Contains(numbers, p.TrackingNo) })
		require.Len(t, part.Parcels, 2)
		require.Equal(t, carrier.ManifestCreated, m.Manifest(t.Context(), part).Outcome)
	}
}
