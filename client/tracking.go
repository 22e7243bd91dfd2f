package client

import (
	"context"
	"net/http"
	"time"
)

// DeliveryStatus is where a parcel is on its way. Later releases may add statuses.
type DeliveryStatus string

// The delivery statuses. Delivered and returned are final.
const (
	DeliveryUnknown        DeliveryStatus = "unknown"
	DeliveryPreTransit     DeliveryStatus = "pre_transit"
	DeliveryInTransit      DeliveryStatus = "in_transit"
	DeliveryOutForDelivery DeliveryStatus = "out_for_delivery"
	DeliveryException      DeliveryStatus = "exception"
	DeliveryDelivered      DeliveryStatus = "delivered"
	DeliveryReturned       DeliveryStatus = "returned"
)

// Tracking is what the carrier showed about a label at the latest check.
type Tracking struct {
	LabelID string         `json:"label_id"`
	Status  DeliveryStatus `json:"status"`

	// Stalled is true if a piece is on its way and has not moved for four days.
	Stalled bool `json:"stalled"`

	// CheckedAt is the zero time before the first check, and NextCheckAt if no check is planned.
	CheckedAt   time.Time `json:"checked_at,omitzero"`
	NextCheckAt time.Time `json:"next_check_at,omitzero"`

	// Pieces has one element for an ordinary label.
	Pieces []TrackedPiece `json:"pieces"`
}

func (t Tracking) ours() bool { return t.LabelID != "" }

// TrackedPiece is the history of one parcel.
type TrackedPiece struct {
	TrackingNo string         `json:"tracking_no"`
	Status     DeliveryStatus `json:"status"`

	// ExpectedOn is the carrier's latest estimate of the delivery date, as YYYY-MM-DD, or empty.
	ExpectedOn string `json:"expected_on,omitzero"`

	// Events are ordered oldest first.
	Events []TrackingEvent `json:"events"`
}

// TrackingEvent is one entry of a parcel's history.
type TrackingEvent struct {
	// Kind has the same values for every carrier, such as "in_transit". It is "other" for a code that Waybill does not know.
	Kind string `json:"kind"`

	// LocalTime replaces At if the carrier gave no time zone. Both are empty if it gave no time.
	At        time.Time `json:"at,omitzero"`
	LocalTime string    `json:"local_time,omitzero"`

	// Code and Description are the carrier's own. Description and Location are empty once the order is erased.
	Code        string `json:"code,omitzero"`
	Description string `json:"description,omitzero"`
	Location    string `json:"location,omitzero"`
}

// Tracking returns a label's delivery status and history. It fails with NotFound unless the account tracks deliveries.
func (c *Client) Tracking(ctx context.Context, labelID string) (Tracking, error) {
	return ask[Tracking](ctx, c, request{
		doing: "reading the tracking of label " + labelID, method: http.MethodGet, path: labelPath(labelID, "tracking"),
	})
}
