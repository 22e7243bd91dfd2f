package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/problem"
)

var deliveryStatuses = []string{
	string(carrier.StatusPreTransit), string(carrier.StatusInTransit), string(carrier.StatusOutForDelivery), string(carrier.StatusDelivered),
	string(carrier.StatusException), string(carrier.StatusReturned), string(carrier.StatusUnknown),
}

type trackingBody struct {
	LabelID     uuid.UUID              `json:"label_id"`
	Status      carrier.DeliveryStatus `json:"status"`
	Stalled     bool                   `json:"stalled"`
	CheckedAt   time.Time              `json:"checked_at,omitzero"`
	NextCheckAt time.Time              `json:"next_check_at,omitzero"`
	Pieces      []trackedPieceBody     `json:"pieces"`
}

type trackedPieceBody struct {
	TrackingNo string                 `json:"tracking_no"`
	Status     carrier.DeliveryStatus `json:"status"`
	ExpectedOn string                 `json:"expected_on,omitzero"`
	Events     []trackingEventBody    `json:"events"`
}

type trackingEventBody struct {
	Kind        carrier.EventKind `json:"kind"`
	At          time.Time         `json:"at,omitzero"`
	LocalTime   string            `json:"local_time,omitzero"`
	Code        string            `json:"code,omitzero"`
	Description string            `json:"description,omitzero"`
	Location    string            `json:"location,omitzero"`
}

// tracking is GET /v1/labels/{label_id}/tracking. It calls no carrier.
func (a *api) tracking(w http.ResponseWriter, r *request, id uuid.UUID) error {
	t, err := a.outbox.LabelTracking(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("reading the tracking of label %s: %w", id, err)
	}
	// Without this refusal, a client would wait for ever for the status to change.
	if !t.DeliveryStatus.Final() && !a.carriers.Settings(t.Carrier).Tracking.Delivery {
		return problem.Refuse(problem.NotFound, fmt.Sprintf(
			"The account %q does not track deliveries. If its carrier offers tracking, an operator can turn that on with \"delivery: true\" in its tracking section.", t.Carrier))
	}
	body := trackingBody{
		LabelID: id, Status: cmp.Or(t.DeliveryStatus, carrier.StatusUnknown), Stalled: t.Stalled, CheckedAt: t.Scan.CheckedAt, NextCheckAt: t.NextCheckAt,
	}
	for i, number := range t.TrackingNumbers() {
		h := t.Histories[i]
		piece := trackedPieceBody{TrackingNo: number, Status: h.Status(), ExpectedOn: h.ExpectedOn}
		for _, e := range h.Events {
			event := trackingEventBody{Kind: e.Kind, At: e.At.UTC(), Code: e.Code, Description: e.Description, Location: e.Location}
			if e.Local && !e.At.IsZero() {
				event.At, event.LocalTime = time.Time{}, e.At.UTC().Format("2006-01-02T15:04:05")
			}
			piece.Events = append(piece.Events, event)
		}
		body.Pieces = append(body.Pieces, piece)
	}
	return writeJSON(w, http.StatusOK, body)
}
