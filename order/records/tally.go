package records

import (
	"context"
	"time"

	"waybill/internal/bykey"
)

// maxTally bounds the cost of a tally.
const maxTally = 1000

// Tally counts the parcels of a view. If Capped is true, only the newest were counted.
type Tally struct {
	Total     int
	ByAccount map[string]int
	Capped    bool
}

// Tally counts the parcels of a view that were ordered since a time. The view must be one of the [StoredViews].
func (s Store) Tally(ctx context.Context, v View, since time.Time) (t Tally, err error) {
	if err := s.catchUp(ctx, v, since); err != nil {
		return t, err
	}
	err = bykey.InOrder(s.DB).QueryRow(ctx, `
		WITH newest AS (
			SELECT carrier FROM order_views WHERE view = $1 AND created_at >= $2 AND expires_at > now() ORDER BY created_at DESC LIMIT $3
		)
		SELECT coalesce(sum(n), 0)::integer, json_object_agg(carrier, n) FROM (SELECT carrier, count(*) AS n FROM newest GROUP BY carrier) AS c`,
		string(v), since, maxTally).Scan(&t.Total, &t.ByAccount)
	t.Capped = t.Total == maxTally
	return t, err
}
