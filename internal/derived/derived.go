// Package derived maintains tables that store the result of a slow query, such as the labels that are on no manifest.
//
// When a row changes, a trigger adds its id to stale_marks in the same transaction. A refresh deletes marks, and then computes
// the derived rows of their ids again. A derived row is therefore either correct or marked, whichever release has made the change,
// and however late that change commits. Writers only add marks, so a purchase never waits for a refresh and cannot fail in one.
//
// Workers refresh every table continuously. A reader first refreshes what remains, so its result does not depend on a worker.
// If a table's query starts to use another column, a trigger must mark the changes of that column.
package derived

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/bykey"
	"waybill/internal/position"
)

// timeout bounds one call. The batches that it has committed stay, so a retry continues the work.
const timeout = 20 * time.Second

// Table describes a derived table.
type Table struct {
	// Name is also the target of the table's marks.
	Name string

	// Batch is the number of marks that one transaction takes.
	Batch int

	// Rebuild holds the statements that replace the rows of the distinct ids $1.
	Rebuild []string

	// Expires is true if rows are deleted after the time in their column expires_at.
	Expires bool

	expiry position.Single
}

// Tracked returns the table with a position, from which [Table.Maintain] searches for expired rows.
func (t Table) Tracked(db *pgxpool.Pool, now func() time.Time) Table {
	t.expiry = position.NewSingle(db, position.ByTime(t.Name, t.Name+"_expiry", "true", "expires_at"), now)
	return t
}

// CatchUp applies all committed changes. Of the history that an upgrade has marked, it applies only the part since a time,
// so that a reader does not wait for the rest.
func (t Table) CatchUp(ctx context.Context, db *pgxpool.Pool, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		if n, err := t.refresh(ctx, db, since, "pg_advisory_xact_lock"); err != nil || n < t.Batch {
			return err
		}
	}
}

// Maintain refreshes one batch, unless another process is refreshing the table, and deletes one batch of expired rows.
// It returns a positive number while it is behind.
func (t Table) Maintain(ctx context.Context, db *pgxpool.Pool) (behind int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var expired int
	if t.Expires {
		from := t.expiry.Next(ctx)
		if err := bykey.InOrder(db).QueryRow(ctx, `
			WITH expired AS (
				DELETE FROM `+t.Name+` WHERE ctid = ANY (ARRAY(
					SELECT ctid FROM `+t.Name+` WHERE expires_at BETWEEN $2 AND now() ORDER BY expires_at LIMIT $1 FOR UPDATE SKIP LOCKED
				)) RETURNING 1
			)
			SELECT count(*) FROM expired`, t.Batch, from).Scan(&expired); err != nil {
			return 0, fmt.Errorf("deleting expired rows of %s: %w", t.Name, err)
		}
	}
	n, err := t.refresh(ctx, db, time.Time{}, "pg_try_advisory_xact_lock")
	if max(n, expired) == t.Batch {
		behind = t.Batch
	}
	return behind, err
}

// refresh applies the newest marks under the table's lock, and returns their number.
func (t Table) refresh(ctx context.Context, db *pgxpool.Pool, since time.Time, lockFunction string) (n int, err error) {
	const newest = `SELECT ctid FROM stale_marks WHERE target = $1 AND marked_at >= $2 ORDER BY marked_at DESC LIMIT $3`
	var stale bool
	if err = bykey.InOrder(db).QueryRow(ctx, `SELECT (`+newest+`) IS NOT NULL`, t.Name, since, 1).Scan(&stale); stale {
		err = pgx.BeginTxFunc(ctx, db, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
			// A frozen process must not keep the lock. A commit that is lost brings its marks back, so it need not be durable.
			if _, err := tx.Exec(ctx, bykey.Settings+bykey.NoSort+`,
				set_config('idle_in_transaction_session_timeout', '5s', true), set_config('synchronous_commit', 'off', true)`); err != nil {
				return err
			}
			var locked bool
			if err := tx.QueryRow(ctx, `SELECT `+lockFunction+`($1::text::regclass::oid::integer, 0)::text <> 'false'`, t.Name).Scan(&locked); err != nil || !locked {
				return err
			}
			var ids []uuid.UUID
			if err := tx.QueryRow(ctx, `
				WITH taken AS (DELETE FROM stale_marks WHERE ctid = ANY (ARRAY(`+newest+`)) RETURNING id)
				SELECT count(*), array_agg(DISTINCT id) FROM taken`, t.Name, since, t.Batch).Scan(&n, &ids); err != nil || n == 0 {
				return err
			}
			batch := &pgx.Batch{}
			for _, sql := range t.Rebuild {
				batch.Queue(sql, ids)
			}
			return tx.SendBatch(ctx, batch).Close()
		})
	}
	if err != nil {
		return 0, fmt.Errorf("refreshing %s: %w", t.Name, err)
	}
	return n, nil
}
