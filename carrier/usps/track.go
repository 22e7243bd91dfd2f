package usps

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

var _ carrier.Tracker = (*Adapter)(nil)

// TrackingRules implements [carrier.Tracker].
func (*Adapter) TrackingRules() carrier.TrackingRules { return carrier.TrackingRules{BatchSize: 35} }

// RefundTerms implements [carrier.Tracker]. USPS states no last day. Resellers say 28 to 60 days.
func (*Adapter) RefundTerms(string) carrier.RefundTerms {
	return carrier.RefundTerms{Prepaid: true, Window: 28 * carrierhttp.Day}
}

// The event codes of Publication 199, appendix G.
var (
	// paperEvents are the label's creation, its manifest, and the scan of its SCAN form.
	paperEvents = []string{"GX", "MA", "TM"}

	// physicalEvents are acceptance, processing, transport, delivery and attempts at it.
	physicalEvents = []string{
		"01", "02", "03", "04", "05", "06", "07", "08", "09", "10", "14", "16", "17", "A1", "L1", "OA", "OF", "PC", "SF", "T1", "TL", "U1",
	}
)

type wireTracking struct {
	TrackingNo string `json:"trackingNumber"`
	Events     []struct {
		Code string `json:"eventCode"`
		At   string `json:"GMTTimestamp"`
	} `json:"trackingEvents"`
}

// Track implements [carrier.Tracker], with version 3r2 of the Tracking API. USPS limits and authorises that
// separately, so its errors are never faults of the account.
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, a.TrackingRules().BatchSize); err != nil {
		return nil, err
	}
	var request []map[string]string
	for _, p := range parcels {
		request = append(request, map[string]string{"trackingNumber": p.TrackingNo})
	}
	answer, err := a.tokens.Do(ctx, http.MethodPost, request, "tracking", "v3r2", "tracking")
	if err != nil {
		return nil, fmt.Errorf("tracking: %w", err)
	}
	var results []wireTracking
	c, documented := readComplaint(answer)
	switch {
	case documented && (answer.Status == http.StatusNotFound || c.has([]string{"150001", "150002", "150003", "150009"})):
		// No number is known yet.
	case answer.Status != http.StatusOK && answer.Status != http.StatusMultiStatus:
		return nil, answer.TrackingError(carrierhttp.OwnQuota)
	case !answer.Decode(&results):
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return carrierhttp.Scans(parcels, func(history *carrierhttp.History, parcel carrier.ParcelRef) {
		// Every result for the number counts, because USPS reuses numbers.
		for _, r := range results {
			if r.TrackingNo == parcel.TrackingNo {
				for _, e := range r.Events {
					history.Add(kindOf(e.Code), e.At)
				}
			}
		}
	}), nil
}

func kindOf(eventCode string) carrier.ScanState {
	switch {
	case slices.Contains(physicalEvents, eventCode):
		return carrier.Scanned
	case slices.Contains(paperEvents, eventCode):
		return carrier.NotScanned
	}
	return carrier.ScanUnknown
}
