package manifest

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"uuid"

	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// Group counts the labels that are on no manifest and may share one.
type Group struct {
	Carrier, ShipDate string

	// Origin is the city, state and postal code of one of the labels' senders.
	Origin       string
	WholeAccount bool

	// Labels and Parcels would go on a manifest now. LeftOff counts the other labels by reason.
	Labels, Parcels int
	LeftOff         map[string]int

	// Deadline is in UTC. It is the zero time if the carrier states none.
	Deadline time.Time
}

// Readiness is what can be manifested.
type Readiness struct {
	Groups []Group

	// PastDeadline holds the groups that are not in Groups because their deadline has passed. A manifest of their
	// labels can still be requested, but the carrier will probably reject it.
	PastDeadline []Group

	// Ungrouped counts the labels that no manifest can take, because they were erased or bought with another account
	// number. Its entries have only Carrier, ShipDate and LeftOff.
	Ungrouped []Group

	// CountedSince is always zero, because all labels are counted.
	CountedSince time.Time
}

// Ready returns what can be manifested, by ship date and account. An empty name means all accounts, and an
// empty date means yesterday and later.
func (s *Service) Ready(ctx context.Context, scope query.Scope, name, shipDate string) (Readiness, error) {
	reader := newLabelReader(s.txn.DB, s.manifesters())
	accounts := slices.Collect(maps.Keys(reader.accounts))
	var found strictjson.Errors
	if name != "" {
		s.checkCarrier(&found, name)
		accounts = []string{s.carriers.ID(name)}
	}
	if shipDate != "" {
		checkDate(&found, shipDate)
	}
	if err := found.Err(); err != nil || len(accounts) == 0 {
		return Readiness{}, err
	}
	leave, err := s.conns.Acquire(ctx, scope.CallerID)
	if err != nil {
		return Readiness{}, fmt.Errorf("reading what is ready for a manifest: %w", err)
	}
	defer leave()
	var now time.Time
	if err := s.txn.DB.QueryRow(ctx, `SELECT now()`).Scan(&now); err != nil {
		return Readiness{}, txn.ReadError("date", err)
	}
	from, to := shipDate, shipDate
	if shipDate == "" {
		from, to = now.UTC().AddDate(0, 0, -1).Format(time.DateOnly), now.UTC().AddDate(0, 1, 0).Format(time.DateOnly)
	}
	labels, err := reader.samples(ctx, scope, accounts, from, to)
	if err != nil {
		return Readiness{}, err
	}
	groups := columns.Values(byGroup(labels), func(members *[]*label) Group { return s.count(*members) })
	slices.SortStableFunc(groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(a.ShipDate, b.ShipDate), cmp.Compare(a.Carrier, b.Carrier), cmp.Compare(a.Origin, b.Origin))
	})
	ready := Readiness{Ungrouped: s.countUngrouped(labels)}
	for _, g := range groups {
		switch late := passed(g.Deadline, now); {
		case late && g.Labels > 0:
			ready.PastDeadline = append(ready.PastDeadline, g)
		case !late && (g.Labels > 0 || g.LeftOff[offHeld] > 0):
			ready.Groups = append(ready.Groups, g)
		}
	}
	return ready, nil
}

func (s *Service) countUngrouped(labels []*label) (counts []Group) {
	for _, l := range labels {
		if reason := l.leftOff(uuid.Nil()); reason == offErased || reason == offOtherAccount {
			counts = append(counts, Group{Carrier: s.carriers.Name(l.carrier), ShipDate: l.shipDate, LeftOff: map[string]int{reason: l.classLabels}})
		}
	}
	return counts
}

func (s *Service) count(members []*label) Group {
	shared := members[0].group
	from := shared.shipment.ShipFrom
	g := Group{
		Carrier: s.carriers.Name(shared.carrier), ShipDate: members[0].shipDate, WholeAccount: shared.rules.WholeAccount,
		Origin: strings.Join(strings.Fields(from.City+" "+from.State+" "+from.PostalCode), " "), LeftOff: map[string]int{},
		Deadline: deadlineOf(members).UTC(),
	}
	for _, l := range members {
		if reason := l.leftOff(uuid.Nil()); reason != "" {
			g.LeftOff[reason] += l.classLabels
		} else {
			g.Labels, g.Parcels = g.Labels+l.classLabels, g.Parcels+l.classParcels
		}
	}
	return g
}
