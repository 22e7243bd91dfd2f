package fedex

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const maxTracked = 30

// physicalStatuses are the codes of FedEx's table that show the parcel in its hands, and DO and IP for a drop-off.
// Delays, exceptions and delivery requests can precede the pickup, so they are not listed.
var physicalStatuses = strings.Fields("AA AC AD AF AR AX CC DL DO DP ED EO FD HL HP IP IT IX LO OD OF PF PL PU PX RS SF TR")

func statusKind(code string) carrier.ScanState {
	switch {
	case slices.Contains(physicalStatuses, code):
		return carrier.Scanned
	case code != "" && slices.Contains(paperStatuses, code):
		return carrier.NotScanned
	}
	return carrier.ScanUnknown
}

// TrackingRules implements [carrier.Tracker]. Tracking needs the credentials of a separate project.
func (a *Adapter) TrackingRules() carrier.TrackingRules {
	if a.tracking == nil {
		return carrier.TrackingRules{}
	}
	return carrier.TrackingRules{BatchSize: maxTracked}
}

// RefundTerms implements [carrier.Tracker]. FedEx bills only scanned parcels. A cancellation is certain only until
// the ship date.
func (a *Adapter) RefundTerms(string) carrier.RefundTerms {
	return carrier.RefundTerms{Window: carrierhttp.Day}
}

// Track implements [carrier.Tracker].
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, a.TrackingRules().BatchSize); err != nil {
		return nil, err
	}
	var numbers []object
	for _, p := range parcels {
		numbers = append(numbers, object{"trackingNumberInfo": object{"trackingNumber": p.TrackingNo}})
	}
	var body struct {
		Output struct {
			Results []struct {
				Number string        `json:"trackingNumber"`
				Rows   []trackResult `json:"trackResults"`
			} `json:"completeTrackResults"`
		} `json:"output"`
	}
	answer, err := a.askTracking(ctx, "trackingnumbers", object{"includeDetailedScans": true, "trackingInfo": numbers})
	switch {
	case err != nil:
		return nil, err
	case slices.Contains(missCodes, readErrors(answer).first().Code): // No number is known.
	case answer.Status != http.StatusOK:
		return nil, answer.TrackingError(carrierhttp.OwnQuota)
	case !answer.Decode(&body) || body.Output.Results == nil:
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return carrierhttp.Scans(parcels, func(history *carrierhttp.History, parcel carrier.ParcelRef) {
		for _, result := range body.Output.Results {
			if result.Number == parcel.TrackingNo {
				addRows(history, result.Rows)
			}
		}
	}), nil
}

// addRows reads every row of a number, because FedEx may show it several times, and every event, because they are
// not in order.
func addRows(history *carrierhttp.History, rows []trackResult) {
	for _, row := range rows {
		if row.Error != (complaint{}) {
			history.Add(carrier.ScanUnknown, "")
		}
		history.Add(statusKind(row.Status.Code), "")
		if row.Status.Derived != "" {
			history.Add(statusKind(row.Status.Derived), "")
		}
		for _, event := range row.Events {
			history.Add(statusKind(event.Type), event.Date)
		}
		for _, date := range row.Dates {
			if strings.HasPrefix(date.Type, "ACTUAL_") {
				history.Add(carrier.Scanned, "") // Its time may be a placeholder for midnight.
			}
		}
	}
}
