package dispatch

import (
	"context"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/internal/dispatch/policy"
)

// maxAside is how long a ticket stays set aside before its order decides again, so that an order is never forgotten there.
const maxAside = 15 * time.Minute

// timeAside returns how long a ticket is set aside at most. No round releases a trial outside the shared schedule, so its order wakes for it.
func (s *state) timeAside(w policy.Work) time.Duration {
	if at, ok := s.OwnTrialAt(w); ok {
		return min(max(at.Sub(s.now), time.Minute), maxAside)
	}
	return maxAside
}

// reclassify moves tickets to or from the queues of the failing kinds, if any of those that would go next is in the wrong
// queue. It reports whether it has moved any. A long queue takes several rounds.
func (s *Session) reclassify(ctx context.Context, tx pgx.Tx, a *state, next []ticketRow) (bool, error) {
	misplaced := func(t ticketRow) bool { return a.Classify(t.Work) != t.Need }
	if !slices.ContainsFunc(next, misplaced) {
		return false, nil
	}
	tickets, err := heads(ctx, tx, a.queues, func(policy.Need) reach { return trialReach })
	if err != nil {
		return false, err
	}
	tickets = slices.DeleteFunc(tickets, func(t ticketRow) bool { return !misplaced(t) })
	// An order with a route may now prefer another account.
	_, err = tx.Exec(ctx, `
		UPDATE dispatch_tickets
		SET need = need # $3, wake_at = CASE
			WHEN route IS NULL THEN least(wake_at, clock_timestamp() + ($4::interval[])[array_position($1, work_id)])
			ELSE clock_timestamp() END
		WHERE work_id = ANY ($1::uuid[]) AND carrier || '' = $2 AND need <> 0`,
		columns.Values(tickets, func(t *ticketRow) uuid.UUID { return t.ID }), a.config.Name, int16(policy.SetAside),
		columns.Values(tickets, func(t *ticketRow) time.Duration { return a.timeAside(t.Work) }))
	for _, t := range tickets {
		t.Need ^= policy.SetAside
		s.writes.reclassified = append(s.writes.reclassified, t)
	}
	return true, err
}
