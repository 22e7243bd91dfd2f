package events

import "waybill/carrier"

// Type names an event that callers' endpoints can receive.
type Type string

// These events report how an intent has ended, and the result of a void.
const (
	IntentPurchased Type = "intent.purchased"
	IntentRejected  Type = "intent.rejected"
	IntentFailed    Type = "intent.failed"
	IntentInDoubt   Type = "intent.in_doubt" // sent only if the intent needs manual review
	LabelVoided     Type = "label.voided"
	VoidRefused     Type = "label.void_refused"
	VoidInDoubt     Type = "label.void_in_doubt"
)

// These events report a parcel's first scan, and each change of its delivery status. Only endpoints that name them get
// them, because a receiver that subscribes to all events may not expect so many.
const (
	LabelScanned           Type = "label.scanned"
	TrackingInTransit           = TrackingPrefix + Type(carrier.StatusInTransit)
	TrackingOutForDelivery      = TrackingPrefix + Type(carrier.StatusOutForDelivery)
	TrackingDelivered           = TrackingPrefix + Type(carrier.StatusDelivered)
	TrackingException           = TrackingPrefix + Type(carrier.StatusException)
	TrackingReturned            = TrackingPrefix + Type(carrier.StatusReturned)
)

// TrackingPrefix is followed by the delivery status that a label has reached.
const TrackingPrefix = "tracking."

// Types lists all event types.
var Types = []Type{
	IntentPurchased, IntentRejected, IntentFailed, IntentInDoubt, LabelVoided, VoidRefused, VoidInDoubt, LabelScanned,
	TrackingInTransit, TrackingOutForDelivery, TrackingDelivered, TrackingException, TrackingReturned,
}
