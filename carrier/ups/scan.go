package ups

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// activity is an event in a package's history. Its date and time are local.
type activity struct {
	Status  trackedStatus `json:"status"`
	Date    string        `json:"date"`
	Time    string        `json:"time"`
	Offset  string        `json:"gmtOffset"`
	Logical bool          `json:"logicalScan"`
}

// activityKinds classifies UPS's activity types. An exception (X) may or may not involve the package.
var activityKinds = map[string]carrier.ScanState{
	"M": carrier.NotScanned, "MV": carrier.NotScanned,
	"P": carrier.Scanned, "I": carrier.Scanned, "O": carrier.Scanned, "D": carrier.Scanned,
	"DO": carrier.Scanned, "DD": carrier.Scanned, "W": carrier.Scanned,
}

// unusedStatuses are the current statuses of a label that is ready or voided, as status and manifest codes.
var unusedStatuses = []string{"", "003", "007", "157", "166", "MP", "DP", "RD", "VP"}

func (e activity) kind() carrier.ScanState {
	kind := activityKinds[e.Status.Type]
	if kind == carrier.Scanned && e.Logical && e.Status.Type != "D" {
		return carrier.ScanUnknown // UPS has deduced the event without handling the package.
	}
	return kind
}

func (e activity) timestamp() string {
	at, err := time.Parse("20060102 150405 -07:00", e.Date+" "+e.Time+" "+e.Offset)
	if err != nil {
		return ""
	}
	return at.Format(time.RFC3339)
}

// TrackingRules implements [carrier.Tracker].
func (a *Adapter) TrackingRules() carrier.TrackingRules { return carrier.TrackingRules{BatchSize: 1} }

// RefundTerms implements [carrier.Tracker]. UPS bills by invoice.
func (a *Adapter) RefundTerms(string) carrier.RefundTerms {
	return carrier.RefundTerms{Window: 90 * carrierhttp.Day}
}

// Track implements [carrier.Tracker]. The UPS application must include the Tracking API.
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, 1); err != nil {
		return nil, err
	}
	number, unknown := parcels[0].TrackingNo, []carrier.Scan{{State: carrier.ScanUnknown}}
	if !trackingPattern.MatchString(number) {
		return unknown, nil
	}
	var body trackingResponse
	answer, err := a.tokens.Send(ctx, http.MethodGet, []string{"api", "track", "v1", "details", number}, a.sendTracking)
	switch e := readError(answer); {
	case err != nil:
		return nil, err
	case answer.Status == http.StatusNotFound && e.Code != "",
		answer.Status == http.StatusBadRequest && !e.undecided() && !accountCode.MatchString(e.Code):
		return unknown, nil // The number is not found or not valid.
	case answer.Status == http.StatusUnauthorized, answer.Status == http.StatusForbidden:
		return nil, fmt.Errorf("%w; add the Tracking API to the UPS application", answer.TrackingError(carrierhttp.OwnQuota))
	case answer.Status != http.StatusOK:
		return nil, answer.TrackingError(carrierhttp.OwnQuota)
	case !answer.Decode(&body) || body.Response.Shipments == nil:
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return []carrier.Scan{readScan(body.Response.Shipments, number)}, nil
}

func readScan(shipments []trackedShipment, number string) carrier.Scan {
	var history carrierhttp.History
	for _, shipment := range shipments {
		if len(shipment.Warnings) > 0 {
			history.Add(carrier.ScanUnknown, "")
		}
		for _, p := range shipment.Packages {
			if p.TrackingNo != number {
				continue
			}
			for _, event := range p.Activity {
				history.Add(event.kind(), event.timestamp())
			}
			if !slices.Contains(unusedStatuses, p.Status.Code) || !slices.Contains(unusedStatuses, p.Status.StatusCode) ||
				p.Status.Type != "" && activityKinds[p.Status.Type] != carrier.NotScanned {
				history.Add(carrier.ScanUnknown, "")
			}
		}
	}
	return history.Scan()
}
