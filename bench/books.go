package main

import (
	"fmt"
	"time"

	"waybill/internal/loop"
)

// books are the questions that tell what has become of orders.
type books struct {
	// open asks whether any order has not ended.
	open string

	// bought asks for the labels of orders since $1: how many, when the last was bought, and how many after $2.
	bought string

	// history asks how many labels were bought in each second since $1.
	history string

	// sold asks how many labels came from the carrier, as opposed to those that the benchmark stored by SQL.
	sold string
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
	sold: fmt.Sprint(`SELECT count(*) FROM labels WHERE order_id < `, firstPastOrder),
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

// checkSales fails unless the carrier has sold exactly as many labels as are stored. Call it after drain.
func (s *stack) checkSales() error {
	var stored, sold int64
	if err := s.db.QueryRow(s.run.ctx, s.books.sold).Scan(&stored); err != nil {
		return fmt.Errorf("counting labels: %w", err)
	}
	if err := s.askCarrier("/sales", &sold); err != nil {
		return err
	}
	if sold != stored || sold == 0 {
		return fmt.Errorf("the carrier sold %d labels, and %d are stored", sold, stored)
	}
	return nil
}

// checkAllBought waits until every order has ended, and fails unless each got exactly one label.
func (s *stack) checkAllBought() error {
	if err := s.drain(); err != nil {
		return err
	}
	var orders, labels int64
	if err := s.db.QueryRow(s.run.ctx, `SELECT count(*), count(label_id) FROM label_intents`).Scan(&orders, &labels); err != nil {
		return fmt.Errorf("counting orders: %w", err)
	}
	if labels != orders {
		return fmt.Errorf("%d orders were accepted and %d labels bought", orders, labels)
	}
	return s.checkSales()
}
