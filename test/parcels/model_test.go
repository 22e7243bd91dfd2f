package parcels

import (
	"maps"
	"slices"
	"time"
	"uuid"
)

// parcel is the model of one box or shipment. Its versions are oldest first.
type parcel struct {
	shop, order string
	no          int32
	versions    []*version
	steps       []string

	// everStopped is true once anyone has held, voided or cancelled a version.
	everStopped bool

	// orderStopped is true while the shop's order is stopped. The parcel had beforeStop versions when that stop began.
	orderStopped bool
	beforeStop   int
}

// version is one order of a parcel, and its label.
type version struct {
	*parcel
	number, pieces         int
	isReturn, voidPrevious bool
	intentID, labelID      uuid.UUID

	state               string // waiting, lost, ended, bought or discarded
	void                string // empty, voiding, voided or refused
	heldBy, cancelledBy string

	// refused is true if the carrier has refused the order. implied is true while only a cancellation or void_previous asks for the void.
	refused, implied bool

	// spared is true while the void is refused because the parcel had left before its cancellation.
	spared bool

	// stopsParcel is true if a supervisor has cancelled the order after its purchase.
	stopsParcel bool

	// endedStops has this label's stops that have ended without a supervisor, by the reason that reads give.
	endedStops map[string]bool

	// events has the results of voids that the caller has received.
	events []string

	// printed is true from the console's first print of any piece.
	scanned, printed, pulled, inWave, manifested bool
	boxes                                        []box

	// past has the moments since the purchase at which the carrier may have scanned the parcel.
	past []moment

	// replaced is true once a later label has taken its place. voidedWithReplacement is true if that label asked for the latest void.
	replaced, voidedWithReplacement bool

	// leftAfter has the stops that the parcel's first scan has disregarded: any at its time, or a cancellation or void before its news.
	leftAfter    map[string]bool
	acknowledged bool

	// confirmed is true once a supervisor has answered for the label. seen has the later labels of that time, and seenRefusals
	// the refused versions.
	confirmed          bool
	seen, seenRefusals []*version
}

// box is one piece of a label.
type box struct {
	// printouts counts the good copies of its label that the console has produced.
	printouts int

	// recorded is true while Waybill should believe that the console has printed it.
	recorded, fetched bool
}

type moment struct {
	at       time.Time
	mustStay bool
}

