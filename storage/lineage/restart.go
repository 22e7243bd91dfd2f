package lineage

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// unconfirmed reports whether a server that is being accepted could be a restored backup, because no witness
// vouches for its commits. That includes the first server, which no earlier one can be compared with.
func (e evidence) unconfirmed() bool {
	return e.last.identity == "" || e.changed() && !e.hear().confirmed()
}

// queueUnconfirmed records such a restart, so that the carriers are asked before the next purchases. A server that has been
// running since the database was created has not restarted. While orders are still being asked about after an earlier restart,
// that one's time of loss stays, because either may have been the restore.
func queueUnconfirmed(batch *pgx.Batch, e evidence) {
	batch.Queue(`
		INSERT INTO unconfirmed_restart AS u (started_at, lost_since)
		SELECT $1, CASE WHEN $2::timestamptz < $1 THEN $2 ELSE created END
		FROM (SELECT min(applied_at) AS created FROM schema_migrations) AS m
		WHERE $3 OR created < $1
		ON CONFLICT (singleton) DO UPDATE
		SET started_at = $1, ask_until = 'infinity', lost_since = CASE WHEN u.ask_until = 'infinity' THEN u.lost_since ELSE excluded.lost_since END
		WHERE u.started_at <> $1`, e.now.place.StartedAt, e.last.seenAt, e.changed())
}

// MayBeLostSQL is true if the database may have lost commits, or if no worker has checked the server since it restarted. Before
// the first check, the server has restarted if it is younger than the installation.
const MayBeLostSQL = `coalesce(
	(SELECT lost_reason <> '' OR (place ->> 'started_at')::timestamptz <> pg_postmaster_start_time() FROM database_lineage),
	(SELECT named_at BETWEEN 'epoch' AND pg_postmaster_start_time() FROM installation))`

// RaiseSold is [Raise] for a carrier that has a label for an order which this database has not sent.
func RaiseSold(ctx context.Context, tx pgx.Tx, lostSince time.Time) error {
	return Raise(ctx, tx, soldAlready.text+lastHeartbeat+lostSince.UTC().Format(time.RFC3339))
}
