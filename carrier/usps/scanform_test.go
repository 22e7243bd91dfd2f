package usps

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestScanFormIsFetchedAgainOnALaterMailingDate(t *testing.T) {
	t.Parallel()
	for name, sentLate := range map[string]bool{"SentBefore": false, "SentAfter": true} {
		now := goodConfig().Now()
		a, sim := simulated(t, func(c *Config) { c.Now = func() time.Time { return now } })
		p := purchaseOf("k")
		p.Shipment.ShipDate = p.RemoteID
		request := carrier.ManifestRequest{Shipment: p.Shipment, Since: now}
		request.Parcels = []carrier.ParcelRef{{TrackingNo: a.Buy(t.Context(), p).Label.TrackingNo}}
		later := now.AddDate(0, 0, 8)
		if sentLate {
			now = later
		}
		made := a.Manifest(t.Context(), request)
		require.NotEmpty(t, made.Forms[0].Document.Content, name)

		now = later
		require.Equal(t, made, a.FindManifest(t.Context(), request), name)
		require.Len(t, sim.Manifests(), 1, name)
	}
}

func refuseCode(w http.ResponseWriter, code, detail string) {
	w.WriteHeader(http.StatusBadRequest)
	_, _ = fmt.Fprintf(w, `{"error": {"code": "400", "errors": [{"code": %q, "detail": %q}]}}`, code, detail)
}

func formRequest(labels int) carrier.ManifestRequest {
	r := carrier.ManifestRequest{Shipment: parcelToIllinois()}
	for i := range labels {
		r.Parcels = append(r.Parcels, carrier.ParcelRef{TrackingNo: fmt.Sprint("940000000000000000000", i)})
	}
	return r
}

func TestRefusedKeyDoesNotFailAScanForm(t *testing.T) {
	t.Parallel()
	for _, code := range []string{"160436", "160437"} {
		a, _ := newStand(t, blind, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(keyHeader) != "" {
				refuseCode(w, code, "The key cannot be used.")
			} else {
				refuseCode(w, "160040", "barcode 9400000000000000000000 is already part of another SCAN Form with efn 9275")
			}
		})
		want := []carrier.ManifestForm{{ID: "9275", TrackingNos: []string{"9400000000000000000000"}, DocumentLost: true}}
		require.Equal(t, want, a.FindManifest(t.Context(), formRequest(1)).Forms, code)
	}
}

func TestScanFormWithoutAnImageMayGetOneLater(t *testing.T) {
	t.Parallel()
	a, _ := newStand(t, blind, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"manifestNumber": "9275", "trackingNumbers": ["9400000000000000000000"]}`))
	})
	require.Equal(t, []carrier.ManifestForm{{ID: "9275", TrackingNos: []string{"9400000000000000000000"}}}, a.Manifest(t.Context(), formRequest(1)).Forms)
}

func TestLabelsOfTwoManifestMIDsAreDivided(t *testing.T) {
	t.Parallel()
	a, _ := newStand(t, blind, func(w http.ResponseWriter, _ *http.Request) {
		refuseCode(w, "160165", "barcodes cannot be grouped together in a SCAN Form due to Manifest MID mismatch")
	})
	res := a.Manifest(t.Context(), formRequest(3))
	require.Equal(t, carrier.ManifestRejected, res.Outcome)
	require.Equal(t, [][]string{{"9400000000000000000000", "9400000000000000000001"}, {"9400000000000000000002"}}, res.Groups)
	require.Len(t, a.Manifest(t.Context(), formRequest(1)).Groups, 1, "one label cannot be divided")
}
