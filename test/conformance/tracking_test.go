package conformance

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

const trackedNumber = "1ZA123450300000011"

var trackedSince = time.Date(2027, time.March, 10, 12, 0, 0, 0, time.UTC)

// trackingFormat builds a carrier's tracking responses.
type trackingFormat struct {
	// response contains RESULTS. A result contains NUMBER, SUMMARY and EVENTS, and an event contains CODE and its time.
	response, result, event string

	// codes gives the CODE of each kind of event, and summaries the SUMMARY.
	codes, summaries map[carrier.EventKind]string

	oldestFirst bool
}

var trackingFormats = map[string]trackingFormat{
	"sim": {
		response: `{"parcels": [RESULTS]}`, result: `{"tracking_no": "NUMBER", "status": "SUMMARY", "events": [EVENTS]}`,
		event: `{"type": "CODE", "at": "TIME"}`, oldestFirst: true,
		codes: byKind("label_created", "in_transit", "delivered"), summaries: byKind("created", "scanned", "scanned"),
	},
	"usps": {
		response: `[RESULTS]`, result: `{"trackingNumber": "NUMBER", "statusCategory": "SUMMARY", "trackingEvents": [EVENTS]}`,
		event: `{"eventCode": "CODE", "GMTTimestamp": "TIME"}`,
		codes: byKind("GX", "03", "01"), summaries: byKind("Pre-Shipment", "Accepted", "Delivered"),
	},
	"ups": {
		response: `{"trackResponse": {"shipment": [RESULTS]}}`,
		result:   `{"package": [{"trackingNumber": "NUMBER", "currentStatus": {"code": "SUMMARY"}, "activity": [EVENTS]}]}`,
		event:    `{"status": {"type": "CODE"}, "date": "DAY", "time": "CLOCK", "gmtOffset": "+00:00"}`,
		codes:    byKind("M", "I", "D"), summaries: byKind("003", "005", "011"),
	},
	"fedex": {
		response: `{"output": {"completeTrackResults": [{"trackingNumber": "NUMBER", "trackResults": [RESULTS]}]}}`,
		result:   `{"latestStatusDetail": {"code": "SUMMARY"}, "scanEvents": [EVENTS]}`, event: `{"eventType": "CODE", "date": "TIME"}`,
		codes: byKind("OC", "PU", "DL"), summaries: byKind("OC", "IT", "DL"),
	},
	"easypost": {
		response: `{"trackers": [RESULTS]}`, result: `{"tracking_code": "NUMBER", "status": "SUMMARY", "tracking_details": [EVENTS]}`,
		event: `{"status": "CODE", "datetime": "TIME"}`, oldestFirst: true,
		codes: byKind("pre_transit", "in_transit", "delivered"), summaries: byKind("pre_transit", "in_transit", "delivered"),
	},
	"shipengine": {
		response: `RESULTS`, result: `{"tracking_number": "NUMBER", "carrier_code": "usps", "status_code": "SUMMARY", "events": [EVENTS]}`,
		event: `{"event_code": "CODE", "occurred_at": "TIME"}`,
		codes: byKind("GX", "03", "01"), summaries: byKind("NY", "IT", "DE"),
	},
}

func byKind(created, inTransit, delivered string) map[carrier.EventKind]string {
	return map[carrier.EventKind]string{carrier.EventLabelCreated: created, carrier.EventInTransit: inTransit, carrier.EventDelivered: delivered}
}

// resultOf takes events oldest first. It uses an event's Code if there is one.
func (f trackingFormat) resultOf(summary carrier.EventKind, events ...carrier.Event) string {
	var list []string
	for _, e := range events {
		list = append(list, strings.NewReplacer(
			"CODE", cmp.Or(e.Code, f.codes[e.Kind]), "TIME", e.At.Format(time.RFC3339), "DAY", e.At.Format("20060102"), "CLOCK", e.At.Format("150405"),
		).Replace(f.event))
	}
	if !f.oldestFirst {
		slices.Reverse(list)
	}
	return strings.NewReplacer("SUMMARY", f.summaries[summary], "EVENTS", strings.Join(list, ",")).Replace(f.result)
}

// historyFrom returns what an adapter reads from a response with the given results, for a label that was sold at trackedSince.
func historyFrom(t *testing.T, kind string, results ...string) carrier.History {
	t.Helper()
	body := strings.Replace(trackingFormats[kind].response, "RESULTS", strings.Join(results, ","), 1)
	return readHistory(t, kind, strings.ReplaceAll(body, "NUMBER", trackedNumber), carrier.ParcelRef{TrackingNo: trackedNumber, SoldAt: trackedSince})
}

