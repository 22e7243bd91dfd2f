// Package search looks for purchases whose response was lost, at carriers that can prove only that a
// label exists. It owns the tables intent_searches and risked_calls. The decisions are in package machine.
//
// A search buys nothing and takes no lease, so an operator can settle the intent at any time. Each step
// is stored under the lock of the intent's key, and only if the intent is still in the same doubt.
//
// A search's row commits with the unknown outcome. A miss schedules the next step, and a printable match ends the intent.
// If the account replaces lost labels, any other match is discarded, and its confirmed void closes the call. A step that is
// interrupted is repeated. Manual review is requested only after 30 seconds, because most matches come by then.
//
// A call that is closed without proof gets a row of risked_calls from settle.RecordRisk. Its search, the pursuit, waits until
// the intent has ended, because a later call's label has the same reference. A pursuit uses a lookup if there is no search.
package search

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/jobs"
)

// Starts collects the intents of a batch whose open call is to be searched for.
type Starts struct {
	// Jobs must be inserted in the transaction that sends the batch.
	Jobs []jobs.SearchLabel
}

// Add records an intent whose key is locked.
func (s *Starts) Add(intentID uuid.UUID, carrierName string) {
	s.Jobs = append(s.Jobs, jobs.SearchLabel{IntentID: intentID, Carrier: carrierName})
}

// Queue puts the intents in doubt and begins their searches, unless one is running for the same call.
// It must follow the batch's other changes to these intents.
func (s *Starts) Queue(batch *pgx.Batch) {
	for _, job := range s.Jobs {
		batch.Queue(`
			WITH i AS (
				UPDATE label_intents SET state = 'in_doubt', settled_by = 'lookup'
				WHERE intent_id = $1
				RETURNING intent_id, carrier, calls
			)
			INSERT INTO intent_searches AS s (intent_id, carrier, calls, began_at, next_at)
			SELECT intent_id, carrier, calls, now(), now() FROM i
			ON CONFLICT (intent_id) DO UPDATE
			SET carrier = excluded.carrier, calls = excluded.calls, began_at = now(), next_at = now(),
				steps = s.steps + 1, lost_label_id = NULL
			WHERE s.calls <> excluded.calls OR s.next_at IS NULL`, job.IntentID)
	}
}

// Resume runs an ended search once more, unless its label is already discarded. After a cancellation,
// this voids a match that was left for manual review. The intent's key must be locked.
func Resume(ctx context.Context, tx pgx.Tx, intentID uuid.UUID) error {
	_, err := tx.Exec(ctx, `
		UPDATE intent_searches AS s SET next_at = now()
		FROM label_intents AS i
		WHERE s.intent_id = $1 AND i.intent_id = $1 AND s.calls = i.calls AND s.next_at IS NULL AND s.lost_label_id IS NULL`, intentID)
	return err
}
