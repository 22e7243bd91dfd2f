package manifest

import (
	"cmp"
	"time"

	"waybill/carrier"
)

// The carriers' deadlines come from their documentation, and may be wrong. A deadline therefore decides what is
// offered and explains a result, but never prevents a request or a lookup.

// deadlineOf returns the deadline of labels that share a group, or the zero time if their carrier states none. It is
// the deadline of the newest label, because the carrier may take at least that one until then.
func deadlineOf(labels []*label) time.Time {
	var newest *label
	for _, l := range labels {
		if l.group != nil && (newest == nil || l.boughtAt.After(newest.boughtAt)) {
			newest = l
		}
	}
	if newest == nil {
		return time.Time{}
	}
	deadline := newest.group.rules.Deadline.For(newest.shipDate, newest.group.shipment.TimeZone)
	if passed(deadline, newest.boughtAt) { // The label has missed the carrier's nightly run, and waits for the next.
		return deadline.AddDate(0, 0, 1)
	}
	return deadline
}

// passed reports whether a deadline exists, and has been reached at the given time.
func passed(deadline, at time.Time) bool { return !deadline.IsZero() && !at.Before(deadline) }

// lastZone is the time zone in which a date ends last. It stands in for the warehouse's, which a batch does not store.
const lastZone = "Etc/GMT+12"

// scanEachParcel says what happens to parcels that get no form.
const scanEachParcel = "The labels are still valid. Have the driver scan each parcel."

// detailOf explains a batch's reason, and adds whether the batch was late at the given time, which is when it ended
// or, while it is pending, now. Without a stated deadline, a batch is late once its ship date has passed.
func detailOf(b Batch, stated carrier.ManifestDeadline, at time.Time) string {
	detail := details[b.Reason]
	if !passed(cmp.Or(stated, carrier.ManifestDeadline{Time: 24 * time.Hour}).For(b.ShipDate, lastZone), at) {
		return detail
	}
	late := "The carrier's deadline for the ship date " + b.ShipDate + " has passed."
	if stated.Time == 0 {
		late = "The ship date, " + b.ShipDate + ", has passed, and carriers usually make no form for a past date."
	}
	switch {
	case b.State == Pending, b.State == InDoubt:
		return detail + " " + late + " The labels are valid without a form, so the driver can scan each parcel instead."
	case b.Reason == reasonRejected, b.Reason == reasonGivenUp:
		return late + " This request was not accepted. " + scanEachParcel
	default:
		return detail
	}
}