func readHistory(t *testing.T, kind, body string, parcel carrier.ParcelRef) carrier.History {
	t.Helper()
	set, _ := startFedExTracking(t)
	set.Respond("/track", http.StatusOK, []byte(body))
	parcel.LabelID = "se-1"
	histories, err := set.Adapter(kind).(carrier.HistoryTracker).Histories(t.Context(), []carrier.ParcelRef{parcel})
	require.NoError(t, err)
	require.Len(t, histories, 1)
	return histories[0]
}

// eventKinds lists the kinds of a history's events. Consecutive events of one kind are listed once.
func eventKinds(h carrier.History) string {
	var kinds []string
	for _, e := range h.Events {
		kinds = append(kinds, string(e.Kind))
	}
	return strings.Join(slices.Compact(kinds), " ")
}

func eachTracker(t *testing.T, test func(t *testing.T, kind string, f trackingFormat)) {
	t.Helper()
	for kind, f := range trackingFormats {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, kind, f)
		})
	}
}

var labelCreation = carrier.Event{Kind: carrier.EventLabelCreated, At: trackedSince}

func TestEveryTrackerHasAFormat(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	trackers := slices.DeleteFunc(slices.Clone(accounts.Kinds), func(kind string) bool {
		_, tracks := set.Adapter(kind).(carrier.Tracker)
		return !tracks
	})
	require.ElementsMatch(t, trackers, slices.Collect(maps.Keys(trackingFormats)))
}

func TestASummaryAloneDoesNotProveALabelUnused(t *testing.T) {
	t.Parallel()
	eachTracker(t, func(t *testing.T, kind string, f trackingFormat) {
		require.Equal(t, carrier.NotScanned, historyFrom(t, kind, f.resultOf(carrier.EventLabelCreated, labelCreation)).Scan().State)

		alone := f.resultOf(carrier.EventLabelCreated)
		if kind == "sim" { // The reference protocol has a separate status for a miss, and its events are optional.
			require.Equal(t, "label_created", eventKinds(historyFrom(t, kind, alone)))
			alone = `{"tracking_no": "NUMBER", "status": "not_found"}`
		}
		require.Zero(t, historyFrom(t, kind, alone))
	})
}

func TestShipEngineRelaysAMissAsNotYetInSystem(t *testing.T) {
	t.Parallel()
	h := historyFrom(t, "shipengine", `{"tracking_number": "NUMBER", "status_code": "NY", "carrier_status_code": "-2147219284", "events": []}`)
	require.Equal(t, carrier.ScanUnknown, h.Scan().State)
	require.Equal(t, carrier.StatusUnknown, h.Status())
}

func TestTheScanOfAFormIsAcceptancePending(t *testing.T) {
	t.Parallel()
	const text = "Shipment Received, Package Acceptance Pending"
	formScan := carrier.Event{Code: "TM", At: trackedSince.Add(time.Hour)}
	easyPost := func(fields string) string {
		return `{"tracking_code": "NUMBER", "status": "in_transit", "tracking_details": [{"status": "pre_transit"}, {` + fields + `}]}`
	}
	shipEngine := func(fields string) string {
		return `{"tracking_number": "NUMBER", "status_code": "AC", "events": [{` + fields + `}, {"event_code": "GX"}]}`
	}
	for kind, results := range map[string][]string{
		"usps": {trackingFormats["usps"].resultOf(carrier.EventInTransit, labelCreation, formScan)},
		"easypost": {
			easyPost(`"status": "in_transit", "carrier_code": "TM"`), easyPost(`"status": "pre_transit", "carrier_code": "TM"`),
			easyPost(`"status": "in_transit", "message": "` + text + `"`),
		},
		"shipengine": {
			trackingFormats["shipengine"].resultOf(carrier.EventInTransit, labelCreation, formScan),
			shipEngine(`"status_code": "NY", "event_code": "TM"`), shipEngine(`"status_code": "IT", "description": "` + text + `"`),
		},
	} {
		for _, result := range results {
			h := historyFrom(t, kind, result)
			require.Equal(t, "label_created acceptance_pending", eventKinds(h), result)
			require.Equal(t, carrier.StatusPreTransit, h.Status(), result)
			require.Equal(t, carrier.NotScanned, h.Scan().State, result)
		}
	}
}

