package dbwatch

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/dbconn"
)

// oldestSnapshotSQL finds what keeps vacuum from removing dead rows in this database. An open write in any database
// does, because every new snapshot includes it. Such a write is listed before the snapshots that only inherit its age.
// Vacuum itself holds nothing back, and autovacuum has no user. A standby without a slot reports through its sender.
const oldestSnapshotSQL = `
	SELECT age, holder FROM (
		SELECT age(xid), inherited, CASE WHEN datid IS NULL THEN 'a standby, through ' ELSE '' END || ` + dbconn.DescribeSession + `
		FROM pg_stat_activity, LATERAL (VALUES (backend_xid, false), (backend_xmin, true)) AS held (xid, inherited)
		WHERE usesysid IS NOT NULL AND (NOT inherited OR datid IS NULL OR datname = current_database())
			AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
		UNION ALL
		SELECT age(transaction), false, format('prepared transaction %L in database %s', gid, database) FROM pg_prepared_xacts
		UNION ALL
		SELECT age(xmin), true, format('replication slot %L', slot_name) FROM pg_replication_slots
	) AS holders (age, inherited, holder)
	ORDER BY age DESC NULLS LAST, inherited LIMIT 1`

// invalidIndexesSQL lists the indexes that a failed concurrent build has left on Waybill's tables. It skips a table
// during a build, whose index is invalid until it ends. Only pg_locks shows an ordinary role which table that is.
const invalidIndexesSQL = `ARRAY(
	SELECT indexrelid::regclass::text FROM pg_index JOIN pg_class AS t ON t.oid = indrelid
	WHERE NOT indisvalid
		AND (relnamespace, relowner) = (SELECT relnamespace, relowner FROM pg_class WHERE oid = 'database_lineage'::regclass)
		AND NOT EXISTS (
			SELECT FROM pg_locks JOIN pg_stat_progress_create_index USING (pid)
			WHERE relation = indrelid AND datname = current_database()
		)
	ORDER BY 1)`

// Upkeep describes what hinders the maintenance of Waybill's tables.
type Upkeep struct {
	// SnapshotAge counts the transactions begun since the oldest snapshot, which SnapshotHolder holds.
	SnapshotAge    int64
	SnapshotHolder string

	InvalidIndexes []string
}

// ReadUpkeep reads the conditions that the metrics report, with the names that an operator needs to end them.
func ReadUpkeep(ctx context.Context, db *pgxpool.Pool) (u Upkeep, err error) {
	err = db.QueryRow(ctx, `SELECT age, holder, `+invalidIndexesSQL+` FROM (`+oldestSnapshotSQL+`) AS oldest`).
		Scan(&u.SnapshotAge, &u.SnapshotHolder, &u.InvalidIndexes)
	return u, err
}
