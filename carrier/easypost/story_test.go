package easypost_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/carrier/easypost"
)

func order() carrier.Purchase {
	return carrier.Purchase{CarrierKey: "carrier:fulfilment:k", Reference: "STORY1", Shipment: shipment()}
}

// TestRateAboveTheLimitBuysNothing: the price is known before anything is bought.
func TestRateAboveTheLimitBuysNothing(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	p := order()
	p.Shipment.MaxCostCents = new(int64(1))
	made := b.Carrier.(*easypost.Adapter).Prepare(t.Context(), p)
	require.Empty(t, made.RemoteID)
	require.Equal(t, carrier.Rejected, made.Refusal.Outcome)
	require.Equal(t, "rate_over_limit", made.Refusal.Code)
	require.Empty(t, b.Charges(p.Reference))
}

func TestServiceThatTheCarrierDoesNotOffer(t *testing.T) {
	t.Parallel()
	p := order()
	p.Shipment.Service = "Pigeon"
	made := newBench(t).Carrier.(*easypost.Adapter).Prepare(t.Context(), p)
	require.Equal(t, carrier.Rejected, made.Refusal.Outcome)
	require.Equal(t, "rate_unavailable", made.Refusal.Code)
}

// TestSoldShipmentIsLookedAt: one shipment is sold once, and whoever tries again is told to look.
func TestSoldShipmentIsLookedAt(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	p := order()
	p.RemoteID = b.Carrier.(*easypost.Adapter).Prepare(t.Context(), p).RemoteID
	first := b.Carrier.Buy(t.Context(), p)
	require.Equal(t, carrier.Bought, first.Outcome)

	second := b.Carrier.Buy(t.Context(), p)
	require.Equal(t, carrier.Unknown, second.Outcome)
	require.Equal(t, "SHIPMENT.POSTAGE.EXISTS", second.Code)
	require.Len(t, b.Charges(p.Reference), 1)

	found, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: p.Reference, RemoteID: p.RemoteID})
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Equal(t, first.Label.TrackingNo, found[0].TrackingNo)
}

// TestAnotherShipmentOfTheReferenceIsFound: what was made for an intent may be made anew, so an unsold
// shipment does not hide the sold one before it.
func TestAnotherShipmentOfTheReferenceIsFound(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	p := order()
	adapter := b.Carrier.(*easypost.Adapter)
	unsold := adapter.Prepare(t.Context(), p).RemoteID
	p.RemoteID = adapter.Prepare(t.Context(), p).RemoteID
	require.NotEqual(t, unsold, p.RemoteID)
	require.Equal(t, carrier.Bought, b.Carrier.Buy(t.Context(), p).Outcome)

	found, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: p.Reference})
	require.NoError(t, err)
	require.Len(t, found, 1, "the list of what was bought does not depend on which one is shown by reference")

	found, err = b.Carrier.Find(t.Context(), carrier.Query{Reference: p.Reference, RemoteID: unsold})
	require.NoError(t, err)
	require.Len(t, found, 1, "the id that is known may be one from before a backup was restored")
}

var parcels = map[string]carrier.Shipment{"Shipment": shipment(), "Order": carriertest.InPieces(shipment(), 2)}

// A list without end_datetime ends one month after its start: see types/utils.d.ts in EasyPost/easypost-node.
func TestFindCoversEverythingUpToNow(t *testing.T) {
	t.Parallel()
	for name, s := range parcels {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			adapter, p := newBench(t).Carrier.(*easypost.Adapter), order()
			p.Shipment = s
			p.RemoteID = adapter.Prepare(t.Context(), p).RemoteID
			require.Equal(t, carrier.Bought, adapter.Buy(t.Context(), p).Outcome)
			unsold := adapter.Prepare(t.Context(), p).RemoteID // The reference now shows this one.
			ago := func(days int) time.Time { return time.Now().AddDate(0, 0, -days) }
			for _, since := range []time.Time{ago(0), ago(26), ago(32), ago(400), {}} {
				for _, remoteID := range []string{"", unsold} {
					found, err := adapter.Find(t.Context(), carrier.Query{Reference: p.Reference, RemoteID: remoteID, Since: since, Shipment: s})
					require.NoError(t, err)
					require.Len(t, found, 1, "since %v", since)
				}
			}
		})
	}
}

// EasyPost allows five requests a second to all its lists together: see docs.easypost.com/guides/rate-limiting-guide.
func TestAnUnusedReferenceNeedsNoList(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"Shipment": {"/shipments/R2"}, "Order": {"/shipments/R2", "/orders/R2"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, paths := newBench(t), make(chan string, 10)
			b.Overhear(func(r *http.Request) { paths <- strings.TrimPrefix(r.URL.Path, "/easypost/v2") })
			found, err := b.Carrier.Find(t.Context(), carrier.Query{Reference: "R2", Since: time.Now().Add(-time.Hour), Shipment: parcels[name]})
			require.NoError(t, err)
			require.Empty(t, found)
			require.Len(t, paths, len(want))
			for _, path := range want {
				require.Equal(t, path, <-paths)
			}
		})
	}
}

func TestAFormIsFoundMoreThanAMonthAfterTheFirstRequest(t *testing.T) {
	t.Parallel()
	adapter, p := newBench(t).Carrier.(*easypost.Adapter), order()
	p.RemoteID = adapter.Prepare(t.Context(), p).RemoteID
	label := adapter.Buy(t.Context(), p).Label
	r := carrier.ManifestRequest{
		Shipment: p.Shipment, Parcels: []carrier.ParcelRef{{LabelID: label.ID, TrackingNo: label.TrackingNo}}, Since: time.Now().AddDate(0, 0, -40),
	}
	require.Equal(t, carrier.ManifestCreated, adapter.Manifest(t.Context(), r).Outcome)
	require.Equal(t, carrier.ManifestCreated, adapter.FindManifest(t.Context(), r).Outcome)
}