func where[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

func last(versions []*version) *version {
	if len(versions) == 0 {
		return nil
	}
	return versions[len(versions)-1]
}

func always(*version) bool     { return true }
func bought(v *version) bool   { return v.state == "bought" }
func live(v *version) bool     { return bought(v) && (v.void == "" || v.void == "refused") }
func open(v *version) bool     { return v.state == "waiting" || v.state == "lost" }
func rejected(v *version) bool { return v.refused }
func expected(v *version) bool { return open(v) && v.cancelledBy == "" }

func (v *version) earlier(keep func(*version) bool) []*version {
	return where(v.versions[:v.number-1], func(o *version) bool { return o.isReturn == v.isReturn && keep(o) })
}

func (v *version) later(keep func(*version) bool) []*version {
	return where(v.versions[v.number:], func(o *version) bool { return o.isReturn == v.isReturn && keep(o) })
}

func (v *version) sell() {
	if v.cancelledBy != "" {
		v.state, v.void = "discarded", "voiding"
		return
	}
	previous, current := last(v.earlier(bought)), last(v.earlier(live))
	v.state, v.boxes = "bought", make([]box, v.pieces)
	if previous != nil && previous.heldBy == "operator" || current != nil && current.heldBy == "operator" {
		v.heldBy, v.confirmed = "operator", true
	}
	for _, o := range []*version{previous, current} {
		if o != nil && (live(o) || !o.replaced) {
			o.replaced, o.voidedWithReplacement = true, false
		}
	}
	// With another label in between, the caller may not mean a parcel that has left.
	if v.voidPrevious && current != nil && (current.void == "" || current.spared) && (!current.scanned || current == last(where(v.versions[:v.number-1], bought))) {
		current.void, current.spared, v.everStopped = "voiding", false, true
		current.voidedWithReplacement, current.implied, current.leftAfter["void"] = true, true, false
	}
}

func (v *version) cancel(by string) {
	if v.everStopped = true; v.cancelledBy == "" {
		v.cancelledBy, v.stopsParcel = by, by == "operator" && bought(v) && (!live(v) || !v.scanned)
	}
	switch {
	case v.state == "waiting":
		v.state = "ended"
	case !live(v):
	case v.scanned && v.void == "":
		v.endVoid("refused")
		v.spared = true
	case !v.scanned && (v.void == "" || by == "operator"):
		v.askVoid(by)
		v.implied = true
	}
}

func (v *version) endVoid(result string) {
	v.void, v.implied, v.endedStops["void_refused"] = result, false, result == "refused"
	v.events = append(v.events, map[string]string{"voided": "label.voided", "refused": "label.void_refused"}[result])
}

func (v *version) askVoid(by string) {
	if v.implied { // The request takes the void over.
		v.voidedWithReplacement, v.leftAfter["void"] = false, false
	}
	v.implied, v.everStopped = false, true
	if again := v.void == "refused" && (by == "operator" || v.spared); v.void != "" && !again {
		return
	}
	if next := last(v.earlier(live)); v.prints() && v.heldBy == "operator" && next != nil {
		next.heldBy, next.confirmed = "operator", true
	}
	v.void, v.spared, v.voidedWithReplacement, v.leftAfter["void"] = "voiding", false, false, false
}

// scan is the first that Waybill learns of the parcel's departure, which may have been at any earlier moment. Someone who has
// cancelled or voided it since must still hear that they came too late.
func (v *version) scan(at moment) {
	v.scanned = true
	v.leftAfter["any"] = at.mustStay
	v.leftAfter["cancellation"] = v.cancelledBy != ""
	v.leftAfter["void"] = v.void != "" && !v.voidedWithReplacement
}

func (v *version) release(by string) {
	v.endedStops["hold_released"] = by == "caller" && (v.heldBy == "operator" || v.endedStops["hold_released"])
	v.heldBy = ""
}

func (v *version) hold(by string) {
	if v.everStopped = true; v.heldBy == "operator" {
		return
	}
	v.heldBy = by
	if current := last(v.later(live)); by == "operator" && current != nil {
		current.heldBy, current.confirmed = by, true
	}
}

func names(all map[string]bool) (set []string) {
	for name, is := range all {
		if is {
			set = append(set, name)
		}
	}
	slices.Sort(set)
	return set
}

// cancelled includes the labels that a supervisor's cancellation would otherwise make current again.
func (v *version) cancelled() bool {
	return v.cancelledBy != "" || len(v.later(func(o *version) bool { return o.stopsParcel })) > 0
}

func (v *version) doNotShip() []string {
	return names(map[string]bool{
		"discarded": v.state == "discarded", "voided": v.void == "voided", "voiding": v.void == "voiding", "held": v.heldBy != "",
		"replaced": len(v.later(live)) > 0, "being_replaced": len(v.later(expected)) > 0, "cancelled": v.cancelled(),
	})
}

func (v *version) needsConfirmation() []string {
	if !v.ships() {
		return nil
	}
	var heldBefore bool
	for _, o := range v.earlier(bought) {
		heldBefore = heldBefore && !o.confirmed || o.heldBy != "" || o.endedStops["hold_released"]
	}
	reasons := map[string]bool{
		"earlier_held": heldBefore && !v.confirmed, "later_voided": len(v.later(bought)) > len(v.seen),
		"replacement_failed": len(v.later(rejected)) > len(v.seenRefusals),
	}
	maps.Copy(reasons, v.endedStops)
	return names(reasons)
}

func (v *version) prints() bool { return live(v) && len(v.later(live)) == 0 }

func (v *version) ships() bool {
	return v.prints() && v.heldBy == "" && !v.cancelled() && len(v.later(expected)) == 0
}

func (v *version) unconfirmed() bool { return v.needsConfirmation() != nil && !v.scanned }

func (v *version) mustStay() bool { return !v.ships() || v.needsConfirmation() != nil }

func (v *version) mayLeave() bool { return bought(v) && !v.mustStay() && !v.scanned }

func (v *version) anyBox(is func(box) bool) bool { return slices.ContainsFunc(v.boxes, is) }

func (v *version) fetched() bool { return !v.anyBox(func(b box) bool { return !b.fetched }) }

func (v *version) joinsWave() bool {
	return v.mayLeave() && !v.inWave && v.anyBox(func(b box) bool { return !b.recorded })
}

func (v *version) stopped() bool { return !v.prints() || v.cancelled() }

func (v *version) toPull() bool {
	return (v.printed && !v.pulled || v.anyBox(func(b box) bool { return b.fetched })) && !v.scanned && v.stopped()
}

func (v *version) left() bool {
	return v.scanned && !v.acknowledged && (v.leftAfter["any"] || v.leftAfter["cancellation"] || v.leftAfter["void"] && !live(v))
}

// status is what the console shows.
func (v *version) status() string {
	switch {
	case open(v):
		return "waiting"
	case !bought(v):
		return v.statusWithoutLabel()
	case v.void == "voided":
		return "voided"
	case v.void == "voiding":
		return "void_pending"
	case v.scanned:
		return "shipped"
	case !v.prints():
		return "replaced"
	case v.cancelled():
		return "cancelled"
	case len(v.later(expected)) > 0:
		return "being_replaced"
	case v.heldBy != "":
		return "on_hold"
	}
	return "purchased"
}

func (v *version) statusWithoutLabel() string {
	switch current := last(v.earlier(live)); {
	case v.cancelledBy != "":
		return "cancelled"
	case len(v.later(always)) > 0:
		return "replaced"
	case current != nil && !current.cancelled():
		return "replacement_failed"
	}
	return "no_label"
}
