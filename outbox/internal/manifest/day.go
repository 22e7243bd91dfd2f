package manifest

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/contract/problem"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// Window is the number of labels, of any account, that one step of a search by ship date reads.
const Window = 20_000

// searchTimeout bounds all steps of one search.
const searchTimeout = 20 * time.Second

// position is a place in the order of purchase.
type position struct {
	at time.Time
	id uuid.UUID
}

// daySearch finds the accounts' labels that are on no manifest and ship from one date to another.
//
// No index has the ship date, because purchases would have to maintain it. A label is bought at most seven
// days before its ship date, so the search reads those days, newest first, with a margin for time zones.
type daySearch struct {
	*labelReader

	scope    query.Scope
	accounts []string
	from, to string

	// The labels from reached onwards have been read. done is true once that is all of them.
	reached position
	done    bool
}

func (r *labelReader) search(scope query.Scope, accounts []string, from, to string) *daySearch {
	return &daySearch{labelReader: r, scope: scope, accounts: accounts, from: from, to: to, reached: position{at: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}}
}

// unread begins a FROM clause for the scope's labels l before a position. It leaves the subquery open.
const unread = `
	(
		WITH RECURSIVE c (id) AS (
			SELECT min(caller_id) FROM labels
			UNION ALL
			SELECT (SELECT min(caller_id) FROM labels WHERE caller_id > c.id) FROM c WHERE c.id IS NOT NULL
		)
		SELECT id FROM c WHERE $1 OR id = $2
	) AS c
	CROSS JOIN LATERAL (
		SELECT * FROM labels AS l
		WHERE l.caller_id = c.id AND l.bought_at >= $3::text::date - 9 AND l.bought_at < $4::text::date + 2
			AND (l.bought_at, l.label_id) < ($5, $6)`

// next reads one window, and returns its matching labels.
func (s *daySearch) next(ctx context.Context) ([]*label, error) {
	args := []any{s.scope.All, s.scope.CallerID, s.from, s.to, s.reached.at, s.reached.id}
	var end position
	err := s.db.QueryRow(ctx, `
		SELECT l.bought_at, l.label_id FROM `+unread+` ORDER BY l.bought_at DESC, l.label_id DESC LIMIT $7) AS l
		ORDER BY l.bought_at DESC, l.label_id DESC OFFSET $7 - 1 LIMIT 1`, append(args, Window)...).Scan(&end.at, &end.id)
	if s.done = errors.Is(err, pgx.ErrNoRows); err != nil && !s.done {
		return nil, txn.ReadError("list of labels", err)
	}
	s.reached = end
	return s.read(ctx, unread+`
			AND (l.bought_at, l.label_id) >= ($7, $8)
			-- The concatenation keeps the planner from reading all of an account's labels by its index.
			AND l.carrier || '' = ANY ($9) AND `+batchOfLabel+` IS NULL
			OFFSET 0
		) AS l`,
		query.ShipDate+` BETWEEN $3 AND $4`, append(args, end.at, end.id, s.accounts)...)
}

// collect returns the matching labels, oldest first. It stops early once more than limit of them are
// eligible, unless limit is 0.
func (s *daySearch) collect(ctx context.Context, limit int) ([]*label, error) {
	searching, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var labels []*label
	for eligible := 0; !s.done && (limit == 0 || eligible <= limit); {
		found, err := s.next(searching)
		if err != nil && ctx.Err() == nil && searching.Err() != nil {
			return nil, problem.Refuse(problem.Unavailable,
				"The labels of that ship date could not be found in time. Retry, or name the labels in label_ids.").Because(err)
		} else if err != nil {
			return nil, err
		}
		for _, l := range found {
			if labels = append(labels, l); l.leftOff(uuid.Nil) == "" {
				eligible++
			}
		}
	}
	slices.SortFunc(labels, func(a, b *label) int { return bytes.Compare(a.id[:], b.id[:]) })
	return labels, nil
}

// wholeDay returns all callers' labels of an account and ship date that are on no manifest.
func (r *labelReader) wholeDay(ctx context.Context, account, date string) ([]*label, error) {
	return r.search(query.Scope{All: true}, []string{account}, date, date).collect(ctx, 0)
}
