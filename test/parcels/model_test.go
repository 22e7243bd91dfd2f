package parcels

import (
	"slices"

	"github.com/google/uuid"
)

// parcel is the model of one box or shipment. Its versions are oldest first.
type parcel struct {
	shop, order string
	no          int32
	versions    []*version
	steps       []string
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

	scanned, printed, pulled, inWave, manifested bool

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
	// A parcel that has left keeps its label, unless the caller has clearly meant that one.
	if v.voidPrevious && current != nil && current.void == "" && (!current.scanned || current == last(where(v.versions[:v.number-1], bought))) {
		current.void = "voiding"
	}
}

func (v *version) cancel(by string) {
	if v.cancelledBy == "" {
		v.cancelledBy = by
	}
	switch {
	case v.state == "waiting":
		v.state = "ended"
	case bought(v) && v.void == "" && !v.scanned:
		v.askVoid()
		v.onlyCancelAsked = true
	}
}

func (v *version) askVoid() {
	if v.onlyCancelAsked = false; v.void != "" {
		return
	}
	if next := last(v.earlier(live)); v.prints() && v.heldBy == "operator" && next != nil {
		next.heldBy, next.confirmed = "operator", true
	}
	v.void = "voiding"
}

func (v *version) hold(by string) {
	if v.heldBy == "operator" {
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

func (v *version) doNotShip() []string {
	return names(map[string]bool{
		"discarded": v.state == "discarded", "voided": v.void == "voided", "voiding": v.void == "voiding", "held": v.heldBy != "",
		"replaced": len(v.later(live)) > 0, "being_replaced": len(v.later(expected)) > 0, "cancelled": v.cancelledBy != "",
	})
}

func (v *version) needsConfirmation() []string {
	if !v.ships() {
		return nil
	}
	var heldBefore bool
	for _, o := range v.earlier(bought) {
		heldBefore = heldBefore && !o.confirmed || o.heldBy != ""
	}
	return names(map[string]bool{"earlier_held": heldBefore && !v.confirmed, "later_voided": len(v.later(bought)) > len(v.seen)})
}

func (v *version) prints() bool { return live(v) && len(v.later(live)) == 0 }

func (v *version) ships() bool {
	return v.prints() && v.heldBy == "" && v.cancelledBy == "" && len(v.later(expected)) == 0
}

func (v *version) unconfirmed() bool { return v.needsConfirmation() != nil && !v.scanned }

func (v *version) joinsWave() bool {
	return v.ships() && !v.unconfirmed() && !v.scanned && !v.printed && !v.inWave
}

func (v *version) toPull() bool {
	return v.printed && !v.scanned && !v.pulled && (!v.prints() || v.cancelledBy != "")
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
	case v.cancelledBy != "":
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
	case current != nil && current.cancelledBy == "":
		return "replacement_failed"
	}
	return "no_label"
}
