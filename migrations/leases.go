package migrations

import (
	"context"
	"fmt"
	"math"

	"github.com/jackc/pgx/v5"
)

const (
	// firstRelease is the schema of release 0.1.
	firstRelease = 17

	// previousRelease is the schema of the oldest release whose programs may keep running during a migration.
	previousRelease = 103
)

// skipsRelease reports whether the database has the schema of a release before the previous one.
func skipsRelease[T any](applied map[int]T) bool {
	_, recent := applied[previousRelease]
	return len(applied) >= firstRelease && !recent
}

// refuseLeases fails while a worker holds a lease. That worker may have a call in flight, and the newest schema does not
// correct what an older release would store as its result.
func refuseLeases(ctx context.Context, conn *pgx.Conn) error {
	var seconds float64
	err := conn.QueryRow(ctx, `
		SELECT coalesce(extract(epoch FROM max(locked_until) - clock_timestamp()), 0)::float8
		FROM idempotency_keys WHERE expires_at IS NULL`).Scan(&seconds)
	if err != nil {
		return fmt.Errorf("looking for running workers: %w", err)
	}
	if seconds > 0 {
		return fmt.Errorf("a worker holds a lease in this database, and its release is too old to run during this upgrade. "+
			"Nothing was changed. Stop all of Waybill's programs, and run \"waybill migrate\" again. "+
			"If the worker was killed, first wait %.0f s for its lease to end",
			math.Ceil(seconds))
	}
	return nil
}
