package easypost

import (
	"context"
	"net/http"
	"regexp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// maxTracked is EasyPost's default page size. The limit of a batch is not known.
const maxTracked = 20

const inTransit = "in_transit"

// trackerKinds classifies the statuses of trackers and their events. The others are unknown, failure and error.
var trackerKinds = map[string]carrier.ScanState{
	"pre_transit": carrier.NotScanned, "cancelled": carrier.NotScanned,
	inTransit: carrier.Scanned, "out_for_delivery": carrier.Scanned, "delivered": carrier.Scanned,
	"available_for_pickup": carrier.Scanned, "return_to_sender": carrier.Scanned,
}

// walletCarrier matches the carriers whose postage is taken from the EasyPost wallet, such as UPSDAP and FedExDefault.
var walletCarrier = regexp.MustCompile(`^USPS|(DAP|Default)$`)

type tracker struct {
	TrackingCode string `json:"tracking_code"`
	ShipmentID   string `json:"shipment_id"`
	Status       string `json:"status"`
	Events       []struct {
		Status  string `json:"status"`
		At      string `json:"datetime"`
		Code    string `json:"carrier_code"`
		Message string `json:"message"`
	} `json:"tracking_details"`
}

// TrackingRules implements [carrier.Tracker].
func (a *Adapter) TrackingRules() carrier.TrackingRules {
	return carrier.TrackingRules{BatchSize: maxTracked}
}

// RefundTerms implements [carrier.Tracker].
func (a *Adapter) RefundTerms(string) carrier.RefundTerms {
	terms := carrier.RefundTerms{Prepaid: walletCarrier.MatchString(a.cfg.Carrier), Window: 30 * carrierhttp.Day}
	if strings.HasPrefix(a.cfg.Carrier, "UPS") || strings.HasPrefix(a.cfg.Carrier, "FedEx") {
		terms.Window = 90 * carrierhttp.Day
	}
	return terms
}

// Track implements [carrier.Tracker]. It retrieves the free trackers that came with the labels, and never creates one.
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, maxTracked); err != nil {
		return nil, err
	}
	var body struct {
		Trackers []tracker `json:"trackers"`
	}
	answer, err := a.client.Call(ctx, http.MethodPost, object{"tracking_codes": carrierhttp.TrackingNumbers(parcels)}, "trackers", "batch")
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		return nil, answer.TrackingError(carrierhttp.SharedQuota)
	case !answer.Decode(&body) || body.Trackers == nil:
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return carrierhttp.Scans(parcels, func(history *carrierhttp.History, parcel carrier.ParcelRef) {
		for _, t := range body.Trackers {
			if t.follows(parcel) {
				t.addTo(history)
			}
		}
	}), nil
}

// follows is false for the tracker of an older shipment whose number the carrier has used again.
func (t tracker) follows(p carrier.ParcelRef) bool {
	id := shipmentID(p)
	return t.TrackingCode == p.TrackingNo && (t.ShipmentID == "" || t.ShipmentID == id || !shipmentPattern.MatchString(id))
}

func (t tracker) addTo(history *carrierhttp.History) {
	for _, e := range t.Events {
		history.AddRelayed(trackerKinds[e.Status], e.At, e.Code, e.Message)
	}
	if t.Status != inTransit || !history.FormScanned() {
		history.Add(trackerKinds[t.Status], "")
	}
}
