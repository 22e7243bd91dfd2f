package conformance

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

func buyParcels(t *testing.T, set *accounts.Set, kind string, n int) (carrier.Manifester, carrier.ManifestRequest) {
	t.Helper()
	request := carrier.ManifestRequest{Shipment: plain(kind), Since: time.Now()}
	for range n {
		l := bought(t, set.Buy(t.Context(), kind, request.Shipment))
		request.Parcels = append(request.Parcels, carrier.ParcelRef{LabelID: l.ID, TrackingNo: l.TrackingNo})
	}
	return set.Adapter(kind).(carrier.Manifester), request
}

func TestManifestNamesRefusedParcels(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"easypost", "shipengine"} {
		set := accounts.Start(t)
		m, request := buyParcels(t, set, kind, 3)
		m.Void(t.Context(), carrier.VoidRequest{LabelID: request.Parcels[1].LabelID})
		r := m.Manifest(t.Context(), request)
		require.Equal(t, carrier.ManifestRejected, r.Outcome, kind)
		require.Equal(t, []string{request.Parcels[1].TrackingNo}, r.Refused, kind)

		request.Parcels[0].LabelID = "typed/by an operator"
		set.Exchanges()
		require.Equal(t, []string{request.Parcels[0].TrackingNo}, m.Manifest(t.Context(), request).Refused, kind)
		require.Empty(t, set.Exchanges(), kind)
	}
}

func TestManifestReportsOmittedParcels(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"sim", "easypost", "shipengine"} {
		set := accounts.Start(t)
		m, request := buyParcels(t, set, kind, 2)
		require.NoError(t, set.Sim.SetFaults(simulator.Faults{ManifestRules: []simulator.Rule{{Fault: simulator.MissingPieces}}}))
		require.Equal(t, []string{request.Parcels[0].TrackingNo}, m.Manifest(t.Context(), request).Forms[0].TrackingNos, kind)
	}
}

func TestShipEngineFindsEveryFormOfARequest(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	m, request := buyParcels(t, set, "shipengine", 61)
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{FormSize: 1, ManifestRules: []simulator.Rule{{Fault: simulator.Pending}}}))
	pending := m.Manifest(t.Context(), request)
	require.Equal(t, carrier.ManifestPending, pending.Outcome)

	request.RemoteID = pending.RemoteID
	require.Len(t, m.FindManifest(t.Context(), request).Forms, 61, "the lookup takes several queries of several pages")

	set.Respond("/requests/", http.StatusOK, []byte(`{"manifest_requests": [{"manifest_request_id": "se-1", "status": "in_progress"}]}`))
	require.Equal(t, pending, m.FindManifest(t.Context(), request))
}

func TestManifestLookupProvesNothingWhenInDoubt(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		kind, path string
		status     int
		body       string
	}{
		"FormBeingCreated":   {"easypost", "/scan_forms", 200, `{"scan_forms": [{"id": "sf_1", "status": "creating"}], "has_more": false}`},
		"EndlessList":        {"easypost", "/scan_forms", 200, `{"scan_forms": [{"id": "sf_1", "status": "failed"}], "has_more": true}`},
		"NoList":             {"easypost", "/scan_forms", 200, `{}`},
		"FormWithoutLabels":  {"shipengine", "/manifests", 200, `{"manifests": [{"manifest_id": "se-1"}], "pages": 1}`},
		"ListRefused":        {"shipengine", "/manifests", 404, `{"errors": [{"error_code": "not_found"}]}`},
		"ReprintForbidden":   {"fedex", "/endofday", 403, `{"errors": [{"code": "FORBIDDEN.ERROR"}]}`},
		"ReprintFailed":      {"fedex", "/endofday", 400, `{"errors": [{"code": "SYSTEM.UNEXPECTED.ERROR"}]}`},
		"ReprintFromGateway": {"fedex", "/endofday", 404, `{}`},
	} {
		set := accounts.Start(t)
		m, request := buyParcels(t, set, tt.kind, 1)
		set.Respond(tt.path, tt.status, []byte(tt.body))
		r := m.FindManifest(t.Context(), request)
		require.Equal(t, carrier.ManifestUnknown, r.Outcome, name)
		require.Empty(t, r.AccountFault, name)
	}
}

func TestFedExClose(t *testing.T) {
	t.Parallel()
	set, express := accounts.Start(t), plain("fedex")
	express.Service = "FEDEX_2_DAY"
	m, request := buyParcels(t, set, "fedex", 2)
	bought(t, set.Buy(t.Context(), "fedex", express))
	_, manifested := m.ManifestGroup(express)
	require.False(t, manifested)

	closed := m.Manifest(t.Context(), request)
	require.Equal(t, carrier.Text, closed.Forms[0].Document.Format)
	require.Equal(t, closed, m.Manifest(t.Context(), request), "with nothing left to close, the manifest is reprinted")
	require.Len(t, set.Sim.Manifests(), 1)
	require.Len(t, set.Sim.Manifests()[0].TrackingNos, 2)

	set.Respond("/endofday", http.StatusOK, []byte(`{"output": {"alerts": [{"code": "CLOSE.NOTHING"}]}}`))
	require.Equal(t, carrier.ManifestRejected, m.Manifest(t.Context(), request).Outcome)

	tracker := m.(carrier.Tracker)
	require.Zero(t, tracker.TrackingRules().BatchSize)
	_, err := tracker.Track(t.Context(), request.Parcels)
	require.ErrorContains(t, err, "no tracking credentials")
}

