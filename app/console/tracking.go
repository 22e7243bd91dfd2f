package console

import (
	"cmp"
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/outbox/query"
)

// trackingView is a label's history for the order page.
type trackingView struct {
	query.Tracking
	Parcels []trackedParcel
}

// trackedParcel is the history of one piece, newest event first.
type trackedParcel struct {
	TrackingNo, ExpectedOn string
	Status                 carrier.DeliveryStatus
	Events                 []carrier.Event
}

// loadTracking returns nil if the carrier has shown no event. Only support and operators see descriptions and places, which tell where
// the recipient lives.
func (c *Console) loadTracking(r *request, l query.Label) (*trackingView, error) {
	if l.Scan.State == "" {
		return nil, nil
	}
	t, err := c.Outbox.LabelTracking(r.Context(), l.CallerID, l.ID)
	if err != nil || !slices.ContainsFunc(t.Histories, func(h carrier.History) bool { return len(h.Events) > 0 }) {
		return nil, err
	}
	view := &trackingView{Tracking: t}
	for i, number := range t.TrackingNumbers() {
		h := t.Histories[i]
		p := trackedParcel{TrackingNo: number, Status: h.Status()}
		if !p.Status.Final() {
			p.ExpectedOn = h.ExpectedOn
		}
		for _, e := range slices.Backward(h.Events) {
			if !r.role.has(support) {
				e.Description, e.Location = "", ""
			}
			p.Events = append(p.Events, e)
		}
		view.Parcels = append(view.Parcels, p)
	}
	return view, nil
}

// deliveryWords names the delivery statuses and event kinds whose codes are not plain words.
var deliveryWords = map[string]string{
	"pre_transit": "Not yet with the carrier", "stalled": "Not moving", "unknown": "No tracking information", "returned": "Returned to sender",
	"acceptance_pending": "Manifest scanned", "other": "Other event",
}

func delivery(code any) string {
	return cmp.Or(deliveryWords[fmt.Sprint(code)], words(code))
}
