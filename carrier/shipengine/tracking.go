package shipengine

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// statusKinds classifies status codes. AC (accepted) may mean the parcel or only its data, so it needs a detail code.
// The others are UN (unknown) and EX (exception).
var statusKinds = map[string]carrier.ScanState{
	"NY": carrier.NotScanned, "IT": carrier.Scanned, "DE": carrier.Scanned, "AT": carrier.Scanned, "SP": carrier.Scanned,
}

var detailKinds = map[string]carrier.ScanState{
	"SHIPMENT_CREATED": carrier.NotScanned, "AWAITING_PICKUP_DROP_OFF": carrier.NotScanned, "ELEC_ADVICE_RECD_BY_CARRIER": carrier.NotScanned,
	"DROPPED_OFF": carrier.Scanned, "PICKED_UP": carrier.Scanned, "RECEIVED_BY_CARRIER": carrier.Scanned,
}

// labelEvents are the codes of USPS, UPS and FedEx for a new label. Events often have no other status.
var labelEvents = []string{"GX", "MA", "MP", "OC"}

type trackingStatus struct {
	Code   string `json:"status_code"`
	Detail string `json:"status_detail_code"`
}

func (s trackingStatus) kind() carrier.ScanState {
	return cmp.Or(statusKinds[s.Code], detailKinds[s.Detail])
}

type trackingLog struct {
	trackingStatus

	TrackingNumber string `json:"tracking_number"`
	Events         []struct {
		trackingStatus

		At          string `json:"occurred_at"`
		EventCode   string `json:"event_code"`
		Description string `json:"description"`
	} `json:"events"`
}

// TrackingRules implements [carrier.Tracker].
func (a *Adapter) TrackingRules() carrier.TrackingRules { return carrier.TrackingRules{BatchSize: 1} }

// RefundTerms implements [carrier.Tracker]. UPS counts as prepaid, as it is with ShipEngine's own account.
func (a *Adapter) RefundTerms(service string) carrier.RefundTerms {
	if strings.HasPrefix(service, "usps_") {
		return carrier.RefundTerms{Prepaid: true, Window: 28 * carrierhttp.Day}
	}
	return carrier.RefundTerms{Prepaid: strings.HasPrefix(service, "ups_"), Window: 30 * carrierhttp.Day}
}

// Track implements [carrier.Tracker]. A label's log covers only its own tracking number, so the other pieces are
// tracked by theirs. If the account's plan does not allow that, they are unknown.
func (a *Adapter) Track(ctx context.Context, parcels []carrier.ParcelRef) ([]carrier.Scan, error) {
	if err := carrierhttp.CheckBatch(parcels, 1); err != nil {
		return nil, err
	}
	p := parcels[0]
	byNumber := p.PieceID != "" || !idPattern.MatchString(p.LabelID)
	query, route := url.Values(nil), []string{"labels", p.LabelID, "track"}
	if byNumber {
		query, route = url.Values{"carrier_id": {a.cfg.CarrierID}, "tracking_number": {p.TrackingNo}}, []string{"tracking"}
	}
	var log trackingLog
	answer, err := a.client.Get(ctx, query, route...)
	errs := readErrors(answer)
	missing := answer.Status == http.StatusNotFound && len(errs) > 0 || answer.Status == http.StatusBadRequest && errs.ofTheOrder()
	denied := len(errs) > 0 && slices.Contains([]int{http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusForbidden}, answer.Status)
	switch {
	case err != nil:
		return nil, err
	case missing && classify(answer.Status, errs).fault == "", denied && byNumber:
		return []carrier.Scan{{State: carrier.ScanUnknown}}, nil
	case answer.Status != http.StatusOK:
		return nil, answer.TrackingError(carrierhttp.SharedQuota)
	case !answer.Decode(&log) || log.Code == "":
		return nil, carrierhttp.ErrUnreadableTracking
	}
	return []carrier.Scan{log.scan(p.TrackingNo)}, nil
}

func (l trackingLog) scan(trackingNo string) carrier.Scan {
	var history carrierhttp.History
	if l.TrackingNumber != trackingNo {
		return history.Scan()
	}
	for _, e := range l.Events {
		kind := e.kind()
		if kind == "" && slices.Contains(labelEvents, e.EventCode) {
			kind = carrier.NotScanned
		}
		history.AddRelayed(kind, e.At, e.EventCode, e.Description)
	}
	if !history.FormScanned() || l.Code != "AC" && l.Code != "IT" {
		history.Add(l.kind(), "")
	}
	return history.Scan()
}
