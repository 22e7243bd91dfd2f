package order

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
)

// Contents says what may be done with each box of a shop's order.
type Contents struct {
	NextParcelNo int64    `json:"next_parcel_no"`
	Parcels      []Parcel `json:"parcels"`

	// OtherReturns were ordered under parcel numbers that belong to no box.
	OtherReturns []Verdict `json:"other_returns"`
}

// Parcel is one box.
type Parcel struct {
	ParcelNo int64 `json:"parcel_no"`
	Verdict

	Returns []Verdict `json:"returns"`

	// NextReplacement is nil while the order is stopped.
	NextReplacement *Next `json:"next_replacement,omitzero"`
	NextReturn      Next  `json:"next_return"`
}

// Verdict says whether a box or a return may ship, and names the version that decides it.
type Verdict struct {
	MayShip    bool      `json:"may_ship"`
	Reason     string    `json:"reason,omitzero"`
	IntentID   uuid.UUID `json:"intent_id"`
	LabelID    uuid.UUID `json:"label_id,omitzero"`
	TrackingNo string    `json:"tracking_no,omitzero"`

	// Warning is the label's, if it lacks something that was ordered.
	Warning string `json:"warning,omitzero"`

	// Document is set only if the label may ship, so that a careless program cannot print any other.
	Document string `json:"document,omitzero"`
}

// The reasons of a [Verdict], besides a label's obstacles and the states of an unfinished intent.
const (
	reasonStopped     = "stopped"
	reasonShipped     = "shipped"
	reasonNoLabel     = "no_label"
	reasonUnconfirmed = "needs_confirmation"
)

// Next holds the fields of a parcel's next order.
type Next struct {
	ParcelNo     int64 `json:"parcel_no"`
	LabelVersion int64 `json:"label_version"`
	VoidPrevious bool  `json:"void_previous,omitzero"`

	// Pieces is the number of boxes that must be replaced together, or 0 for one.
	Pieces int `json:"pieces,omitzero"`

	// WaitsFor is an intent that must first end or be cancelled. A replacement also waits for a cancelled one that may have a label.
	WaitsFor uuid.UUID `json:"waits_for,omitzero"`
}

// returnOffset separates the returns of a multi-piece shipment's boxes from the order's other parcels. Such a return cannot share its
// box's number, because it would overlap the shipment. A fixed offset lets a later read find its box again.
const returnOffset = 10_000

// version is an intent with its label, if it has one.
type version struct {
	*query.Intent

	label *query.Tracking
}

// versions lists the versions that cover one parcel number, oldest first.
type versions []version

func (all versions) of(returns bool) versions {
	return slices.DeleteFunc(slices.Clone(all), func(v version) bool { return v.Return != returns })
}

// numbers maps each parcel number of an order to its versions, in both directions.
type numbers map[int64]versions

func newNumbers(intents []query.Intent, labels []query.Tracking) numbers {
	byIntent := make(map[uuid.UUID]*query.Tracking, len(labels))
	for i := range labels {
		byIntent[labels[i].IntentID] = &labels[i]
	}
	all := numbers{}
	for i := range intents {
		v := version{&intents[i], byIntent[intents[i].ID]}
		for _, n := range v.numbers() {
			all[n] = append(all[n], v)
		}
	}
	for _, list := range all {
		slices.SortStableFunc(list, func(a, b version) int { return int(a.Parcel.LabelVersion - b.Parcel.LabelVersion) })
	}
	return all
}

func (v version) numbers() (all []int64) {
	for piece := range max(1, v.Pieces) {
		all = append(all, int64(v.Parcel.ParcelNo)+int64(piece))
	}
	return all
}

func (all numbers) isBox(n int64) bool { return len(all[n].of(false)) > 0 }

// newContents needs the histories of the multi-piece labels that have been scanned.
func newContents(intents []query.Intent, labels []query.Tracking, stopped bool) Contents {
	all := newNumbers(intents, labels)
	sorted := slices.Sorted(maps.Keys(all))
	c := Contents{NextParcelNo: 1}
	claimed := map[int64]bool{}
	for _, n := range sorted {
		if !all.isBox(n) {
			continue
		}
		deciding, apart := all[n].of(false).deciding(), all.returnNumber(n)
		p := Parcel{ParcelNo: n, Verdict: deciding.verdict(n, stopped), Returns: append(all.returns(n), all.returns(apart)...), NextReturn: all.next(n)}
		if slices.ContainsFunc(all[n], func(v version) bool { return v.Pieces > 1 }) {
			p.NextReturn = all.next(apart)
		}
		if !stopped {
			p.NextReplacement = new(all.replacement(n, deciding))
		}
		c.Parcels, c.NextParcelNo, claimed[n], claimed[apart] = append(c.Parcels, p), n+1, true, true
	}
	for _, n := range sorted {
		if !claimed[n] {
			c.OtherReturns = append(c.OtherReturns, all.returns(n)...)
		}
	}
	for all[c.NextParcelNo] != nil {
		c.NextParcelNo++
	}
	return c
}

