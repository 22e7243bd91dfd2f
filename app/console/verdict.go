package console

import (
	"waybill/carrier"
	"waybill/order/records"
	"waybill/outbox/shippable"
)

// verdict is the first thing on an order's page: whether its parcel may ship, and why not. Every role sees it, so it holds no
// personal data and none of the carrier's text.
type verdict struct {
	Tone, Title string
	Reasons     []string
}

var obstacleReasons = map[shippable.Obstacle]string{
	shippable.Discarded:     "The label was discarded.",
	shippable.Voided:        "The label is voided.",
	shippable.Voiding:       "The label's void has been requested.",
	shippable.Replaced:      "A later version has replaced the label.",
	shippable.Cancelled:     "The order is cancelled.",
	shippable.BeingReplaced: "A later version of the label is being bought.",
	shippable.Held:          "The label is on hold.",
	shippable.Test:          "It is a test label, which no carrier accepts. A real parcel needs the next version.",
}

var warningReasons = map[string]string{
	carrier.WarningDutiesNotPrepaid:  "The carrier did not charge for the duties, so the recipient will be asked to pay them.",
	carrier.WarningFormsNotRecovered: "A form that must go with the parcel was lost with the carrier's response. Get it from the carrier.",
	carrier.WarningUnknownDocument:   "The carrier sent an unknown document. Check whether it must go with the parcel.",
}

// cautions explains the codes of [records.Parcel.Cautions].
var cautions = map[string]string{
	"earlier_held":    "An earlier version was put on hold, but this label is not on hold. Check that the parcel may leave.",
	"earlier_printed": "An earlier version was printed. Find the box, and remove the earlier label.",
	"earlier_left":    "The parcel has already left with an earlier label. Unless the goods should be sent again, void this label.",
	"later_cancelled": "A later version was cancelled. Check that this label is correct, and that its parcel should still ship.",
	"later_voided":    "A later label was voided, so this one is current again. Check that it is correct, and that its parcel should still ship.",
	"void_refused":    "The carrier refused to void this label. Check the carrier's reason, and that the parcel should still ship.",
	"hold_released":   "An operator put this label on hold, and the application released it. Check that the parcel may leave.",
	"being_replaced":  "A later version is being bought. You can print this label, but its parcel should wait for the new one.",
	"cancelled":       "This parcel is cancelled and must not leave, although its label is not voided.",

	"replacement_failed": "An attempt to replace this label failed, so its address or service may be out of date. Check that the label is still correct.",
}

// journeys are the verdicts on a parcel that was free to leave, by its status.
var journeys = map[string]verdict{
	"delivered": {Tone: "good", Title: "This parcel was delivered."},
	"returned":  {Tone: "warn", Title: "The carrier is returning this parcel to its sender."},
	"exception": {Tone: "warn", Title: "The carrier reports a problem with this parcel's delivery."},
	"stalled":   {Tone: "warn", Title: "This parcel has left, but has stopped moving."},
}

// verdictOf judges a version of a parcel. The label is nil if the order has none.
func verdictOf(p records.Parcel, label *labelView) verdict {
	switch {
	case p.Status == "waiting", p.Status == "in_doubt":
		return verdict{Tone: "info", Title: "This parcel has no label yet."}
	case label == nil && p.Status == string(shippable.Cancelled):
		return verdict{Tone: "bad", Title: "This order is cancelled, and has no label to ship."}
	case label == nil:
		return verdict{Tone: "bad", Title: "This order has no label to ship."}
	}
	obstacles := label.Standing.AllObstacles()
	var reasons []string
	for _, o := range obstacles {
		reasons = append(reasons, obstacleReasons[o])
	}
	switch {
	case p.Scanned:
		return departure(p, reasons)
	case len(obstacles) == 0:
		return clearance(p, label)
	case obstacles.Has(shippable.Replaced), obstacles[0] == shippable.Test, obstacles.ToPrinting() != "" && !obstacles.Has(shippable.Cancelled):
		return verdict{"bad", "Do not ship with this label.", reasons} // The parcel may have another.
	}
	return verdict{"bad", "Do not ship this parcel.", reasons}
}

// departure is the verdict on a parcel that the carrier has scanned.
func departure(p records.Parcel, obstacles []string) verdict {
	if p.Status == string(shippable.Voided) {
		obstacles = append(obstacles, "The carrier may bill, return or dispose of the parcel.")
	}
	if p.Left && len(obstacles) == 0 {
		obstacles = append(obstacles, "When the carrier scanned it, it was on hold or waited for a confirmation or a replacement.")
	}
	if p.Left && !p.Acknowledged {
		obstacles = append(obstacles, "Ask the carrier to intercept it if it must not arrive.")
	}
	switch {
	case p.Left:
		return verdict{"bad", "This parcel has left, although it was stopped.", obstacles}
	case len(obstacles) > 0:
		return verdict{"warn", "This parcel had already left.", obstacles}
	}
	if journey, ok := journeys[p.Status]; ok {
		return journey
	}
	return verdict{Tone: "info", Title: "This parcel has left."}
}

// clearance is the verdict on a label that has no obstacle.
func clearance(p records.Parcel, label *labelView) verdict {
	var reasons []string
	for _, code := range p.Cautions {
		reasons = append(reasons, cautions[code])
	}
	if reason, ok := warningReasons[label.Warning]; ok {
		reasons = append(reasons, reason)
	}
	switch {
	case len(p.Confirmations) > 0:
		return verdict{"warn", "Keep this parcel back until a supervisor confirms its label.", reasons}
	case len(reasons) > 0:
		return verdict{"warn", "Check this parcel before it ships.", reasons}
	case label.Test:
		return verdict{Tone: "info", Title: "This is a test label, which cannot ship a real parcel."}
	case p.Return: // The outbound parcel has the same number, and may be stopped.
		return verdict{Tone: "info", Title: "This is a return label, which the customer may use."}
	}
	return verdict{Tone: "good", Title: "This parcel may ship."}
}
