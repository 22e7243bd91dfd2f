package evaluate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/internal/dbconn"
)

// defaultRangeRows takes about a second.
const defaultRangeRows = 10_000

// Each of these ends a transaction and begins the next in one message, so a pooler cannot change the session between them,
// and the temporary tables stay.
const (
	nextSnapshot = `COMMIT; BEGIN ISOLATION LEVEL REPEATABLE READ;` + tune
	nextWrite    = `COMMIT; BEGIN;` + tune
)

// connection runs an evaluation's statements in a series of transactions, each of which handles one range of rows.
// The temporary tables and the planner settings last from one transaction to the next.
type connection struct {
	// Tx is the current transaction. Only the methods in this file may end it.
	pgx.Tx
	locks *dbconn.Locks
	// shared is true behind a pooler in transaction mode.
	shared bool

	// next ends the transaction and begins another. It is empty while the evaluation must keep its snapshot.
	next string
	// committed is true once a transaction has ended.
	committed bool
	// handled counts the rows of the current transaction, up to rangeRows.
	handled, rangeRows int64
	// afterCommit is called between two transactions. Only tests set it.
	afterCommit func() error

	// planner has the settings of the enclosing calls of [connection.withPlanner].
	planner plannerSettings
	// tables has the temporary tables that are created on first use, and exist by now.
	tables map[string]bool
}

// connect begins the first transaction of an evaluation. The connection keeps that snapshot until it is told otherwise.
func (s *Session) connect(ctx context.Context, rangeRows int64, afterCommit func() error) (c *connection, err error) {
	c = &connection{locks: s.locks, shared: s.shared, rangeRows: rangeRows, afterCommit: afterCommit, tables: make(map[string]bool)}
	if rangeRows == 0 {
		c.rangeRows = defaultRangeRows
	}
	if s.mode == Keep {
		c.Tx, err = s.conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: beginSnapshot})
	} else {
		c.Tx, err = s.db.Begin(ctx)
	}
	return c, err
}

// readInRanges gives each further range a snapshot of its own.
func (c *connection) readInRanges() { c.next = nextSnapshot }

// startWriting ends the current snapshot. Later transactions see the latest state of each row.
func (c *connection) startWriting(ctx context.Context) error {
	c.next = nextWrite
	return c.endRange(ctx)
}

// endRange commits and begins the next transaction, unless the evaluation must keep its snapshot.
func (c *connection) endRange(ctx context.Context) error {
	if c.next == "" {
		return nil
	}
	if c.next == nextWrite {
		if err := c.locks.Check(ctx); err != nil {
			return err
		}
	}
	c.committed, c.handled = true, 0
	if _, err := c.Exec(ctx, c.next+`;`+c.planner.since(nil)); err != nil {
		return fmt.Errorf("committing a range: %w", err)
	}
	if c.afterCommit != nil {
		return c.afterCommit()
	}
	return nil
}

// count ends the range once it has enough rows.
func (c *connection) count(ctx context.Context, rows int64) error {
	if c.handled += rows; c.handled < c.rangeRows {
		return nil
	}
	return c.endRange(ctx)
}

// finish commits the last transaction.
func (c *connection) finish(ctx context.Context) error {
	if c.shared {
		if _, err := c.Exec(ctx, `DISCARD TEMP`); err != nil {
			return err
		}
	}
	if err := c.locks.Check(ctx); err != nil {
		return err
	}
	return c.Commit(ctx)
}

// release rolls back the current transaction. It does nothing after [connection.finish].
func (c *connection) release(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	if c.committed {
		// The tables were committed, so a rollback alone would leave them to the session's next client.
		_, _ = c.Exec(ctx, `ROLLBACK; DISCARD TEMP`)
	}
	_ = c.Rollback(ctx)
}

// plannerSettings has the values of Postgres parameters, by name. The other parameters have their defaults.
type plannerSettings map[string]string

// since returns the statements that change a transaction's settings from the earlier ones to p.
func (p plannerSettings) since(earlier plannerSettings) (statements string) {
	for _, name := range slices.Sorted(maps.Keys(earlier)) {
		if p[name] == "" {
			statements += `SET LOCAL ` + name + ` = DEFAULT;`
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if p[name] != earlier[name] {
			statements += `SET LOCAL ` + name + ` = ` + p[name] + `;`
		}
	}
	return statements
}

// withPlanner returns a step that runs other steps with additional settings, in however many transactions they take.
// It then restores the enclosing settings.
func (c *connection) withPlanner(settings plannerSettings, steps ...step) step {
	return func(ctx context.Context) error {
		outer, inner := c.planner, make(plannerSettings)
		maps.Copy(inner, outer)
		maps.Copy(inner, settings)
		if err := c.setPlanner(ctx, inner); err != nil {
			return err
		}
		if err := inOrder(ctx, steps...); err != nil {
			return err // The evaluation ends, and its rollback removes the settings.
		}
		return c.setPlanner(ctx, outer)
	}
}

func (c *connection) setPlanner(ctx context.Context, settings plannerSettings) error {
	if statements := settings.since(c.planner); statements != "" {
		if _, err := c.Exec(ctx, statements); err != nil {
			return fmt.Errorf("changing planner settings: %w", err)
		}
	}
	c.planner = settings
	return nil
}
