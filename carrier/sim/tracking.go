package sim

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const maxTracked = 50

var scanStates = map[string]carrier.ScanState{"scanned": carrier.Scanned, "created": carrier.NotScanned}

// TrackingRules implements [carrier.Tracker].
func (a *Adapter) TrackingRules() carrier.TrackingRules {
	return carrier.TrackingRules{BatchSize: maxTracked}
}

// RefundTerms implements [carrier.Tracker]. The protocol charges at purchase.
func (a *Adapter) RefundTerms(string) carrier.RefundTerms {
	return carrier.RefundTerms{Prepaid: true, Window: 30 * carrierhttp.Day}
}

// Track implements [carrier.Tracker].
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, maxTracked); err != nil {
		return nil, err
	}
	var body struct {
		Parcels []struct {
			TrackingNo string `json:"tracking_no"`
			Status     string `json:"status"`
			ScannedAt  string `json:"scanned_at"`
		} `json:"parcels"`
	}
	answer, err := a.client.Call(ctx, http.MethodPost, parcelList{TrackingNos: carrierhttp.TrackingNumbers(parcels)}, "tracking")
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		return nil, answer.TrackingError(carrierhttp.SharedQuota)
	case !answer.Decode(&body) || body.Parcels == nil:
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return carrierhttp.Scans(parcels, func(history *carrierhttp.History, parcel carrier.ParcelRef) {
		for _, result := range body.Parcels {
			if result.TrackingNo == parcel.TrackingNo {
				history.Add(scanStates[result.Status], result.ScannedAt)
			}
		}
	}), nil
}