func TestOnlyASharedQuotaThrottlesTheAccount(t *testing.T) {
	t.Parallel()
	for kind, shared := range map[string]bool{"ups": false, "fedex": false, "easypost": true, "shipengine": true} {
		set, _ := startFedExTracking(t)
		set.Respond("/track", http.StatusTooManyRequests, nil)
		_, err := set.Adapter(kind).(carrier.Tracker).Track(t.Context(), []carrier.ParcelRef{{LabelID: "se-1", TrackingNo: "1ZA123450300000011"}})
		require.Error(t, err, kind)
		account, ok := errors.AsType[*carrier.AccountError](err)
		require.Equal(t, shared, ok && account.Fault == carrier.Throttled, kind)
	}
}

func TestTrackingResponses(t *testing.T) {
	t.Parallel()
	const number = "1ZA123450300000011"
	frames := map[string]string{
		"ups":        `{"trackResponse": {"shipment": [{"package": [{"trackingNumber": "NUMBER", PART}]}]}}`,
		"fedex":      `{"output": {"completeTrackResults": [{"trackingNumber": "NUMBER", "trackResults": [PART]}]}}`,
		"easypost":   `{"trackers": [{"tracking_code": "NUMBER", PART}]}`,
		"shipengine": `{"tracking_number": "NUMBER", PART}`,
	}
	const created, cancelled = `{"latestStatusDetail": {"code": "OC"}}`, `"latestStatusDetail": {"code": "CA"}`
	for name, tt := range map[string]struct {
		kind, part string
		want       carrier.ScanState
		at         string
	}{
		"UPSScanBeforeVoid": {"ups", `"activity": [{"status": {"type": "MV"}}, {"status": {"type": "I"}, "date": "20260302", "time": "171500", "gmtOffset": "-05:00"}]`, carrier.Scanned, "2026-03-02T22:15:00Z"},
		"UPSNoZone":         {"ups", `"activity": [{"status": {"type": "D"}, "date": "20260302", "time": "171500"}]`, carrier.Scanned, ""},
		"UPSLogicalScan":    {"ups", `"activity": [{"status": {"type": "I"}, "logicalScan": true}, {"status": {"type": "M"}}]`, carrier.ScanUnknown, ""},
		"UPSException":      {"ups", `"activity": [{"status": {"type": "X"}}, {"status": {"type": "M"}}]`, carrier.ScanUnknown, ""},
		"UPSStatusAhead":    {"ups", `"currentStatus": {"code": "005"}, "activity": [{"status": {"type": "M"}}]`, carrier.ScanUnknown, ""},
		"UPSReady":          {"ups", `"currentStatus": {"code": "003"}, "activity": [{"status": {"type": "M"}}]`, carrier.NotScanned, ""},
		"UPSNoActivity":     {"ups", `"activity": []`, carrier.ScanUnknown, ""},

		"FedExSecondRow":     {"fedex", created + `, {"latestStatusDetail": {"code": "DL"}}`, carrier.Scanned, ""},
		"FedExRowWithError":  {"fedex", created + `, {"error": {"code": "TRACKING.DATA.NOTUNIQUE"}}`, carrier.ScanUnknown, ""},
		"FedExNewCode":       {"fedex", `{"latestStatusDetail": {"code": "ZZ"}}`, carrier.ScanUnknown, ""},
		"FedExScanThenVoid":  {"fedex", `{` + cancelled + `, "scanEvents": [{"eventType": "PU", "date": "2026-03-02T00:00:00"}]}`, carrier.Scanned, ""},
		"FedExActualTender":  {"fedex", `{` + cancelled + `, "dateAndTimes": [{"type": "ACTUAL_TENDER"}]}`, carrier.Scanned, ""},
		"FedExOnlyCancelled": {"fedex", `{` + cancelled + `}`, carrier.NotScanned, ""},

		"EasyPostFormScan":       {"easypost", `"status": "in_transit", "tracking_details": [{"status": "in_transit", "message": "Shipment Received, Package Acceptance Pending"}]`, carrier.NotScanned, ""},
		"EasyPostDeliveredAfter": {"easypost", `"status": "delivered", "tracking_details": [{"status": "in_transit", "carrier_code": "TM"}]`, carrier.Scanned, ""},
		"EasyPostFailure":        {"easypost", `"status": "failure", "tracking_details": [{"status": "pre_transit"}]`, carrier.ScanUnknown, ""},
		"EasyPostUnknownEvent":   {"easypost", `"status": "pre_transit", "tracking_details": [{"status": "unknown"}]`, carrier.ScanUnknown, ""},

		"ShipEngineNotYet":       {"shipengine", `"status_code": "NY", "events": [{"event_code": "GX"}]`, carrier.NotScanned, ""},
		"ShipEngineUnknownEvent": {"shipengine", `"status_code": "NY", "events": [{"event_code": "03"}]`, carrier.ScanUnknown, ""},
		"ShipEngineAccepted":     {"shipengine", `"status_code": "AC"`, carrier.ScanUnknown, ""},
		"ShipEnginePickedUp":     {"shipengine", `"status_code": "AC", "status_detail_code": "PICKED_UP"`, carrier.Scanned, ""},
		"ShipEngineException":    {"shipengine", `"status_code": "EX", "events": [{"status_code": "IT", "occurred_at": "2026-03-02T22:15:00Z"}]`, carrier.Scanned, "2026-03-02T22:15:00Z"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set, _ := startFedExTracking(t)
			set.Respond("/track", http.StatusOK, []byte(strings.NewReplacer("NUMBER", number, "PART", tt.part).Replace(frames[tt.kind])))
			at, _ := time.Parse(time.RFC3339, tt.at)
			require.Equal(t, carrier.Scan{State: tt.want, At: at}, track(t, set, tt.kind, number))
			require.Equal(t, carrier.ScanUnknown, track(t, set, tt.kind, "1ZA123450300000022").State, "the result is another parcel's")
		})
	}
}