func TestAReusedTrackingNumber(t *testing.T) {
	t.Parallel()
	earlier := []carrier.Event{
		{Kind: carrier.EventInTransit, At: trackedSince.AddDate(0, 0, -199)}, {Kind: carrier.EventDelivered, At: trackedSince.AddDate(0, 0, -197)},
	}
	pickup := carrier.Event{Kind: carrier.EventInTransit, At: trackedSince.Add(time.Hour)}
	eachTracker(t, func(t *testing.T, kind string, f trackingFormat) {
		old, unused := f.resultOf(carrier.EventDelivered, earlier...), f.resultOf(carrier.EventLabelCreated, labelCreation)
		require.Zero(t, historyFrom(t, kind, old))

		if kind != "shipengine" { // ShipEngine returns one result.
			for _, h := range []carrier.History{historyFrom(t, kind, old, unused), historyFrom(t, kind, unused, old)} {
				require.Equal(t, carrier.Scan{State: carrier.NotScanned}, h.Scan())
				require.Equal(t, carrier.StatusPreTransit, h.Status())
			}
		}

		mixed := func(summary carrier.EventKind, current ...carrier.Event) carrier.History {
			return historyFrom(t, kind, f.resultOf(summary, slices.Concat(earlier, current)...))
		}
		require.Equal(t, carrier.Scan{State: carrier.NotScanned}, mixed(carrier.EventLabelCreated, labelCreation).Scan())
		require.Equal(t, carrier.Scan{State: carrier.ScanUnknown}, mixed(carrier.EventInTransit, labelCreation).Scan(), "the summary may be ahead of the events")
		moving := mixed(carrier.EventInTransit, labelCreation, pickup)
		require.Equal(t, carrier.Scan{State: carrier.Scanned, At: pickup.At}, moving.Scan())
		require.Equal(t, carrier.StatusInTransit, moving.Status())
	})
}

func TestUSPSIsSentTheMailingDate(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	_, err := set.Adapter("usps").(carrier.HistoryTracker).Histories(t.Context(), []carrier.ParcelRef{
		{TrackingNo: "9400000000000000000001", SoldAt: trackedSince, ShipDate: "2027-03-10"},
		{TrackingNo: "9400000000000000000002", SoldAt: trackedSince, ShipDate: "2027-03-12"},
		{TrackingNo: "9400000000000000000003", SoldAt: trackedSince, ShipDate: "2027-03-09"}, // The label has a later date than its order.
		{TrackingNo: "9400000000000000000004", SoldAt: trackedSince},
	})
	require.NoError(t, err)
	exchanges := set.Exchanges()
	request := exchanges[len(exchanges)-1].Request
	require.JSONEq(t, `[{"trackingNumber": "9400000000000000000001", "mailingDate": "2027-03-10"}, {"trackingNumber": "9400000000000000000002", "mailingDate": "2027-03-12"},
		{"trackingNumber": "9400000000000000000003"}, {"trackingNumber": "9400000000000000000004"}]`, string(request))

	t.Run("Schema", func(t *testing.T) {
		t.Parallel()
		require.NoError(t, loadSpec(t, "next/usps/tracking-v3r2.yaml").validate(t, request, "/tracking", http.MethodPost, "requestBody"))
	})
}

func TestPrepaidLabels(t *testing.T) {
	t.Parallel()
	shipEngine := accounts.Start(t).Adapter("shipengine").(carrier.Tracker)
	for service, want := range map[string]bool{
		"usps_ground_advantage": true, "ups_ground": true, "globalpost_economy": true, "globalpost_priority": true, "gp_plus": true,
		"fedex_ground": false, // The service does not show whose FedEx account pays.
	} {
		require.Equal(t, want, shipEngine.RefundTerms(service).Prepaid, service)
	}
	for name, want := range map[string]bool{"USPS": true, "UPSDAP": true, "FedExDefault": true, "UPS": false, "FedEx": false} {
		easyPost := accounts.Start(t, "carrier: USPS", "carrier: "+name).Adapter("easypost").(carrier.Tracker)
		require.Equal(t, want, easyPost.RefundTerms("Ground").Prepaid, name)
	}
}

