package carrier

import (
	"context"
	"slices"
	"time"
)

// HistoryTracker is a [Tracker] that returns a parcel's events, so that the parcel can be followed to its delivery.
type HistoryTracker interface {
	Tracker

	// Histories is [Tracker.Track] with the events of each parcel. It never creates anything that the carrier charges for.
	Histories(ctx context.Context, parcels []ParcelRef) ([]History, error)
}

// History is what tracking shows about one parcel. It has no events if the carrier does not know the parcel.
type History struct {
	// Events are ordered oldest first.
	Events []Event `json:"events"`

	// Incomplete is true if the response also had a warning or an error for the parcel, so that events may be missing.
	Incomplete bool `json:"incomplete,omitzero"`

	// ExpectedOn is the carrier's estimate of the delivery date, as YYYY-MM-DD, or empty.
	ExpectedOn string `json:"expected_on,omitzero"`
}

// Event is one entry of a parcel's history. It must not contain a signature, a person's name or a street address.
type Event struct {
	Kind EventKind `json:"kind"`

	// At is the zero time if the carrier gave none. If Local is true, the carrier gave no time zone, and At is the
	// local time read as UTC.
	At    time.Time `json:"at,omitzero"`
	Local bool      `json:"local,omitzero"`

	// Code and Description are the carrier's own.
	Code        string `json:"code,omitzero"`
	Description string `json:"description,omitzero"`

	// Location is the city, state and country, as far as the carrier gave them.
	Location string `json:"location,omitzero"`
}

// EventKind is what an event means, in the same terms for every carrier.
type EventKind string

// The kinds of events that do not show the parcel in the carrier's hands.
const (
	// EventLabelCreated means that the carrier has received the label's data.
	EventLabelCreated EventKind = "label_created"

	// EventLabelVoided means that the carrier has cancelled the label.
	EventLabelVoided EventKind = "label_voided"

	// EventAcceptancePending means that a manifest with the label was scanned. The parcel may have been left behind, or may
	// travel without any further event.
	EventAcceptancePending EventKind = "acceptance_pending"

	// EventException is a delay or another problem. Carriers also report those before the pickup.
	EventException EventKind = "exception"

	// EventOther says nothing about the parcel's progress, or has a code that the adapter does not know.
	EventOther EventKind = "other"
)

// The kinds of physical events, which show that the carrier has had the parcel.
const (
	// EventInTransit includes acceptance, sorting, transport, customs, and waiting at a pickup point.
	EventInTransit      EventKind = "in_transit"
	EventOutForDelivery EventKind = "out_for_delivery"
	EventDeliveryFailed EventKind = "delivery_failed"
	EventDelivered      EventKind = "delivered"

	// EventReturned means that the parcel is on its way back to the sender, or has arrived there.
	EventReturned EventKind = "returned"
)

// Physical reports whether the event shows that the carrier has had the parcel.
func (k EventKind) Physical() bool {
	return slices.Contains([]EventKind{EventInTransit, EventOutForDelivery, EventDeliveryFailed, EventDelivered, EventReturned}, k)
}

// DeliveryStatus is where a parcel is on its way.
type DeliveryStatus string

// The delivery statuses.
const (
	StatusUnknown        DeliveryStatus = "unknown"
	StatusPreTransit     DeliveryStatus = "pre_transit"
	StatusInTransit      DeliveryStatus = "in_transit"
	StatusOutForDelivery DeliveryStatus = "out_for_delivery"
	StatusException      DeliveryStatus = "exception"
	StatusDelivered      DeliveryStatus = "delivered"
	StatusReturned       DeliveryStatus = "returned"
)

// Final reports whether the parcel's journey to the recipient has ended.
func (s DeliveryStatus) Final() bool { return s == StatusDelivered || s == StatusReturned }

// progress gives each kind its status and stage. An event never takes a parcel back to an earlier stage, because carriers
// report late and out of order: UPS can report an exception after the delivery, and a return ends with a delivery to the sender.
var progress = map[EventKind]struct {
	status DeliveryStatus
	stage  int
}{
	EventLabelCreated:      {StatusPreTransit, 1},
	EventLabelVoided:       {StatusPreTransit, 1},
	EventAcceptancePending: {StatusPreTransit, 1},
	EventInTransit:         {StatusInTransit, 2},
	EventOutForDelivery:    {StatusOutForDelivery, 2},
	EventException:         {StatusException, 2},
	EventDeliveryFailed:    {StatusException, 2},
	EventDelivered:         {StatusDelivered, 3},
	EventReturned:          {StatusReturned, 4},
}

// Status returns the status of the latest event in the furthest stage that the parcel has reached.
func (h History) Status() DeliveryStatus {
	status, stage := StatusUnknown, 0
	for _, e := range h.Events {
		if p, known := progress[e.Kind]; known && p.stage >= stage {
			status, stage = p.status, p.stage
		}
	}
	return status
}

// Scan reports whether the carrier has received the parcel. One physical event is enough for [Scanned]. [NotScanned] needs
// a complete history in which every event concerns only the label's data.
func (h History) Scan() Scan {
	scan := Scan{State: NotScanned}
	if len(h.Events) == 0 || h.Incomplete {
		scan.State = ScanUnknown
	}
	for _, e := range h.Events {
		switch {
		case e.Kind.Physical():
			scan.State = Scanned
			if !e.At.IsZero() && !e.Local && (scan.At.IsZero() || e.At.Before(scan.At)) {
				scan.At = e.At.UTC()
			}
		case scan.State == NotScanned && progress[e.Kind].status != StatusPreTransit:
			scan.State = ScanUnknown
		}
	}
	return scan
}

// MaxEvents limits the size of a history. USPS returns at most 99 events.
const MaxEvents = 200

// Limited drops events from the middle of a history that has more than [MaxEvents], and then marks the history as incomplete.
// The first events are kept because they show when the carrier received the parcel. The result reuses the memory of h.
func (h History) Limited() History {
	if excess := len(h.Events) - MaxEvents; excess > 0 {
		h.Events, h.Incomplete = slices.Delete(h.Events, MaxEvents/2, MaxEvents/2+excess), true
	}
	return h
}

// Sort orders the events in place, oldest first. Events with the same time keep their order.
func (h History) Sort() {
	slices.SortStableFunc(h.Events, func(a, b Event) int { return a.At.Compare(b.At) })
}

// eventClockSlack is how long before the purchase an event may be dated and still belong to the label. FedEx dates some
// pickups at midnight without a zone. A tracking number is reused only after months.
const eventClockSlack = 48 * time.Hour

// Since drops the events from before a purchase, which belong to an earlier parcel with the same tracking number. It keeps
// events without a time, and all events if soldAt is the zero time.
func (h History) Since(soldAt time.Time) History {
	h.Events = slices.DeleteFunc(slices.Clone(h.Events), func(e Event) bool {
		return !e.At.IsZero() && e.At.Before(soldAt.Add(-eventClockSlack))
	})
	if h.ExpectedOn < soldAt.Add(-eventClockSlack).UTC().Format(time.DateOnly) {
		h.ExpectedOn = ""
	}
	return h
}
