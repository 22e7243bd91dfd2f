package conformance

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestUSPSRecordedScanForm(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	body := vendorFile(t, "next/usps/scan-form-multipart.txt")
	boundary, _, _ := strings.Cut(strings.TrimPrefix(string(body), "--"), "\n")
	set.RespondAs("/scan-form", http.StatusOK, "multipart/form-data; boundary="+strings.TrimSpace(boundary), body)
	const number = "XXXXXXXXXXXXXXXXXXXXXX" // as in USPS's example
	res := set.Adapter("usps").(carrier.Manifester).Manifest(t.Context(), carrier.ManifestRequest{
		Shipment: plain("usps"), Parcels: []carrier.ParcelRef{{TrackingNo: number}, {TrackingNo: "9400000000000000000024"}},
	})
	require.Equal(t, carrier.ManifestResult{Outcome: carrier.ManifestCreated, Forms: []carrier.ManifestForm{{
		ID: number + "XXXX", TrackingNos: []string{number}, Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-1.4\n")},
	}}}, res)
}

// Every error of USPS's inventory that names a barcode must lead to that label.
func TestUSPSScanFormErrors(t *testing.T) {
	t.Parallel()
	const number, form = "9400000000000000000024", "92750902300000000000000017"
	checked := 0
	for line := range strings.Lines(string(vendorFile(t, "next/usps/errors.txt"))) {
		row := strings.Split(strings.TrimSpace(line), " | ")
		text := strings.NewReplacer(
			"[barcode of request]", number, "<barcode of request>", number, "<barcode>", number, "<barcode >", " "+number+" ", "[EFN Number]", form,
		).Replace(row[len(row)-1])
		if row[0] != "Scan Form" || !strings.Contains(text, number) {
			continue
		}
		checked++
		set := accounts.Start(t)
		set.Respond("/scan-form", http.StatusBadRequest, fmt.Appendf(nil, `{"error": {"code": "400", "errors": [{"code": %q, "detail": %q}]}}`, row[5], text))
		res := set.Adapter("usps").(carrier.Manifester).Manifest(t.Context(), carrier.ManifestRequest{
			Shipment: plain("usps"), Parcels: []carrier.ParcelRef{{TrackingNo: number}},
		})
		if row[5] == "160040" {
			require.Equal(t, []carrier.ManifestForm{{ID: form, TrackingNos: []string{number}, DocumentLost: true}}, res.Forms)
			continue
		}
		require.Equal(t, carrier.ManifestRejected, res.Outcome, text)
		require.Equal(t, []string{number}, res.Refused, text)
	}
	require.Equal(t, 11, checked)
}

// The recording is of version 3, whose events have the same codes and GMTTimestamp.
func TestUSPSRecordedTracking(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	recording := string(vendorFile(t, "next/usps/track-v3-delivered.json"))
	track := func(body string) []carrier.Scan {
		set.Respond("/tracking", http.StatusOK, []byte("["+body+"]"))
		scans, err := set.Adapter("usps").(carrier.Tracker).Track(t.Context(), []carrier.ParcelRef{{TrackingNo: "9400000000000000000024"}, {TrackingNo: "9400"}})
		require.NoError(t, err)
		return scans
	}
	require.Equal(t, []carrier.Scan{
		{State: carrier.Scanned, At: time.Date(2024, 11, 18, 16, 10, 31, 0, time.UTC)}, {State: carrier.ScanUnknown},
	}, track(recording))
	require.Equal(t, carrier.ScanUnknown, track(`{"trackingNumber": "9400000000000000000024", "trackingEvents": [{"eventCode": "80"}, {"eventCode": "GX"}]}`)[0].State)
}

func TestUSPSHandoverMatchesTheSchemas(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	usps := set.Adapter("usps")
	s, _, _ := set.Normalize("usps", plain("usps"), "1", time.Now())
	label := bought(t, set.Buy(t.Context(), "usps", s))
	parcel, unknown := carrier.ParcelRef{TrackingNo: label.TrackingNo}, carrier.ParcelRef{TrackingNo: "9400000000000000000024"}
	for _, s.ShipFrom.Street2 = range []string{"", "Dock 2"} { // The second request adds an error response to the traffic.
		res := usps.(carrier.Manifester).Manifest(t.Context(), carrier.ManifestRequest{Shipment: s, Parcels: []carrier.ParcelRef{parcel}})
		require.Equal(t, carrier.ManifestCreated, res.Outcome)
	}
	for _, parcels := range [][]carrier.ParcelRef{{parcel}, {unknown}} {
		_, err := usps.(carrier.Tracker).Track(t.Context(), parcels)
		require.NoError(t, err)
	}
	exchanges := set.Exchanges()
	for file, part := range map[string]string{"next/usps/scan-forms.yaml": "/scan-form", "next/usps/tracking-v3r2.yaml": "/tracking"} {
		s, checked := loadSpec(t, file), 0
		for _, e := range exchanges {
			if strings.HasSuffix(e.Path, part) {
				checked++
				require.NoError(t, s.validate(t, e.Request, part, e.Method, "requestBody"))
				require.NoError(t, s.validate(t, e.Response, part, e.Method, "responses", strconv.Itoa(e.Status)))
			}
		}
		require.Equal(t, 2, checked, file)
	}
}