func TestFedExIdentifierIsAStringOrAList(t *testing.T) {
	t.Parallel()
	for _, field := range []string{`"value": "REF1"`, `"value": ["REF1"]`, `"values": "REF1"`, `"values": ["OTHER", "REF1"]`} {
		body := `{"output": {"completeTrackResults": [{"trackingNumber": "776000000001", "trackResults": [{
			"trackingNumberInfo": {"trackingNumber": "776000000001"}, "scanEvents": [{"eventType": "OC"}],
			"latestStatusDetail": {"code": "OC"}, "additionalTrackingInfo": {"packageIdentifiers": [{"type": "CUSTOMER_REFERENCE", ` + field + `}]}}]}]}}`
		require.Equal(t, carrier.NotScanned, readHistory(t, "fedex", body, carrier.ParcelRef{TrackingNo: "776000000001"}).Scan().State, field)

		set, searcher := startFedExTracking(t)
		set.Respond("/track/", http.StatusOK, []byte(body))
		for reference, want := range map[string]int{"REF1": 1, "REF2": 0} {
			labels, err := searcher.Search(t.Context(), carrier.Query{Reference: reference})
			require.NoError(t, err, field)
			require.Len(t, labels, want, field)
		}
	}
}

func TestAnOddResultDoesNotFailTheOthers(t *testing.T) {
	t.Parallel()
	eachTracker(t, func(t *testing.T, kind string, f trackingFormat) {
		moving := f.resultOf(carrier.EventInTransit, carrier.Event{Kind: carrier.EventInTransit, At: trackedSince})
		for _, value := range []string{`7`, `null`, `true`, `["a"]`, `{"a": 1}`} {
			odd := f
			odd.event = strings.NewReplacer(`"CODE"`, value, `"TIME"`, value, `"DAY"`, value).Replace(f.event)
			result := odd.resultOf(carrier.EventLabelCreated, labelCreation)
			require.Equal(t, carrier.ScanUnknown, historyFrom(t, kind, result).Scan().State, result)
			if kind != "shipengine" { // ShipEngine returns one result.
				require.Equal(t, carrier.StatusInTransit, historyFrom(t, kind, result, moving).Status(), result)
			}
		}
	})
}

// EasyPost charges for a tracker that is created by POST /trackers. Only a parcel that it does not know would need one.
func TestTrackingCreatesNothing(t *testing.T) {
	t.Parallel()
	reads := map[string]string{
		"sim": `^POST /tracking$`, "usps": `^POST /usps/tracking/v3r2/tracking$`, "ups": `^GET /ups/api/track/v1/details/\w+$`,
		"fedex": `^POST /fedex/track/v1/trackingnumbers$`, "easypost": `^POST /easypost/v2/trackers/batch$`,
		"shipengine": `^GET /shipengine/v1/(tracking|labels/[\w-]+/track)$`,
	}
	eachTracker(t, func(t *testing.T, kind string, _ trackingFormat) {
		set, _ := startFedExTracking(t)
		label := bought(t, set.Buy(t.Context(), kind, plain(kind)))
		set.Exchanges()
		for _, parcel := range []carrier.ParcelRef{{LabelID: label.ID, TrackingNo: label.TrackingNo}, {TrackingNo: trackedNumber}} {
			_, err := set.Adapter(kind).(carrier.HistoryTracker).Histories(t.Context(), []carrier.ParcelRef{parcel})
			require.NoError(t, err)
			sent := slices.DeleteFunc(set.Exchanges(), func(e accounts.Exchange) bool { return strings.HasSuffix(e.Path, "/token") })
			require.Len(t, sent, 1)
			require.Regexp(t, reads[kind], sent[0].Method+" "+sent[0].Path)
		}
	})
}

