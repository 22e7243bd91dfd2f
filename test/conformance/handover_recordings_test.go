package conformance

import (
	"bytes"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/test/accounts"
)

// offline returns a recording whose links lead to a host that no account may download from.
func offline(t *testing.T, file string) []byte {
	t.Helper()
	return bytes.ReplaceAll(vendorFile(t, "next/"+file), []byte("easypost-files.s3.us-west-2.amazonaws.com"), []byte("files.invalid"))
}

func TestRecordedPieces(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		file, path, service, reference, remoteID, numbers string
		cents                                             int64
	}{
		{"ups/ship-two-pieces-200.json", "/ship", "03", "request-id-12345", "", "ShipmentResponse.ShipmentResults.PackageResults.#.TrackingNumber", 47_48},
		{"fedex/ship-21-pieces.json", "/shipments", "FEDEX_INTERNATIONAL_PRIORITY_EXPRESS", "REF1", "", "output.transactionShipments.0.pieceResponses.#.trackingNumber", 4448_19},
		{"easypost/order-buy-200.json", "/buy", "GroundAdvantage", "", "order_c91fef40e21c48a3a4846ab323722583", "shipments.#.tracking_code", 11_74},
	} {
		t.Run(tt.file, func(t *testing.T) {
			t.Parallel()
			set, kind, body := accounts.StartSandboxes(t), path.Dir(tt.file), offline(t, tt.file)
			set.Respond(tt.path, http.StatusOK, body)
			s, want := plain(kind), gjson.GetBytes(body, tt.numbers).Array()
			s.Service, s.Format = tt.service, carrier.PDF
			buy := func(pieces int) carrier.Result {
				return set.Adapter(kind).Buy(t.Context(), carrier.Purchase{Reference: tt.reference, RemoteID: tt.remoteID, Shipment: carriertest.InPieces(s, pieces)})
			}

			label := bought(t, buy(len(want)))
			require.Equal(t, carrier.Money{Cents: tt.cents, Currency: "USD"}, label.Cost)
			require.Equal(t, want[0].Str, label.TrackingNo)
			require.Len(t, label.Pieces, len(want))
			for i, piece := range label.Pieces {
				require.Equal(t, want[i].Str, piece.TrackingNo)
				require.Equal(t, kind == "fedex", len(piece.Document.Content) > 0, "UPS's images are cut, and EasyPost links to its own")
			}

			short := buy(len(want) + 1)
			require.Equal(t, carrier.Unknown, short.Outcome)
			require.Equal(t, carrier.CodeMissingPieces, short.Code)
			require.Equal(t, label.ID, short.Label.ID)
		})
	}
}

func TestRecordedOrderIsRatedAsAWhole(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), carriertest.InPieces(plain("easypost"), 2)
	set.Respond("/orders", http.StatusCreated, offline(t, "easypost/order-create-201.json"))
	rates, err := set.Adapter("easypost").Rates(t.Context(), s)
	require.NoError(t, err)
	require.Equal(t, []carrier.Rate{{Service: "GroundAdvantage", Cost: carrier.Money{Cents: 11_74, Currency: "USD"}, DeliveryDays: 3}}, rates)

	preparer := set.Adapter("easypost").(carrier.Preparer)
	require.Contains(t, preparer.Prepare(t.Context(), carrier.Purchase{Shipment: s}).RemoteID, "order_2de8eebf610b4fd694768fdb151b33e2")
	s.MaxCostCents = new(int64(11_73))
	require.Equal(t, carrier.Rejected, preparer.Prepare(t.Context(), carrier.Purchase{Shipment: s}).Refusal.Outcome)
}

func TestRecordedScanForms(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	m := set.Adapter("easypost").(carrier.Manifester)
	request := func(trackingNo string) carrier.ManifestRequest {
		return carrier.ManifestRequest{Parcels: []carrier.ParcelRef{{LabelID: "shp_1", TrackingNo: trackingNo}}}
	}
	set.Respond("/scan_forms", http.StatusOK, offline(t, "easypost/scan-form-create-200.json"))
	require.Equal(t, []carrier.ManifestForm{{ID: "sf_8eeeea1e23b44a8388cbb85b12595f46", TrackingNos: []string{"9400100208303109505725"}}},
		m.Manifest(t.Context(), request("9400100208303109505725")).Forms)

	list := offline(t, "easypost/scan-form-list-200.json")
	set.Respond("/scan_forms", http.StatusOK, list)
	require.Equal(t, []carrier.ManifestForm{{ID: "sf_a1082a2498034042a96617a8d79ff0c4", TrackingNos: []string{"9400100208303109500638"}}},
		m.FindManifest(t.Context(), request("9400100208303109500638")).Forms)
	require.Equal(t, carrier.ManifestNotCreated, m.FindManifest(t.Context(), request("9400100208303109505725")).Outcome)

	set.Respond("/scan_forms", http.StatusOK, []byte(gjson.GetBytes(list, `scan_forms.#(status=="failed")`).Raw))
	require.Equal(t, carrier.ManifestNotCreated, m.Manifest(t.Context(), request("9400100208303109505725")).Outcome, "USPS asks to try again later")
}

