package outbox

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
)

// A person has said that nothing was bought, and has the carrier called again ([VerdictTryAgain]). What was known by then is dealt with,
// and tells nothing of what a later call buys.

// callAgain has the carrier called again, with a new budget.
func (o *Outbox) callAgain(ctx context.Context, tx pgx.Tx, it completeItem) error {
	if _, err := tx.Exec(ctx, `
		UPDATE label_intents SET deferrals = calls - unbegun, written_off = 0 WHERE intent_id = $1`, it.lease.intentID); err != nil {
		return fmt.Errorf("giving a new budget: %w", err)
	}
	return o.enqueue(ctx, tx, []BuyLabel{{IntentID: it.lease.intentID, Carrier: it.order.carrier}})
}

// lastTryAgain is a query for when somebody last had the carrier called again for an intent, as a call_id; NULL if nobody has.
func lastTryAgain(intentID string) string {
	return `SELECT max(s.call_id) FROM carrier_calls AS s
		WHERE s.intent_id = ` + intentID + ` AND s.kind = 'settle' AND s.outcome = '` + string(VerdictTryAgain) + `'`
}

// dismissedLabels is a query for the labels that were known when somebody last had the carrier called again, as [machine.LabelKey] has them.
func dismissedLabels(intentID string) string {
	return `SELECT ` + shownLabel + ` FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND c.carrier_label_id IS NOT NULL AND c.call_id < (` + lastTryAgain(intentID) + `)`
}

// shownLabel is [machine.LabelKey] of a row c of carrier_calls; NULL without a label.
const shownLabel = `(c.carrier_label_id || ' ' || coalesce(c.tracking_no, ''))`

// sold tells whether a label is known of an intent that nobody has dismissed, however often it was told of; by the rows c of
// carrier_calls that are named.
func sold(intentID, by string) string {
	return `EXISTS (
		SELECT 1 FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND ` + by + ` AND c.carrier_label_id IS NOT NULL
			AND ` + shownLabel + ` <> ALL (ARRAY(` + dismissedLabels(intentID) + `))
	)`
}

func soldSince(intentID string) string { return sold(intentID, `true`) }

// soldLate asks only about labels that came when another attempt held the intent.
func soldLate(intentID string) string { return sold(intentID, `c.reason = 'lost_lease'`) }

// keyUsedUp tells whether the carrier key that an intent is bought with can bring no more than what is known: the label that a call
// was answered with, or that the key names another order. An attempt that has lost its lease may have borne the key before it.
func keyUsedUp(intentID string) string {
	return `EXISTS (
		SELECT 1 FROM carrier_calls AS c
		WHERE c.intent_id = ` + intentID + ` AND c.kind = 'buy' AND c.reason <> 'lost_lease'
			AND c.call_id > coalesce((` + lastTryAgain(intentID) + `), 0)
			AND (c.tracking_no IS NOT NULL OR c.carrier_code = '` + carrier.CodeKeyMismatch + `')
	)`
}