// These sequences of codes cover the statuses for which VENDOR_DATA has no recording.
func TestCarriersEventCodes(t *testing.T) {
	t.Parallel()
	ups := func(current string, activities ...string) string {
		for i, activity := range activities {
			f := strings.Fields(activity)
			activities[i] = fmt.Sprintf(`{"status": {"type": %q, "code": %q, "statusCode": %q}}`, f[0], f[1], f[2])
		}
		slices.Reverse(activities)
		return `{"package": [{"trackingNumber": "NUMBER", "currentStatus": {"code": "` + current + `"}, "activity": [` + strings.Join(activities, ",") + `]}]}`
	}
	fedEx := func(latest string, codes ...string) string {
		for i, code := range codes {
			codes[i] = `{"eventType": "` + code + `"}`
		}
		slices.Reverse(codes)
		return `{"latestStatusDetail": {"code": "` + latest + `", "derivedCode": "` + latest + `"},
			"dateAndTimes": [{"type": "ACTUAL_PICKUP", "dateTime": "2027-03-10T00:00:00-06:00"}], "scanEvents": [` + strings.Join(codes, ",") + `]}`
	}
	for name, tt := range map[string]struct {
		kind, result, kinds string
		status              carrier.DeliveryStatus
	}{
		"UPSDelivered": {
			"ups", ups("011", "M MP 003", "I OC 005", "I YP 071", "I OF 072", "I OT 021", "D FS 011"),
			"label_created in_transit out_for_delivery delivered", carrier.StatusDelivered,
		},
		"UPSExceptionAfterDelivery": {"ups", ups("013", "D FS 011", "X 08 013"), "delivered exception", carrier.StatusDelivered},
		"UPSAttempt":                {"ups", ups("048", "I OT 021", "X 48 048"), "out_for_delivery delivery_failed", carrier.StatusException},
		"UPSAccessPoint":            {"ups", ups("161", "I OT 021", "D 2Q 161"), "out_for_delivery in_transit", carrier.StatusInTransit},
		"UPSReturned":               {"ups", ups("034", "I AR 005", "D UA 034"), "in_transit returned", carrier.StatusReturned},
		"UPSReturnRequested":        {"ups", ups("033", "I AR 005", "X H9 033"), "in_transit exception", carrier.StatusException},

		"FedExReturned":             {"fedex", fedEx("DE", "OC", "PU", "OD", "RS"), "label_created in_transit out_for_delivery returned", carrier.StatusReturned},
		"FedExHeldForPickup":        {"fedex", fedEx("HL", "OD", "DE", "AF", "HP"), "out_for_delivery exception in_transit", carrier.StatusInTransit},
		"FedExShipmentException":    {"fedex", fedEx("SE", "IP", "PU", "SE"), "in_transit exception", carrier.StatusException},
		"FedExRequestAfterProblem":  {"fedex", fedEx("DE", "PU", "DE", "RR"), "in_transit exception other", carrier.StatusException},
		"FedExProblemOnlyInSummary": {"fedex", fedEx("DE", "PU"), "in_transit exception", carrier.StatusException},
		"FedExPickupOnlyAsADate":    {"fedex", fedEx("OC", "OC"), "label_created in_transit", carrier.StatusInTransit},

		"EasyPostReturned": {
			"easypost", `{"tracking_code": "NUMBER", "status": "return_to_sender", "tracking_details": [
			{"status": "out_for_delivery", "status_detail": "out_for_delivery"}, {"status": "return_to_sender", "status_detail": "return"}]}`,
			"out_for_delivery returned", carrier.StatusReturned,
		},
		"ShipEngineEventsWithoutStatus": {"shipengine", `{"tracking_number": "NUMBER", "status_code": "DE", "carrier_code": "usps", "events": [
			{"event_code": "01", "status_code": null}, {"event_code": "OF", "status_code": null}]}`, "out_for_delivery delivered", carrier.StatusDelivered},
		"ShipEngineUnknownCarrier": {
			"shipengine", `{"tracking_number": "NUMBER", "status_code": "DE", "events": [{"event_code": "OF", "status_code": ""}]}`,
			"other delivered", carrier.StatusDelivered,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.True(t, gjson.Valid(tt.result))
			h := historyFrom(t, tt.kind, tt.result)
			require.Equal(t, tt.kinds, eventKinds(h))
			require.Equal(t, tt.status, h.Status())
		})
	}
}

func TestHistoriesOmitSigners(t *testing.T) {
	t.Parallel()
	const text = `"Handed to Q Varga at 4821 Fable Street"`
	for kind, result := range map[string]string{
		"usps": `{"trackingNumber": "NUMBER", "trackingEvents": [{"eventCode": "01", "eventType": TEXT, "recipientName": "Q VARGA"}]}`,
		"ups": `{"package": [{"trackingNumber": "NUMBER", "deliveryInformation": {"receivedBy": "Q VARGA"},
			"activity": [{"status": {"type": "D", "description": TEXT}}]}]}`,
		"fedex":      `{"deliveryDetails": {"receivedByName": "Q VARGA"}, "scanEvents": [{"eventType": "DL", "eventDescription": TEXT}]}`,
		"easypost":   `{"tracking_code": "NUMBER", "signed_by": "Q VARGA", "tracking_details": [{"status": "delivered", "message": TEXT}]}`,
		"shipengine": `{"tracking_number": "NUMBER", "status_code": "DE", "events": [{"status_code": "DE", "description": TEXT, "signer": "Q VARGA"}]}`,
	} {
		require.Equal(t, "Handed to [name] at", historyFrom(t, kind, strings.Replace(result, "TEXT", text, 1)).Events[0].Description, kind)
	}
}
