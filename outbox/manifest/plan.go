package manifest

import (
	"fmt"
	"slices"
	"strings"
	"uuid"

	"waybill/outbox/problem"
	"waybill/outbox/query"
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
	return s.scope.Includes(l.caller) && (s.named == nil || s.named[l.id])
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

// mayClose refuses to close a whole account if that would take a held label, or one that was not named.
func (s selection) mayClose(members []*label) *problem.Error {
	var held, unnamed []*label
	for _, l := range members {
		switch reason := l.leftOff(uuid.Nil()); {
		case reason == offHeld:
			held = append(held, l)
		case reason == "" && s.named != nil && !s.asked(l):
			unnamed = append(unnamed, l)
		}
	}
	closes := "This carrier closes every live label of the account that ships on " + members[0].shipDate
	switch {
	case len(held) > 0:
		refusal := problem.Refuse(problem.ManifestBlocked, fmt.Sprintf("%s, and these are on hold: %s. Release or void them first.", closes, s.describe(held)))
		refusal.Held = labelIDs(held)
		return refusal
	case len(unnamed) > 0:
		return problem.Refuse(problem.ManifestBlocked, fmt.Sprintf("%s, including: %s. Send carrier and ship_date instead of label_ids.", closes, s.describe(unnamed)))
	default:
		return nil
	}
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
