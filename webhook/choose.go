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

	"waybill/internal/eventqueue"
)

// candidatesPerEnd is the number of events at each end of a backlog among which a failing endpoint's events are chosen.
const candidatesPerEnd = 1000

// candidate is an undelivered event. One that is not Ready only shows what has failed.
type candidate struct {
	EventID    uuid.UUID
	Type, Shop string
	DueSince   time.Time
	Ready      bool
	Failures   int
	FailedAt   time.Time // of the latest attempt, or the Unix epoch
}

// candidates reads both ends of an endpoint's backlog.
func (s *Sender) candidates(ctx context.Context, id uuid.UUID) (found []candidate, err error) {
	const backlog = `
		SELECT event_id, type, intent_id, due_since, next_at <= now() AS ready, failures,
			coalesce(CASE WHEN failures > 0 THEN (tries -> -1 ->> 'at')::timestamptz END, 'epoch') AS failed_at
		FROM webhook_deliveries
		WHERE endpoint_id = $1 AND state = 'due' AND due_since >= $3
		ORDER BY due_since`
	_, from := eventqueue.Starts(s.tracker.Positions(), id)
	batch := &pgx.Batch{}
	batch.Queue(inIndexOrder)
	batch.Queue(`
		SELECT d.event_id, d.type, d.due_since, d.ready, d.failures, d.failed_at,
			coalesce((SELECT i.shop FROM label_intents AS i WHERE i.intent_id = d.intent_id), '') AS shop
		FROM ((`+backlog+` LIMIT $2) UNION (`+backlog+` DESC LIMIT $2)) AS d`, id, candidatesPerEnd, from,
	).Query(func(rows pgx.Rows) (err error) {
		found, err = pgx.CollectRows(rows, pgx.RowToStructByName[candidate])
		return err
	})
	if err := s.db.SendBatch(ctx, batch).Close(); err != nil {
		return nil, fmt.Errorf("reading the backlog of endpoint %s: %w", id, err)
	}
	return found, nil
}

// choose returns the events that are least like those that have failed. It considers only the ready events with the
// fewest failures, and ranks them in three ways: by position, by when their type last failed, and by when their shop did.
// The rankings take turns until there are size events. Each gives at least its best, even if size is smaller.
//
// The position is normally newest first. If the newest event has failed already, every second probe uses the random order
// of the events' ids instead, because a long run of refused events would otherwise hide all that came before it.
func choose(candidates []candidate, size, endpointFailures int) []uuid.UUID {
	typeFailed, shopFailed := map[string]time.Time{}, map[string]time.Time{}
	for _, c := range candidates {
		typeFailed[c.Type], shopFailed[c.Shop] = later(typeFailed[c.Type], c.FailedAt), later(shopFailed[c.Shop], c.FailedAt)
	}
	byPosition := leastTried(candidates)
	slices.SortFunc(byPosition, newestFirst)
	if len(byPosition) > 0 && slices.MinFunc(candidates, newestFirst).Failures > 0 && endpointFailures%2 == 0 {
		slices.SortFunc(byPosition, func(a, b candidate) int { return bytes.Compare(a.EventID[10:], b.EventID[10:]) })
	}
	byType, byShop := slices.Clone(byPosition), slices.Clone(byPosition)
	slices.SortStableFunc(byType, func(a, b candidate) int { return typeFailed[a.Type].Compare(typeFailed[b.Type]) })
	slices.SortStableFunc(byShop, func(a, b candidate) int { return shopFailed[a.Shop].Compare(shopFailed[b.Shop]) })

	var chosen []uuid.UUID
	for rank := 0; rank < len(byPosition) && len(chosen) < size; rank++ {
		for _, ranking := range [][]candidate{byPosition, byType, byShop} {
			if id := ranking[rank].EventID; (rank == 0 || len(chosen) < size) && !slices.Contains(chosen, id) {
				chosen = append(chosen, id)
			}
		}
	}
	return chosen
}

// leastTried returns the ready candidates with the fewest failures.
func leastTried(candidates []candidate) []candidate {
	ready := slices.DeleteFunc(slices.Clone(candidates), func(c candidate) bool { return !c.Ready })
	if len(ready) == 0 {
		return nil
	}
	fewest := slices.MinFunc(ready, func(a, b candidate) int { return cmp.Compare(a.Failures, b.Failures) }).Failures
	return slices.DeleteFunc(ready, func(c candidate) bool { return c.Failures > fewest })
}

func newestFirst(a, b candidate) int { return b.DueSince.Compare(a.DueSince) }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
