// Package lineage detects that a database is a copy, or has lost commits through a restore or an
// asynchronous failover. While its lineage is in question, nothing outside the database may be changed:
// the carrier may have the labels already, and the original may still be in use.
//
// The row of database_lineage describes the server that workers last accepted. When another server
// responds, [judge] decides from three kinds of evidence, best first: witnesses outside the database,
// what the operator has declared about the storage, and what the server reveals about itself.
//
//   - A witness remembers each commit, because a heartbeat would miss the fraction of a second that a standby usually
//     lacks. It reads the receipt before the COMMIT, so that the read cannot change the outcome.
//   - Inference waits 18 seconds for processes that may still be running. Otherwise a new worker could buy from a restored
//     backup before a surviving API has reconnected.
//   - A restart in place looks the same as a backup that was put back. Unless a witness confirms it, it is accepted and recorded
//     as unconfirmed. Package recovery then asks the carriers, which are witnesses of every purchase.
//   - APIs testify and only workers decide, so that an API's role cannot release purchases.
//   - A declaration does not explain days without a heartbeat, because that looks the same as a restored snapshot.
//   - The store's marker cannot clear a changed host name, because it does not show which of two equal copies is the
//     original.
package lineage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/columns"
)

// Acknowledge is the statement that ends the question and accepts the current server.
const Acknowledge = `UPDATE database_lineage SET identity = '', place = '{}', lost_reason = '', acknowledged_at = now()`

// record is the row of database_lineage.
type record struct {
	server

	reason         string
	acknowledgedAt time.Time
}

func (r *record) columns() columns.List {
	return columns.List{
		columns.Read("identity", &r.identity),
		columns.Read("timeline", &r.timeline),
		columns.Read("synchronous", &r.synchronous),
		columns.Read("synchronous_storage", &r.declared),
		columns.Read("seen_at", &r.seenAt),
		columns.Read("place", &r.place),
		columns.Read("lost_reason", &r.reason),
		columns.Read("acknowledged_at", &r.acknowledgedAt),
	}
}

// readRecord returns the zero record if no worker has run yet.
func readRecord(ctx context.Context, tx pgx.Tx) (r record, err error) {
	selected := r.columns()
	if err = selected.Scan(tx.QueryRow(ctx, `SELECT `+selected.SQL()+` FROM database_lineage`)); errors.Is(err, pgx.ErrNoRows) {
		err = nil
	}
	return r, err
}

// Question returns why the database may be a copy or may have lost commits, or "". It changes nothing,
// and does not depend on a worker having checked the server.
func Question(ctx context.Context, db *pgxpool.Pool) (reason string, err error) {
	err = pgx.BeginFunc(ctx, db, func(tx pgx.Tx) (err error) {
		var e evidence
		if e.last, err = readRecord(ctx, tx); err != nil || e.stored() != "" {
			reason = e.stored() // Only a worker withdraws a reason.
			return err
		}
		if e.last.identity == "" {
			return nil
		}
		if e.now, err = describe(ctx, tx, e.last.server); err != nil {
			return err
		}
		e.witnesses, err = readWitnesses(ctx, tx, e.last, e.now)
		reason = e.reason()
		return err
	})
	if err != nil {
		return "", fmt.Errorf("checking the database's lineage: %w", err)
	}
	return reason, nil
}

// executor is a pool or a transaction.
type executor interface {
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
}

// Raise puts the lineage in question, for evidence from outside the database. An earlier reason stays.
func Raise(ctx context.Context, db executor, reason string) error {
	_, err := db.Exec(ctx, `
		INSERT INTO database_lineage AS l (lost_reason) VALUES ($1)
		ON CONFLICT (singleton) DO UPDATE SET lost_reason = $1 WHERE l.lost_reason = ''`, reason)
	if err != nil {
		return fmt.Errorf("recording that the database's lineage is in question: %w", err)
	}
	return nil
}
