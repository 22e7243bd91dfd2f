package jobs

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// FreeRemoved moves a batch of jobs from the queues of removed accounts, which no worker fetches from, to
// the shared queue. It returns how many.
func FreeRemoved(ctx context.Context, tx pgx.Tx) (int, error) {
	return wake(ctx, tx, `queue = $1`, `
		state = 'available' AND queue = ANY (ARRAY(SELECT $1 || '-' || carrier FROM removed_accounts))`, SharedQueue)
}
