package webhook

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/eventqueue"
)

// candidatesPerEnd is the number of events at each end of a backlog among which a probe is chosen.
const candidatesPerEnd = 1000

// candidate is an event that has not been sent yet.
type candidate struct {
	EventID    uuid.UUID
	Type, Shop string
	DueSince   time.Time
}

// candidates reads both ends of an endpoint's new events.
func (s *Sender) candidates(ctx context.Context, id uuid.UUID) ([]candidate, error) {
	backlog := `SELECT event_id, type, intent_id, due_since` + eventqueue.Ready("$1", "$3")
	from, _ := eventqueue.Starts(s.cfg.Tracker.Positions(), id)
	rows, _ := bykey.QueryUnder(ctx, s.db, inIndexOrder, `
		SELECT d.event_id, d.type, coalesce((SELECT i.shop FROM label_intents AS i WHERE i.intent_id = d.intent_id), ''), d.due_since
		FROM ((`+backlog+` LIMIT $2) UNION (`+backlog+` DESC LIMIT $2)) AS d`, id, candidatesPerEnd, from)
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[candidate])
	if err != nil {
		return nil, fmt.Errorf("reading the backlog of endpoint %s: %w", id, err)
	}
	return found, nil
}

// suspects remembers what the unaccepted events are like, because a faulty handler often fails on one type or one shop.
type suspects struct {
	// These count the requests that were sent since an event of the same type, or of the same shop, was last accepted.
	types, shops map[string]int

	// newest is the time of the newest candidate so far.
	newest time.Time
}

func (s *suspects) add(e Event) {
	s.types[e.Type]++
	s.shops[e.Data.Shop]++
}

func (s *suspects) clear(e Event) {
	delete(s.types, e.Type)
	delete(s.shops, e.Data.Shop)
}

// choose returns the events that are least like the suspects. It ranks them by age, by type and by shop. The rankings take turns until
// there are n events, and each gives at least its best.
//
// The newest events normally go first. If none has arrived since the last choice, a probe uses the random part of the ids instead, because
// a long run of refused events would hide all that came before it.
func (s *suspects) choose(byAge []candidate, n int, probe bool) (chosen []uuid.UUID) {
	slices.SortFunc(byAge, func(a, b candidate) int { return b.DueSince.Compare(a.DueSince) })
	if len(byAge) > 0 && byAge[0].DueSince.After(s.newest) {
		s.newest = byAge[0].DueSince
	} else if probe {
		slices.SortFunc(byAge, func(a, b candidate) int { return bytes.Compare(a.EventID[10:], b.EventID[10:]) })
	}
	byType, byShop := slices.Clone(byAge), slices.Clone(byAge)
	slices.SortStableFunc(byType, func(a, b candidate) int { return cmp.Compare(s.types[a.Type], s.types[b.Type]) })
	slices.SortStableFunc(byShop, func(a, b candidate) int { return cmp.Compare(s.shops[a.Shop], s.shops[b.Shop]) })
	for rank := 0; rank < len(byAge) && len(chosen) < n; rank++ {
		for _, ranking := range [][]candidate{byAge, byType, byShop} {
			if id := ranking[rank].EventID; (rank == 0 || len(chosen) < n) && !slices.Contains(chosen, id) {
				chosen = append(chosen, id)
			}
		}
	}
	return chosen
}