// returnNumber returns the parcel number for the returns of a box that cannot use its own.
func (all numbers) returnNumber(n int64) int64 {
	for all.isBox(n) {
		n = (n-1+returnOffset)%math.MaxInt32 + 1
	}
	return n
}

func (all numbers) returns(n int64) (verdicts []Verdict) {
	for _, v := range all[n].of(true) {
		verdicts = append(verdicts, v.verdict(n, false))
	}
	return verdicts
}

// next returns the version that follows the latest one of a parcel number.
func (all numbers) next(n int64) Next {
	next := Next{ParcelNo: n, LabelVersion: 1}
	if list := all[n]; len(list) > 0 {
		latest := list.last()
		if next.LabelVersion = int64(latest.Parcel.LabelVersion) + 1; latest.buying() {
			next.WaitsFor = latest.ID
		}
	}
	return next
}

// replacement returns the next outbound version of a box.
func (all numbers) replacement(n int64, deciding version) Next {
	first, pieces := all.shipmentOf(n)
	next := all.next(first)
	next.Pieces, next.VoidPrevious = pieces, !deciding.left() && !deciding.obstacles().Has(shippable.Test)
	if open, ok := all[n].of(false).latest(func(v version) bool { return v.label == nil && !v.State.Final() }); ok {
		next.WaitsFor = cmp.Or(next.WaitsFor, open.ID)
	}
	return next
}

// shipmentOf returns the boxes that are replaced together with a box. A shipment keeps its boxes until its label is void. After that
// they stay together only until one of them is ordered on its own.
func (all numbers) shipmentOf(n int64) (first int64, pieces int) {
	outbound := all[n].of(false)
	v, binding := outbound.latest(func(v version) bool { return v.buying() || v.label != nil && v.label.VoidState != void.Voided })
	if !binding {
		v = outbound.last()
		if slices.ContainsFunc(v.numbers(), func(other int64) bool { return all[other].of(false).last() != v }) {
			return n, 0
		}
	}
	return int64(v.Parcel.ParcelNo), v.Pieces
}

// deciding returns the version that speaks for a box. It is the latest one that meets the first condition which any of them meets.
func (all versions) deciding() version {
	for _, condition := range []func(version) bool{
		func(v version) bool { return v.label != nil && len(v.obstacles()) == 0 },
		version.buying,
		func(v version) bool { return v.label != nil && !v.obstacles().Stop() },
		version.left,
	} {
		if v, ok := all.latest(condition); ok {
			return v
		}
	}
	return all.last()
}

func (all versions) last() version { return all[len(all)-1] }

func (all versions) latest(condition func(version) bool) (version, bool) {
	for _, v := range slices.Backward(all) {
		if condition(v) {
			return v, true
		}
	}
	return version{}, false
}

func (v version) buying() bool { return v.label == nil && !v.State.Final() && v.CancelledBy == "" }

// left reports whether the carrier has scanned any of the version's boxes.
func (v version) left() bool { return v.label != nil && v.label.Scan.State == string(void.Scanned) }

// pieceLeft reports whether the carrier is known to have scanned one box, counted from 0.
func (v version) pieceLeft(piece int) bool {
	return v.left() && (v.label.Pieces == "" || piece < len(v.label.Histories) && v.label.Histories[piece].Scan().State == carrier.Scanned)
}

func (v version) obstacles() shippable.Obstacles { return value(v.label).Standing.AllObstacles() }

// verdict returns the verdict on the version's piece with a parcel number.
func (v version) verdict(n int64, stopped bool) Verdict {
	piece := int(n - int64(v.Parcel.ParcelNo))
	verdict := Verdict{IntentID: v.ID, Reason: v.reason(piece, stopped)}
	if v.label != nil {
		verdict.LabelID, verdict.Warning = v.label.ID, v.label.Warning
		verdict.TrackingNo, verdict.Document = v.label.Piece(piece)
	}
	if verdict.MayShip = verdict.Reason == ""; !verdict.MayShip {
		verdict.Document = ""
	}
	return verdict
}

// reason says why one of the version's boxes may not ship, or is empty.
func (v version) reason(piece int, stopped bool) string {
	switch obstacles := v.obstacles(); {
	case v.pieceLeft(piece):
		return reasonShipped
	case stopped:
		return reasonStopped
	case v.CancelledBy != "" || v.End == machine.EndCancelled:
		return string(shippable.Cancelled)
	case v.buying():
		return string(v.State)
	case v.label == nil:
		return reasonNoLabel
	case len(obstacles) > 0:
		return string(obstacles[0])
	case v.label.Standing.Confirmations != "":
		return reasonUnconfirmed
	}
	return ""
}
