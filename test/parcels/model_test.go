package parcels

import (
	"maps"
	"slices"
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
	onlyCancelAsked     bool

	// spared is true while the void is refused because the parcel had left before its cancellation.
	spared bool

	// stopsParcel is true if a supervisor has cancelled the order after its purchase.
	stopsParcel bool

	// endedStops has this label's stops that have ended without a supervisor, by the reason that reads give.
	endedStops map[string]bool

	// events has the results of voids that the caller has received.
	events []string

	scanned, printed, pulled, inWave, manifested bool

	// replaced is true once a later label has taken its place. voidedWithReplacement is true if that label asked for the latest void.
	replaced, voidedWithReplacement bool

	// leftAfter has the stops that the parcel's first scan has disregarded: cancellation, void or replacement.
	leftAfter    map[string]bool
	acknowledged bool

	// confirmed is true once a supervisor has answered for the label. seen has the later labels of that time.
	confirmed bool
	seen      []*version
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
	v.state = "bought"
	if previous != nil && previous.heldBy == "operator" || current != nil && current.heldBy == "operator" {
		v.heldBy, v.confirmed = "operator", true
	}
	for _, o := range []*version{previous, current} {
		if o != nil && (live(o) || !o.replaced) {
			o.replaced, o.voidedWithReplacement, o.leftAfter["replacement"] = true, false, false
		}
	}
	// A parcel that has left keeps its label, unless the caller has clearly meant that one.
	if v.voidPrevious && current != nil && (current.void == "" || current.spared) && (!current.scanned || current == last(where(v.versions[:v.number-1], bought))) {
		current.void, current.spared, v.everStopped = "voiding", false, true
		current.voidedWithReplacement, current.leftAfter["void"] = true, false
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
		v.onlyCancelAsked = true
	}
}

func (v *version) endVoid(result string) {
	v.void, v.onlyCancelAsked, v.endedStops["void_refused"] = result, false, result == "refused"
	v.events = append(v.events, map[string]string{"voided": "label.voided", "refused": "label.void_refused"}[result])
}

func (v *version) askVoid(by string) {
	v.onlyCancelAsked, v.everStopped = false, true
	if again := v.void == "refused" && (by == "operator" || v.spared); v.void != "" && !again {
		return
	}
	if next := last(v.earlier(live)); v.prints() && v.heldBy == "operator" && next != nil {
		next.heldBy, next.confirmed = "operator", true
	}
	v.void, v.spared, v.voidedWithReplacement, v.leftAfter["void"] = "voiding", false, false, false
}

// scan is the first that Waybill learns of the parcel's departure. If the news is late, the parcel left soon after its purchase.
// It had then left before any replacement. Someone who has cancelled or voided it must still hear that they came too late.
func (v *version) scan(late bool) {
	v.scanned = true
	v.leftAfter["cancellation"] = v.cancelledBy != ""
	v.leftAfter["void"] = v.void != "" && !v.voidedWithReplacement
	v.leftAfter["replacement"] = v.replaced && !late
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
	reasons := map[string]bool{"earlier_held": heldBefore && !v.confirmed, "later_voided": len(v.later(bought)) > len(v.seen)}
	maps.Copy(reasons, v.endedStops)
	return names(reasons)
}

func (v *version) prints() bool { return live(v) && len(v.later(live)) == 0 }

func (v *version) ships() bool {
	return v.prints() && v.heldBy == "" && !v.cancelled() && len(v.later(expected)) == 0
}

func (v *version) unconfirmed() bool { return v.needsConfirmation() != nil && !v.scanned }

func (v *version) joinsWave() bool {
	return v.ships() && !v.unconfirmed() && !v.scanned && !v.printed && !v.inWave
}

func (v *version) stopped() bool { return !v.prints() || v.cancelled() }

func (v *version) toPull() bool { return v.printed && !v.scanned && !v.pulled && v.stopped() }

// left does not depend on a print in the console, because callers print too.
func (v *version) left() bool {
	disregarded := v.leftAfter["cancellation"] || v.leftAfter["void"] && !live(v) || v.leftAfter["replacement"]
	return v.scanned && !v.acknowledged && (v.stopped() && disregarded || v.heldBy != "" && !v.replaced)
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
