package ledger

import "slices"

// EventKind is what happened to a parcel. Each dialect reports it with its carrier's codes.
type EventKind string

// The kinds of events.
const (
	EventLabelCreated      EventKind = "label_created"
	EventLabelVoided       EventKind = "label_voided"
	EventAcceptancePending EventKind = "acceptance_pending"
	EventException         EventKind = "exception"
	EventInTransit         EventKind = "in_transit"
	EventOutForDelivery    EventKind = "out_for_delivery"
	EventDeliveryFailed    EventKind = "delivery_failed"
	EventDelivered         EventKind = "delivered"
	EventReturned          EventKind = "returned"
)

// Physical reports whether the event shows that the carrier has had the parcel.
func (k EventKind) Physical() bool {
	return slices.Contains([]EventKind{EventInTransit, EventOutForDelivery, EventDeliveryFailed, EventDelivered, EventReturned}, k)
}
