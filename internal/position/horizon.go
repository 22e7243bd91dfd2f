package position

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	// margin covers a key that was taken at the start of the statement that locks the table.
	margin = 100 * time.Millisecond

	// horizonTimeout keeps a half-open connection from stalling the steps.
	horizonTimeout = 5 * time.Second
)

// horizon follows the transactions that write a queue. Their locks show them to every role, unlike pg_stat_activity, and a
// transaction that only reads the queue or writes other tables does not hold it back.
type horizon struct {
	// readAt is the process's time before the latest reading, and databaseTime the database's time during it.
	readAt, databaseTime time.Time

	// writers holds the earliest key that each open transaction can have written, by virtual transaction id.
	writers map[string]time.Time
}

// advance reads the open transactions. Every row with a key before settled has committed. No row that was written since the
// previous call has a key before earliest, even if the database's clock has been set back meanwhile.
func (h *horizon) advance(ctx context.Context, db *pgxpool.Pool, tables []string, now func() time.Time) (earliest, settled time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, horizonTimeout)
	defer cancel()
	next := horizon{readAt: now(), writers: map[string]time.Time{}}
	var open []string
	err = db.QueryRow(ctx, `
		SELECT statement_timestamp(), ARRAY(
			SELECT virtualtransaction FROM pg_locks
			WHERE mode = 'RowExclusiveLock' AND relation = ANY ($1::text[]::regclass[])
				AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
		)`, tables).Scan(&next.databaseTime, &open)
	if err != nil {
		return earliest, settled, fmt.Errorf("reading the open transactions: %w", err)
	}
	earliest, settled = earlier(h.databaseTime, next.databaseTime.Add(-now().Sub(h.readAt))), next.databaseTime
	for _, id := range open {
		since := earliest
		if known, ok := h.writers[id]; ok {
			since = earlier(known, since)
		}
		next.writers[id], settled = since, earlier(settled, since)
	}
	*h = next
	return earliest.Add(-margin), settled.Add(-margin), nil
}
