package manifest

import (
	"fmt"
	"slices"
	"strings"
	"uuid"

	"waybill/internal/columns"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
)

// MaxLabels is the number of listed labels that one manifest takes.
const MaxLabels = 40_000

// entry is a row of manifest_labels.
type entry struct {
	labelID uuid.UUID
	caller  string
	leftOff string
}

// plan is the content of a new manifest.
type plan struct {
	batches   [][]*label
	leftOff   []entry
	truncated bool
}

// selection is the labels that a request concerns.
type selection struct {
	scope query.Scope

	// named holds the request's label ids. It is nil for a request by account and date.
	named map[uuid.UUID]bool

	// labels also has those that a close of the whole account would take without being asked for.
	labels []*label
}

func (s selection) asked(l *label) bool {
	return s.scope.Includes(l.caller) && (s.named == nil || s.named[l.id] || l.accepted)
}

// accept lets a close take the listed labels that are stopped and in scope, and returns them. That includes a label whose void is still
// in progress, in case the carrier refuses the void.
func accept(labels []*label, scope query.Scope, ids []uuid.UUID) (accepted []uuid.UUID) {
	listed := make(map[uuid.UUID]bool, len(ids))
	for _, id := range ids {
		listed[id] = true
	}
	for _, l := range labels {
		if l.accepted = listed[l.id] && scope.Includes(l.caller) && l.inWholeClose() && len(l.obstacles) > 0; l.accepted {
			accepted = append(accepted, l.id)
		}
	}
	return accepted
}

// plan divides the labels into batches, or refuses to close a whole account.
func (s selection) plan() (plan, *problem.Error) {
	var p plan
	found := map[uuid.UUID]bool{}
	for _, l := range s.labels {
		if !s.asked(l) {
			continue
		}
		found[l.id] = true
		if reason := l.leftOff(uuid.Nil()); reason != "" {
			p.leftOff = append(p.leftOff, entry{l.id, l.caller, reason})
		}
	}
	for id := range s.named {
		if !found[id] {
			p.leftOff = append(p.leftOff, entry{id, s.scope.CallerID, offNotFound})
		}
	}
	room := MaxLabels
	for _, members := range byGroup(s.labels) {
		eligible := slices.DeleteFunc(slices.Clone(members), func(l *label) bool { return l.leftOff(uuid.Nil()) != "" })
		switch rules := members[0].group.rules; {
		case !slices.ContainsFunc(eligible, s.asked):
		case rules.WholeAccount:
			if refusal := s.mayClose(members); refusal != nil {
				return plan{}, refusal
			}
			p.batches = append(p.batches, eligible)
		default:
			n := min(room, len(eligible))
			p.batches = append(p.batches, split(eligible[:n], rules.MaxParcels)...)
			p.truncated, room = p.truncated || n < len(eligible), room-n
		}
	}
	return p, nil
}

// mayClose refuses to close a whole account if that would take a stopped label, or one that was not named.
func (s selection) mayClose(members []*label) *problem.Error {
	var stopped, unnamed []*label
	for _, l := range members {
		switch {
		case l.blocksClose(uuid.Nil()):
			stopped = append(stopped, l)
		case l.leftOff(uuid.Nil()) == "" && s.named != nil && !s.asked(l):
			unnamed = append(unnamed, l)
		}
	}
	closes := "This carrier closes every live label of the account that ships on " + members[0].shipDate
	switch {
	case len(stopped) > 0:
		return s.refuseStopped(closes, stopped)
	case len(unnamed) > 0:
		return problem.Refuse(problem.ManifestBlocked, fmt.Sprintf("%s, including: %s. Send carrier and ship_date instead of label_ids.", closes, s.describe(unnamed)))
	default:
		return nil
	}
}

func (s selection) refuseStopped(closes string, stopped []*label) *problem.Error {
	detail := fmt.Sprintf("%s, and these must not ship: %s. Take the action that stopped_labels gives for each, or list it in include_stopped and keep its parcel back.",
		closes, s.describe(stopped))
	own := slices.DeleteFunc(slices.Clone(stopped), func(l *label) bool { return !s.scope.Includes(l.caller) })
	if len(own) < len(stopped) {
		detail += " Only an operator can include another caller's labels, by closing the day in the console or with callers=all."
	}
	refusal := problem.Refuse(problem.ManifestBlocked, detail)
	for _, l := range own {
		refusal.Document.StoppedLabels = append(refusal.Document.StoppedLabels, problem.StoppedLabel{
			LabelID: l.id, TrackingNo: l.parcels[0].TrackingNo, Action: l.action(),
			DoNotShip: columns.Values(l.obstacles, func(o *shippable.Obstacle) string { return string(*o) }),
		})
	}
	return refusal
}

// The actions that remove a stopped label from the way of a close.
const (
	ActionRelease = "release" // Only a hold stops it.
	ActionWait    = "wait"    // Its replacement is being bought.
	ActionVoid    = "void"
	ActionInclude = "include" // Its parcel has left, or the carrier has refused or not confirmed its void.
)

func (l *label) action() string {
	switch {
	case l.scanned:
	case l.obstacles[0] == shippable.Held:
		return ActionRelease
	case l.obstacles[0] == shippable.BeingReplaced:
		return ActionWait
	case l.voidState == void.None:
		return ActionVoid
	}
	return ActionInclude
}

// maxDescribed is the number of label ids that a refusal lists.
const maxDescribed = 20

// describe lists the labels that are in scope, and only mentions the others.
func (s selection) describe(labels []*label) string {
	var parts []string
	for _, l := range labels {
		if s.scope.Includes(l.caller) {
			parts = append(parts, l.id.String())
		}
	}
	own := len(parts)
	if own > maxDescribed {
		parts = append(parts[:maxDescribed], fmt.Sprintf("%d more", own-maxDescribed))
	}
	if own < len(labels) {
		parts = append(parts, "labels of another caller")
	}
	return strings.Join(parts, ", ")
}

// split divides labels into batches of at most maxParcels, or 0 for any number. A label's pieces stay together.
func split(labels []*label, maxParcels int) [][]*label {
	var batches [][]*label
	parcels := 0
	for _, l := range labels {
		if parcels += len(l.parcels); len(batches) == 0 || maxParcels > 0 && parcels > maxParcels {
			batches, parcels = append(batches, nil), len(l.parcels)
		}
		batches[len(batches)-1] = append(batches[len(batches)-1], l)
	}
	return batches
}
