// Package lineage detects that a database is a copy, or has lost commits through a restore or an
// asynchronous failover. While its lineage is in question, nothing outside the database may be changed:
// the carrier may have the labels already, and the original may still be in use.
package lineage

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Acknowledge is the statement that ends the question and accepts the current server.
const Acknowledge = `UPDATE database_lineage SET identity = '', place = '{}', lost_reason = '', acknowledged_at = now()`

// Question returns why the database may be a copy or may have lost commits, or "". It changes nothing,
// and does not depend on a worker having checked the server.
func Question(ctx context.Context, db *pgxpool.Pool) (reason string, err error) {
	err = pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		var last record
		selected := last.columns()
		switch err := selected.Scan(tx.QueryRow(ctx, `SELECT `+selected.SQL()+` FROM database_lineage`)); {
		case errors.Is(err, pgx.ErrNoRows):
			return nil
		case err != nil:
			return err
		}
		now, err := describe(ctx, tx, last.server)
		reason = last.question(now, witness{})
		return err
	})
	if err != nil {
		return "", fmt.Errorf("checking the database's lineage: %w", err)
	}
	return reason, nil
}

// Raise puts the lineage in question, for evidence from outside the database. An earlier reason stays.
func Raise(ctx context.Context, db *pgxpool.Pool, reason string) error {
	_, err := db.Exec(ctx, `
		INSERT INTO database_lineage AS l (lost_reason) VALUES ($1)
		ON CONFLICT (singleton) DO UPDATE SET lost_reason = $1 WHERE l.lost_reason = ''`, reason)
	if err != nil {
		return fmt.Errorf("recording that the database's lineage is in question: %w", err)
	}
	return nil
}
