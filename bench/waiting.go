package main

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/loop"
	"waybill/test/load"
)

// waitingLoad is the load of part waiting, and its carrier.
type waitingLoad struct {
	perSecond                 float64
	duration, latency, spread time.Duration
}

var (
	// fullWaiting has a carrier so slow that more than 5,000 callers always wait.
	fullWaiting  = waitingLoad{perSecond: 550, duration: 20 * time.Second, latency: 9500 * time.Millisecond, spread: time.Second}
	shortWaiting = waitingLoad{perSecond: 10, duration: 3 * time.Second, latency: time.Second}
)

// waiting has thousands of callers wait for their labels, and holds the arrival of each answer against the
// moment at which Postgres began to commit the label.
func (r *run) waiting() error {
	settings := map[string]string{"track_commit_timestamp": "on", "shared_preload_libraries": "pg_stat_statements"}
	w := sized(r, fullWaiting, shortWaiting)
	r.workload.latency, r.workload.spread = w.latency, w.spread
	return r.on("waiting", settings, func(s *stack) error {
		if err := s.serve(map[string]string{"WAYBILL_MAX_WAITING": "8000", "WAYBILL_MAX_WORKERS": "8000"}); err != nil {
			return err
		}
		if err := s.sellThenRest(sized(r, waitingRest, 0)); err != nil {
			return err
		}
		if _, err := s.db.Exec(r.ctx, `CREATE EXTENSION IF NOT EXISTS pg_stat_statements`); err != nil {
			return fmt.Errorf("preparing to count statements: %w", err)
		}
		l, err := s.load()
		if err != nil {
			return err
		}
		l.Wait, l.Conns = 30*time.Second, 8000
		shots, began, err := l.Open(r.ctx, w.duration, load.Source{Key: s.key, PerSecond: w.perSecond})
		if err != nil {
			return err
		}
		late, err := s.lateness(w, shots, began)
		if err != nil {
			return err
		}
		calls, err := s.answerQueries()
		if err != nil {
			return err
		}
		a := summarise(shots)
		r.report.add(
			figure{What: "callers waiting at once, at least", Value: float64(w.fewestWaiting(shots)), AtLeast: 5000},
			figure{What: "answered with the label, of those who waited", Value: float64(a.created) / float64(a.all()), AtLeast: 1, Count: true},
			figure{What: "from the label's commit to its answer's arrival, p50", Value: ms(late, 50), Unit: "ms"},
			figure{What: "from the label's commit to its answer's arrival, p99", Value: ms(late, 99), Unit: "ms", Below: 20},
			figure{What: "queries for answers, for each who waited", Value: float64(calls) / float64(a.all()), Below: 1},
		)
		return s.checkAllBought()
	})
}

// waitingRest is long enough for an account to lose all trust in its recent responses.
const waitingRest = 35 * time.Second

// sellThenRest makes the account one that has been busy and is now idle. A new account would start with ten calls, and
// would need ten rounds of responses to serve this many callers.
func (s *stack) sellThenRest(rest time.Duration) error {
	if err := s.askCarrier("/hurry?on=1", new(any)); err != nil {
		return err
	}
	if _, err := s.burst(s.run.settings.Duration / 5); err != nil {
		return err
	}
	if err := s.askCarrier("/hurry?on=0", new(any)); err != nil {
		return err
	}
	return loop.Sleep(s.run.ctx, rest)
}

// lateness is by how much answers came after their labels' commits, while as many waited as ever do.
// Postgres notes the time of a commit just before it flushes it, so the flush is part of it.
func (s *stack) lateness(w waitingLoad, shots []load.Shot, began time.Time) (*hdrhistogram.Histogram, error) {
	rows, _ := s.db.Query(s.run.ctx, `SELECT order_id, pg_xact_commit_timestamp(xmin) FROM labels`)
	committed := map[int64]time.Time{}
	var order int64
	var commit time.Time
	if _, err := pgx.ForEachRow(rows, []any{&order, &commit}, func() error {
		committed[order] = commit
		return nil
	}); err != nil {
		return nil, fmt.Errorf("reading when labels were committed: %w", err)
	}
	late := newHistogram()
	for _, shot := range shots {
		arrived := began.Add(shot.Meant + shot.Took)
		at, bought := committed[shot.Order]
		// On a slow machine, no response of the short form might arrive within the window.
		inWindow := s.run.settings.Short || w.isFull(shot.Meant+shot.Took)
		if shot.Status != http.StatusCreated || !bought || !inWindow {
			continue
		}
		if arrived.Before(at) {
			return nil, fmt.Errorf("order %d was answered %s before its label was committed", shot.Order, at.Sub(arrived))
		}
		if err := late.RecordValue(max(arrived.Sub(at).Microseconds(), 1)); err != nil {
			return nil, err
		}
	}
	return late, nil
}

// isFull is true while the number of those who wait neither grows any more nor shrinks.
func (w waitingLoad) isFull(t time.Duration) bool { return t >= w.latency+w.spread && t < w.duration }

// fewestWaiting is how many waited at least, at any full second.
func (w waitingLoad) fewestWaiting(shots []load.Shot) int {
	fewest := math.MaxInt
	for t := (w.latency + w.spread).Truncate(time.Second) + time.Second; w.isFull(t); t += time.Second {
		n := 0
		for _, s := range shots {
			if s.Meant <= t && s.Meant+s.Took > t {
				n++
			}
		}
		fewest = min(fewest, n)
	}
	return fewest
}

// answerQueries is how often the API has asked what has become of awaited intents (outbox/internal/accept/wait.go).
func (s *stack) answerQueries() (calls int64, err error) {
	err = s.db.QueryRow(s.run.ctx, `
		SELECT coalesce(sum(calls), 0)::bigint
		FROM pg_stat_statements
		WHERE query LIKE '%unnest($1::uuid[]) WITH ORDINALITY AS t (intent_id, n)%'`).Scan(&calls)
	if err == nil && calls == 0 {
		err = errors.New("no statement asks for awaited answers: has it changed its words?")
	}
	if err != nil {
		return 0, fmt.Errorf("counting queries for answers: %w", err)
	}
	return calls, nil
}
