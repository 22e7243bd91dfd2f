package purchase

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

// reconsiderBatch bounds the intents of one transaction.
const reconsiderBatch = 200

// Reconsider ends the manual reviews whose cause has gone, such as an account that was missing from the configuration. It
// returns how many intents it gave a job.
func (w *Worker) Reconsider(ctx context.Context) (resumed int, err error) {
	if w.cfg.Inert() {
		return 0, nil
	}
	for name, account := range w.Accounts {
		reasons := machine.ReviewsToReconsider(w.describe(account).Caps)
		ids, err := w.cfg.Intents.InReview(ctx, name, reasons)
		if err != nil {
			return resumed, err
		}
		for batch := range slices.Chunk(ids, reconsiderBatch) {
			n, err := w.reconsider(ctx, account, reasons, batch)
			if resumed += n; err != nil {
				return resumed, fmt.Errorf("reconsidering %d manual reviews: %w", len(batch), err)
			}
		}
	}
	if resumed > 0 {
		w.Logger.Info("ended manual reviews whose cause has gone", zap.Int("intents", resumed))
	}
	return resumed, nil
}

func (w *Worker) reconsider(ctx context.Context, account Account, reasons []machine.Reason, ids []uuid.UUID) (int, error) {
	var results []intent.Result
	err := w.cfg.Txn.InTx(ctx, "reconsider", func(ctx context.Context, tx pgx.Tx) error {
		results = nil
		rows, lostCommits, err := intent.Lock(ctx, tx, ids)
		if err != nil || lostCommits {
			return err
		}
		// An operator or a late response may have changed an intent since it was listed.
		why, err := intent.ReviewReasons(ctx, tx, slices.Collect(maps.Keys(rows)), account.Carrier.Name(), reasons)
		if err != nil {
			return err
		}
		for id, reason := range why {
			row := rows[id]
			if reason == machine.SecretChanged && w.refuted(w.preview(row, account, false)) {
				continue
			}
			plan := func(state machine.State) machine.Step {
				assumed := *row
				assumed.Progress.State = state
				return w.preview(&assumed, account, false).Plan.Step
			}
			if c, ok := machine.Reconsider(row.Progress, reason, w.describe(account).Caps, w.cfg.Policy, plan); ok {
				results = append(results, row.Result(c))
			}
		}
		return w.cfg.Intents.Resume(ctx, tx, results)
	})
	if err != nil {
		return 0, err
	}
	return len(results), nil
}
