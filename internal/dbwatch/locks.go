package dbwatch

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/dbconn"
	"waybill/internal/loop"
)

// heldFor is far longer than a transaction of a purchase takes.
const heldFor = 2 * time.Second

// lockHoldersSQL lists the transactions that have locked one of Waybill's tables or its rows. It omits the locks of
// backups, vacuum and concurrent index builds, which block no purchase. A prepared transaction has no session.
const lockHoldersSQL = `
	SELECT virtualtransaction, CASE WHEN pid IS NULL THEN 'a prepared transaction' ELSE ` + dbconn.DescribeSession + ` END, tables,
		EXISTS (SELECT FROM pg_locks AS waiter WHERE NOT waiter.granted AND coalesce(held.pid, 0) = ANY (pg_blocking_pids(waiter.pid)))
	FROM (
		SELECT virtualtransaction, pid, string_agg(DISTINCT relname, ', ') AS tables
		FROM pg_locks JOIN pg_class AS t ON t.oid = relation
		WHERE granted AND mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock', 'SIReadLock') AND relkind = 'r'
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
			AND (relnamespace, relowner) = (SELECT relnamespace, relowner FROM pg_class WHERE oid = 'database_lineage'::regclass)
		GROUP BY 1, 2
	) AS held
	LEFT JOIN pg_stat_activity USING (pid)
	WHERE pid IS NULL OR cardinality(pg_blocking_pids(pid)) = 0
	ORDER BY pid`

// LockHolder is a transaction that holds locks, and is not itself waiting for one.
type LockHolder struct {
	Transaction, Session, Tables string

	// Blocking is true if another session is waiting for the transaction.
	Blocking bool
}

// LockHolders returns the transactions that keep their locks for several seconds. It reads them twice, because
// Postgres hides the age of another role's transaction.
func LockHolders(ctx context.Context, db *pgxpool.Pool) ([]LockHolder, error) {
	read := func() ([]LockHolder, error) {
		rows, _ := db.Query(ctx, lockHoldersSQL)
		return pgx.CollectRows(rows, pgx.RowToStructByPos[LockHolder])
	}
	before, err := read()
	if err != nil || len(before) == 0 {
		return nil, err
	}
	if err := loop.Sleep(ctx, heldFor); err != nil {
		return nil, err
	}
	after, err := read()
	return slices.DeleteFunc(after, func(h LockHolder) bool {
		return !slices.ContainsFunc(before, func(b LockHolder) bool { return b.Transaction == h.Transaction })
	}), err
}
