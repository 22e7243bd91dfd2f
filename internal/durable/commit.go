package durable

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5"
)

// A commit is flushed, and waits for synchronous standbys, only if its transaction has written to the WAL. Setting a
// sequence writes to the WAL without a row lock or a privileged function. A read-only transaction needs that write
// only if there are synchronous standbys. Its commit then waits until they have all the rows that it has read.
const (
	write = `SELECT setval('commit_proof', 1)`
	where = ` WHERE pg_current_xact_id_if_assigned() IS NOT NULL OR current_setting('synchronous_standby_names') <> ''`
)

// Prove is the statement that makes the next COMMIT durable.
const Prove = write + where

// Commit proves and ends a transaction.
const Commit = Prove + `; commit`

// ProveWithReceipt is what [CommitWithReceipt] runs before the COMMIT on every server.
const ProveWithReceipt = receipt + `0` + where

const (
	receipt               = write + `, (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, pg_current_xact_id(), `
	commitWithoutPosition = ProveWithReceipt + `; commit`
	commitWithPosition    = receipt + `pg_current_wal_insert_lsn() - '0/0'` + where + `; commit`
)

// Receipt identifies a commit, so that another server can be asked whether it has the commit.
type Receipt struct {
	// Server is the server's start time, in microseconds.
	Server int64

	// XID is the transaction's id, or 0 if there was nothing to commit.
	XID uint64

	// Position is a WAL position after the transaction's changes and before its commit record, or 0.
	Position uint64
}

// CommitWithReceipt is [Commit] for the connection's open transaction. Ask for the position only if the server
// permits its WAL functions.
func CommitWithReceipt(ctx context.Context, conn *pgx.Conn, position bool) (r Receipt, err error) {
	sql := commitWithoutPosition
	if position {
		sql = commitWithPosition
	}
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil || len(results[0].Rows) == 0 {
		return r, err
	}
	row := results[0].Rows[0]
	var errs [3]error
	r.Server, errs[0] = strconv.ParseInt(string(row[1]), 10, 64)
	r.XID, errs[1] = strconv.ParseUint(string(row[2]), 10, 64)
	r.Position, errs[2] = strconv.ParseUint(string(row[3]), 10, 64)
	if err := errors.Join(errs[:]...); err != nil {
		return r, fmt.Errorf("reading the commit's receipt: %w", err)
	}
	return r, nil
}
