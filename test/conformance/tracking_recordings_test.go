package conformance

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
)

// trackingRecordings has the expected history of every parcel in each file. A file's directory is named after its carrier.
var trackingRecordings = map[string]struct {
	status carrier.DeliveryStatus
	scan   carrier.ScanState
	kinds  string
}{
	"next/usps/track-v3-delivered.json": {carrier.StatusDelivered, carrier.Scanned, "label_created in_transit out_for_delivery delivered"},
	"next/ups/track-not-found.json":     {carrier.StatusUnknown, carrier.ScanUnknown, ""},
	"next/shipengine/track-200.json":    {carrier.StatusUnknown, carrier.ScanUnknown, "other"},

	// The pickup is dated midnight, before the label's creation.
	"next/fedex/track-ground.json": {carrier.StatusDelivered, carrier.Scanned, "in_transit label_created in_transit other in_transit out_for_delivery delivered"},
	"next/fedex/track-two-results.json": {
		carrier.StatusDelivered, carrier.Scanned,
		"label_created in_transit other in_transit out_for_delivery delivery_failed exception in_transit other in_transit out_for_delivery delivered",
	},

	"easypost/buy-200.json":                 {carrier.StatusUnknown, carrier.ScanUnknown, ""},
	"next/easypost/order-buy-200.json":      {carrier.StatusUnknown, carrier.ScanUnknown, ""},
	"easypost/convert-200.json":             {carrier.StatusPreTransit, carrier.NotScanned, "label_created"},
	"easypost/list-200.json":                {carrier.StatusPreTransit, carrier.NotScanned, "label_created"},
	"easypost/refund-200.json":              {carrier.StatusPreTransit, carrier.NotScanned, "label_created"},
	"next/easypost/tracker-batch-200.json":  {carrier.StatusPreTransit, carrier.NotScanned, "label_created"},
	"next/easypost/tracker-create-200.json": {carrier.StatusPreTransit, carrier.NotScanned, "label_created"},
	"next/easypost/webhook-event.json":      {carrier.StatusInTransit, carrier.Scanned, "label_created in_transit"},
}

var (
	// trackingField matches a field that only a tracking response has, even in a cassette that quotes the JSON.
	trackingField = regexp.MustCompile(`"(trackResponse|completeTrackResults|trackingEvents|statusCategory|eventSummaries|tracking_details|carrier_status_code)\\?"\s*:`)
	specification = regexp.MustCompile(`(?m)^\{?\s*"?(openapi|swagger)"?\s*:`)
)

func TestEveryTrackingRecordingHasAnExpectation(t *testing.T) {
	t.Parallel()
	if os.Getenv("VENDOR_DATA") == "" {
		t.Skip("run make conformance VENDOR_DATA=DIR")
	}
	var found []string
	require.NoError(t, fs.WalkDir(os.DirFS(os.Getenv("VENDOR_DATA")), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) == ".md" {
			return err
		}
		named := strings.Contains(strings.ToLower(entry.Name()), "track") && path.Ext(name) == ".json"
		if content := vendorFile(t, name); (named || trackingField.Match(content)) && !specification.Match(content) {
			found = append(found, name)
		}
		return nil
	}))
	require.ElementsMatch(t, slices.Collect(maps.Keys(trackingRecordings)), found, "trackingRecordings must list exactly the tracking recordings in VENDOR_DATA")
}

func TestRecordedDeliveryStatuses(t *testing.T) {
	t.Parallel()
	for file, want := range trackingRecordings {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			kind := path.Base(path.Dir(file))
			body, numbers := asTrackingResponse(kind, gjson.ParseBytes(vendorFile(t, file)))
			require.NotEmpty(t, numbers)
			for _, number := range numbers {
				h := readHistory(t, kind, body, carrier.ParcelRef{TrackingNo: number.Str})
				require.Equal(t, want.status, h.Status(), number)
				require.Equal(t, want.scan, h.Scan().State, number)
				require.Equal(t, want.kinds, eventKinds(h), number)
				require.NotRegexp(t, `(?i)jones|blackstone`, fmt.Sprint(h), "the recordings' signer and street")
			}
		})
	}
}

// asTrackingResponse returns a recording in the form that the adapter requests, and the numbers of its parcels.
func asTrackingResponse(kind string, recording gjson.Result) (body string, numbers []gjson.Result) {
	switch kind {
	case "usps": // Version 3 returns one result, and version 3r2 a list.
		body = recording.Raw
		if !recording.IsArray() {
			body = "[" + body + "]"
		}
		return body, gjson.Get(body, "#.trackingNumber").Array()
	case "ups":
		if numbers = recording.Get("trackResponse.shipment.#.package.#.trackingNumber|@flatten").Array(); len(numbers) == 0 {
			numbers = []gjson.Result{{Type: gjson.String, Str: trackedNumber}} // A miss does not repeat the number.
		}
		return recording.Raw, numbers
	case "fedex":
		return recording.Raw, recording.Get("output.completeTrackResults.#.trackingNumber").Array()
	case "easypost":
		body = `{"trackers": [` + strings.Join(trackersIn(recording), ",") + `]}`
		return body, gjson.Get(body, "trackers.#.tracking_code").Array()
	}
	return recording.Raw, recording.Get("tracking_number").Array()
}

// trackersIn returns EasyPost's trackers, which shipments, orders and events also contain.
func trackersIn(v gjson.Result) (trackers []string) {
	if v.Get("object").Str == "Tracker" {
		return []string{v.Raw}
	}
	v.ForEach(func(_, child gjson.Result) bool {
		if child.Type == gjson.JSON {
			trackers = append(trackers, trackersIn(child)...)
		}
		return true
	})
	return trackers
}
