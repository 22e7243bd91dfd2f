package main

import (
	"fmt"
	"time"

	"waybill/internal/platform/loop"
)

// books are the questions that tell what has become of orders.
type books struct {
	// open asks whether any order has not ended.
	open string

	// bought asks for the labels of orders since $1: how many, when the last was bought, and how many after $2.
	bought string

	// history asks how many labels were bought in each second since $1.
	history string
}

var ours = books{
	open: `SELECT EXISTS (SELECT 1 FROM idempotency_keys WHERE expires_at IS NULL)`,
	bought: `
		SELECT count(*), max(finished_at), count(*) FILTER (WHERE finished_at > $2)
		FROM label_intents
		WHERE created_at >= $1 AND state = 'purchased'`,
	history: `
		SELECT floor(extract(epoch FROM finished_at - $1))::int, count(*)
		FROM label_intents
		WHERE created_at >= $1 AND state = 'purchased'
		GROUP BY 1`,
}

// drain waits until every order has ended. It looks seldom: looking costs what it waits for.
func (s *stack) drain() error {
	for {
		var open bool
		if err := s.db.QueryRow(s.run.ctx, s.books.open).Scan(&open); err != nil {
			return fmt.Errorf("asking whether all is bought: %w", err)
		}
		if !open && s.run.workload.announced {
			return s.awaitDownloads()
		}
		if !open {
			return nil
		}
		if err := loop.Sleep(s.run.ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}
