package main

import (
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/loop"
	"waybill/test/load"
)

const (
	// rounds is how often the full and the empty database take turns, so that both see the same machine.
	rounds = 3
)

// realOrders are spread among the keys that are made up, so that their repeats are found where any is.
func (r *run) realOrders() int64 { return sized[int64](r, 4000, 40) }

// growth compares a database that holds many completed keys with an empty one, and then lets the sweeper
// delete them all.
func (r *run) growth() error {
	return r.on("growth-empty", nil, func(empty *stack) error {
		return r.on("growth-full", nil, func(full *stack) error {
			stride := max(2, r.settings.Keys/r.realOrders())
			for _, s := range []*stack{empty, full} {
				if err := s.seed(stride); err != nil {
					return err
				}
			}
			began := time.Now()
			if err := full.fill(r.settings.Keys, stride); err != nil {
				return err
			}
			fmt.Fprintf(r.out, "%d keys made in %s\n", r.settings.Keys, time.Since(began).Round(time.Second))
			if err := r.compare(empty, full, stride); err != nil {
				return err
			}
			return full.sweep()
		})
	})
}

// seed buys the real orders, and stops the worker: from here on, only accepting and repeating cost anything.
func (s *stack) seed(stride int64) error {
	if err := s.serve(nil); err != nil {
		return err
	}
	const perSecond = 2000
	var sent atomic.Int64
	l, err := s.loadOf(func() int64 { return stride * sent.Add(1) })
	if err != nil {
		return err
	}
	shots, _, err := l.Open(s.run.ctx, time.Duration(s.run.realOrders())*time.Second/perSecond, load.Source{Key: s.key, PerSecond: perSecond})
	if err != nil {
		return err
	}
	if err := s.sendAgain(&answers{}, shots); err != nil {
		return err
	}
	if err := s.checkAllBought(); err != nil {
		return err
	}
	if err := s.worker.stop(); err != nil {
		return err
	}
	s.forget(s.worker)
	return nil
}

// fill makes completed keys like a real one, beside the real ones. They have expired: the sweeper is not there.
func (s *stack) fill(keys, stride int64) error {
	restore, err := s.dropIndexes()
	if err != nil {
		return err
	}
	const step = 1_000_000
	for from := int64(1); from <= keys; from += step {
		_, err := s.db.Exec(s.run.ctx, `
			INSERT INTO idempotency_keys (
				caller_id, idem_key, request_hash, state, response_status, response_body, created_at, expires_at
			)
			SELECT
				r.caller_id, 'label:' || n || ':1:v1', sha256(int8send(n)), r.state, r.response_status, r.response_body,
				now() - interval '2 days', now() - interval '1 day' + n * interval '1 ms'
			FROM generate_series($1::bigint, $2::bigint) AS n
			CROSS JOIN (SELECT * FROM idempotency_keys WHERE state = 'completed' LIMIT 1) AS r
			WHERE n % $3::bigint <> 0`, from, min(from+step-1, keys), stride)
		if err != nil {
			return fmt.Errorf("making keys: %w", err)
		}
	}
	// What filling has left to be written is not the service's doing.
	if err := s.exec(append(restore, `VACUUM (ANALYZE) idempotency_keys`, `CHECKPOINT`)...); err != nil {
		return fmt.Errorf("settling the keys that were made: %w", err)
	}
	return nil
}

// dropIndexes drops the indexes of the keys, which are made sooner than kept, and returns what makes them.
func (s *stack) dropIndexes() (restore []string, err error) {
	rows, _ := s.db.Query(s.run.ctx, `
		SELECT
			CASE WHEN c.conname IS NULL THEN 'DROP INDEX ' || i.indexrelid::regclass
				ELSE 'ALTER TABLE idempotency_keys DROP CONSTRAINT ' || c.conname
			END,
			CASE WHEN c.conname IS NULL THEN pg_get_indexdef(i.indexrelid)
				ELSE 'ALTER TABLE idempotency_keys ADD CONSTRAINT ' || c.conname || ' ' || pg_get_constraintdef(c.oid)
			END
		FROM pg_index AS i
		LEFT JOIN pg_constraint AS c ON c.conindid = i.indexrelid AND c.conrelid = i.indrelid
		WHERE i.indrelid = 'idempotency_keys'::regclass`)
	var drops []string
	var drop, make string
	if _, err := pgx.ForEachRow(rows, []any{&drop, &make}, func() error {
		drops, restore = append(drops, drop), append(restore, make)
		return nil
	}); err != nil {
		return nil, fmt.Errorf("reading the keys' indexes: %w", err)
	}
	if err := s.exec(drops...); err != nil {
		return nil, fmt.Errorf("dropping the keys' indexes: %w", err)
	}
	return restore, nil
}

