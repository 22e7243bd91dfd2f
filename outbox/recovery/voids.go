package recovery

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// UncheckedVoids are labels of the backup that may have been voided since, because their account could not confirm that
// they are live. Labels that the carrier has scanned are left out.
type UncheckedVoids struct {
	Carrier string
	Labels  int

	// Latest lists the tracking numbers of the newest of them, at most MaxLatest.
	Latest []string
}

// MaxLatest bounds [UncheckedVoids.Latest].
const MaxLatest = 3

func readUncheckedVoids(ctx context.Context, db *pgxpool.Pool, id int64) ([]UncheckedVoids, error) {
	rows, _ := db.Query(ctx, `
		SELECT l.carrier, count(*), (array_agg(l.tracking_no ORDER BY l.label_id DESC))[:$2]
		FROM recovery_checks AS c
		JOIN recoveries AS r USING (recovery_id)
		JOIN labels AS l ON l.intent_id = c.intent_id AND l.reference = c.reference AND l.carrier = c.carrier
		WHERE c.recovery_id = $1 AND c.result <> 'live' AND l.void_state = 'none' AND l.bought_at < r.began_at
			AND NOT EXISTS (SELECT FROM label_tracking AS t WHERE t.label_id = l.label_id AND t.state = 'scanned')
		GROUP BY l.carrier
		ORDER BY l.carrier`, id, MaxLatest)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[UncheckedVoids])
}
