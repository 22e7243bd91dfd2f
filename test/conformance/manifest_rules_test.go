package conformance

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

func TestManifestLimitsAndDeadlines(t *testing.T) {
	t.Parallel()
	usps, ups := accounts.Start(t), accounts.Start(t, "carrier: USPS", "carrier: UPS")
	// The ship dates are in winter, in summer, and on the day when daylight saving time begins.
	dates := [3]string{"2027-01-15", "2027-07-15", "2027-03-14"}
	midnight := [3]string{"2027-01-16 05:00", "2027-07-16 04:00", "2027-03-15 04:00"}
	nightlyRun := [3]string{"2027-01-16 06:30", "2027-07-16 05:30", "2027-03-15 05:30"}
	for name, tt := range map[string]struct {
		account    carrier.Carrier
		maxParcels int
		utc        [3]string
	}{
		"USPS":         {usps.Adapter("usps"), 40_000, nightlyRun},
		"EasyPostUSPS": {usps.Adapter("easypost"), 1000, nightlyRun},
		"EasyPostUPS":  {ups.Adapter("easypost"), 1000, midnight},
		"ShipEngine":   {usps.Adapter("shipengine"), 500, midnight},
		"FedEx":        {usps.Adapter("fedex"), 0, [3]string{}},
		"Simulator":    {usps.Adapter("sim"), 5000, [3]string{}},
	} {
		rules := tt.account.(carrier.Manifester).ManifestRules()
		require.Equal(t, tt.maxParcels, rules.MaxParcels, name)
		var got [3]string
		for i, date := range dates {
			if deadline := rules.Deadline.For(date, "America/New_York"); !deadline.IsZero() {
				got[i] = deadline.UTC().Format("2006-01-02 15:04")
			}
		}
		require.Equal(t, tt.utc, got, name)
	}
	require.Zero(t, carrier.ManifestDeadline{Time: time.Hour}.For(dates[0], "Nowhere/Unknown"))
}

// spacedPDF is "%PDF-1.4\n" in base64, with white space.
const spacedPDF = "JVBE Ri0x  LjQK"

func requireSpacedForm(t *testing.T, set *accounts.Set, kind string, format carrier.Format) {
	t.Helper()
	r := set.Adapter(kind).(carrier.Manifester).Manifest(t.Context(), carrier.ManifestRequest{
		Shipment: plain(kind), Parcels: []carrier.ParcelRef{{TrackingNo: "T1"}},
	})
	require.Len(t, r.Forms, 1, "%s: %+v", kind, r)
	require.Equal(t, carrier.Document{Format: format, Content: []byte("%PDF-1.4\n")}, r.Forms[0].Document, kind)
	require.False(t, r.Forms[0].DocumentLost, kind)
}

// EasyPost and ShipEngine link to their forms, and so send no base64.
func TestManifestFormsIgnoreWhiteSpace(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("/scan-form", http.StatusOK, fmt.Appendf(nil, `{"manifestNumber": "1", "trackingNumbers": ["T1"], "SCANFormImage": %q}`, spacedPDF))
	set.Respond("/endofday", http.StatusOK, fmt.Appendf(nil, `{"output": {"closeDocuments": [{"type": "MANIFEST", "parts": [{"image": %q}]}]}}`, spacedPDF))
	set.Respond("/manifests", http.StatusCreated, fmt.Appendf(nil, `{"manifests": [{"tracking_nos": ["T1"], "document": {"format": "pdf", "base64": %q}}]}`, spacedPDF))
	for kind, format := range map[string]carrier.Format{"usps": carrier.PDF, "fedex": carrier.Text, "sim": carrier.PDF} {
		requireSpacedForm(t, set, kind, format)
	}
}