// compare has both databases take turns.
func (r *run) compare(empty, full *stack, stride int64) error {
	for _, s := range []*stack{empty, full} {
		s.orders.Store(r.settings.Keys + stride*r.realOrders())
	}
	accepted, replayed := map[*stack]float64{}, map[*stack]float64{}
	slice := sized(r, max(r.settings.Duration/4, time.Second), 50*time.Millisecond)
	again := func(s *stack) (repeated, error) {
		return s.repeatEach(slice, func(n int64) int64 { return stride * (1 + n*7919%(r.realOrders()/2)) })
	}
	// Who repeats an order does so soon after, when what is stored of it is still in memory. It is not after a day's keys.
	for _, s := range []*stack{empty, full} {
		cold, err := again(s)
		if err != nil {
			return err
		}
		fmt.Fprintf(r.out, "%s: %.0f repeats a second before they count\n", filepath.Base(s.dir), cold.perSecond)
	}
	for round := range rounds {
		turns := []*stack{empty, full}
		if round%2 == 1 {
			turns = []*stack{full, empty}
		}
		for _, s := range turns {
			rate, err := s.order(slice)
			if err != nil {
				return err
			}
			repeats, err := again(s)
			if err != nil {
				return err
			}
			if repeats.answers.created < repeats.answers.all()-repeats.answers.refused {
				return fmt.Errorf("repeats of what is bought were answered %+v", repeats.answers)
			}
			fmt.Fprintf(r.out, "%s: %.0f/s accepted, %.0f repeats a second\n", filepath.Base(s.dir), rate, repeats.perSecond)
			accepted[s], replayed[s] = accepted[s]+rate/rounds, replayed[s]+repeats.perSecond/rounds
		}
	}
	r.report.add(
		figure{What: "completed keys stored", Value: float64(r.settings.Keys)},
		figure{What: "accepted, no keys stored", Value: accepted[empty], Unit: "/s"},
		figure{What: "accepted with them, against without", Value: accepted[full] / accepted[empty], AtLeast: .9},
		figure{What: "repeats answered, no keys stored", Value: replayed[empty], Unit: "/s"},
		figure{What: "repeats answered with them, against without", Value: replayed[full] / replayed[empty], AtLeast: .9},
	)
	return nil
}

// sweep starts a worker and watches it delete what has expired, for a minute at most, while it buys what was
// ordered meanwhile.
func (s *stack) sweep() error {
	began := time.Now()
	if err := s.startWorker(nil); err != nil {
		return err
	}
	var swept float64
	for left := true; (left || swept == 0) && time.Since(began) < sized(s.run, time.Minute, shortTimeout); {
		if err := loop.Sleep(s.run.ctx, 200*time.Millisecond); err != nil {
			return err
		}
		err := s.db.QueryRow(s.run.ctx, `
			SELECT EXISTS (SELECT 1 FROM idempotency_keys WHERE state = 'completed' AND expires_at < now())`).Scan(&left)
		if err != nil {
			return fmt.Errorf("asking whether expired keys are left: %w", err)
		}
		if swept, err = s.worker.metric(s.run.ctx, "waybill_swept_keys_total"); err != nil {
			return err
		}
	}
	took := time.Since(began).Seconds()
	s.run.report.add(figure{What: "expired keys deleted, while labels are bought", Value: swept / took, Unit: "/s", AtLeast: 2000})
	return nil
}
