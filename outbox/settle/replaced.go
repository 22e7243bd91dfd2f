package settle

import (
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
)

// replacedBatch bounds the intents that one call of [Replaced.End] ends.
const replacedBatch = 100

// saleShown is true if the carrier has indicated that an intent i has a label, which is not void yet. Such an intent stays in
// doubt, because a search or an operator can still record the label and have it voided.
var saleShown = `(
	i.unreadable OR ` + sold("i.intent_id", `c.outcome <> 'found_void'`) + `
	OR EXISTS (SELECT FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND c.reason = '` + string(machine.LookupInconclusive) + `')
	OR EXISTS (SELECT FROM intent_searches AS s WHERE s.intent_id = i.intent_id AND s.calls = i.calls AND s.lost_label_id IS NOT NULL)
)`

// selectReplaced selects the intents that [Replaced.End] ends. An intent that is not settleable is left to its lookups or
// repeats, because they end it with proof.
var selectReplaced = `
	SELECT i.intent_id FROM label_intents AS i
	WHERE i.settled_by IS NOT NULL AND CASE WHEN i.cancelled_by IS NOT NULL THEN
		` + query.Settleable + ` AND NOT ` + saleShown + ` AND NOT ` + recovery.ConcernsSQL + ` AND ` + query.Replacement + `
	END`

// Replaced settles the orders in doubt that their caller has cancelled and replaced with a later version. All fields are
// required.
type Replaced struct {
	Txn txn.Runner

	// Guard fails if the database may have lost commits.
	Guard func(context.Context, pgx.Tx) error

	// Complete is like [Service.Complete].
	Complete func(context.Context, pgx.Tx, Decision) error
}

// End ends a batch of these orders as cancelled, and records their calls as risked.
func (r Replaced) End(ctx context.Context) error {
	reading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var ids []uuid.UUID
	batch := &pgx.Batch{}
	batch.Queue(bykey.Settings) // Without statistics, the planner would scan all intents, once a second.
	batch.Queue(selectReplaced + fmt.Sprint(` LIMIT `, replacedBatch)).Query(func(rows pgx.Rows) (err error) {
		ids, err = pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
		return err
	})
	if err := r.Txn.DB.SendBatch(reading, batch).Close(); err != nil {
		return txn.ReadError("list of replaced orders", err)
	}
	for _, id := range ids {
		if err := r.end(ctx, id); err != nil && !errors.Is(err, ErrNotSettleable) {
			return fmt.Errorf("ending the replaced label intent %s: %w", id, err)
		}
	}
	return nil
}

func (r Replaced) end(ctx context.Context, intentID uuid.UUID) error {
	return r.Txn.InTx(ctx, "settle", func(ctx context.Context, tx pgx.Tx) error {
		if err := r.Guard(ctx, tx); err != nil {
			return err
		}
		if err := Lock(ctx, tx, intentID); err != nil {
			return err
		}
		// A search or a late response may have changed the intent since it was listed.
		var due bool
		if err := tx.QueryRow(ctx, `SELECT EXISTS (`+selectReplaced+` AND i.intent_id = $1)`, intentID).Scan(&due); err != nil || !due {
			return err
		}
		if err := RecordRisk(ctx, tx, intentID, ByCaller, 0); err != nil {
			return err
		}
		return r.Complete(ctx, tx, Decision{IntentID: intentID, Token: uuid.New(), Conclusion: machine.ConcludeReplaced()})
	})
}
