package jobs

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// FreeRemoved moves a batch of jobs from the queue of each removed account, which no worker fetches from, to
// the shared queue. It returns how many.
func FreeRemoved(ctx context.Context, tx pgx.Tx) (total int, err error) {
	// With a list of queues, Postgres may read the jobs of all queues.
	rows, _ := tx.Query(ctx, `SELECT $1 || '-' || carrier FROM removed_accounts`, SharedQueue)
	queues, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return 0, err
	}
	for _, queue := range queues {
		n, err := wake(ctx, tx, `queue = $1`, `state = 'available' AND queue = $2`, SharedQueue, queue)
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}