func TestRecordedManifestIsSplit(t *testing.T) {
	t.Parallel()
	set, body := accounts.Start(t), offline(t, "shipengine/manifest-200.json")
	set.Respond("/manifests", http.StatusOK, body)
	var request carrier.ManifestRequest
	for _, id := range gjson.GetBytes(body, "manifests.#.label_ids|@flatten").Array() {
		request.Parcels = append(request.Parcels, carrier.ParcelRef{LabelID: id.Str, TrackingNo: "T" + id.Str})
	}
	r := set.Adapter("shipengine").(carrier.Manifester).Manifest(t.Context(), request)
	require.Equal(t, carrier.ManifestCreated, r.Outcome)
	require.Len(t, r.Forms, 2)
	require.Len(t, r.Forms[0].TrackingNos, 500)
	require.Len(t, r.Forms[1].TrackingNos, 90)
}

func TestRecordedTracking(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		file, number string
		state        carrier.ScanState
		at           string
	}{
		{"ups/track-not-found.json", "1ZA123450300000011", carrier.ScanUnknown, ""},
		{"fedex/track-ground.json", "738400000002", carrier.Scanned, "2024-08-15T23:35:00Z"}, // The pickup's time has no zone.
		{"fedex/track-two-results.json", "776000000001", carrier.Scanned, "2024-04-24T23:05:00Z"},
		{"fedex/track-ground.json", "776000000001", carrier.ScanUnknown, ""},
		{"easypost/tracker-batch-200.json", "EZ1000000001", carrier.NotScanned, ""},
		{"easypost/tracker-batch-200.json", "EZ1000000002", carrier.ScanUnknown, ""},
		{"shipengine/track-200.json", "1026000000000027", carrier.ScanUnknown, ""},
	} {
		t.Run(tt.file+" "+tt.number, func(t *testing.T) {
			t.Parallel()
			set, _ := startFedExTracking(t)
			set.Respond("/track", http.StatusOK, offline(t, tt.file))
			at, _ := time.Parse(time.RFC3339, tt.at)
			require.Equal(t, carrier.Scan{State: tt.state, At: at}, track(t, set, path.Dir(tt.file), tt.number))
		})
	}
}

func track(t *testing.T, set *accounts.Set, kind, number string) carrier.Scan {
	t.Helper()
	scans, err := set.Adapter(kind).(carrier.Tracker).Track(t.Context(), []carrier.ParcelRef{{LabelID: "se-1", TrackingNo: number}})
	require.NoError(t, err)
	return scans[0]
}

// These recordings hold a tracker inside another object.
func TestRecordedTrackers(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		file, path string
		want       carrier.ScanState
	}{
		{"easypost/order-buy-200.json", "shipments.0.tracker", carrier.ScanUnknown},
		{"easypost/tracker-create-200.json", "@this", carrier.NotScanned},
		{"easypost/webhook-event.json", "result", carrier.Scanned},
	} {
		set, tracker := accounts.Start(t), gjson.GetBytes(offline(t, tt.file), tt.path)
		set.Respond("/trackers", http.StatusOK, []byte(`{"trackers": [`+tracker.Raw+`]}`))
		require.Equal(t, tt.want, track(t, set, "easypost", tracker.Get("tracking_code").Str).State, tt.file)
	}
}

func TestOnlyLabelEventsMeanNotScanned(t *testing.T) {
	t.Parallel()
	const number = "1ZA123450300000011"
	for _, tt := range []struct{ kind, file, body, want string }{
		{"ups", "ups/activity-types.txt", `{"trackResponse": {"shipment": [{"package": [{"trackingNumber": "NUMBER", "activity": [{"status": {"type": "CODE"}}]}]}]}}`, "M MV"},
		{
			"fedex", "fedex/status-codes.txt",
			`{"output": {"completeTrackResults": [{"trackingNumber": "NUMBER", "trackResults": [{"latestStatusDetail": {"code": "OC"}, "scanEvents": [{"eventType": "CODE"}]}]}]}}`,
			"CA OC OX",
		},
	} {
		set, _ := startFedExTracking(t)
		unscanned := map[string]bool{}
		for cell := range strings.FieldsFuncSeq(string(offline(t, tt.file)), func(r rune) bool { return r == '|' || r == '\n' }) {
			if code := strings.TrimSpace(cell); len(code) == 1 || len(code) == 2 {
				set.Respond("/track", http.StatusOK, []byte(strings.NewReplacer("NUMBER", number, "CODE", code).Replace(tt.body)))
				if track(t, set, tt.kind, number).State == carrier.NotScanned {
					unscanned[code] = true
				}
			}
		}
		require.Len(t, unscanned, len(strings.Fields(tt.want)), unscanned)
		for code := range strings.FieldsSeq(tt.want) {
			require.Contains(t, unscanned, code)
		}
	}
}
