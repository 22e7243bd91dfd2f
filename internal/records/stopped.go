package records

import "waybill/internal/contract/shippable"

// pullDays is how long a stopped parcel stays in the view [ToPull], unless someone pulls it.
const pullDays = 7

const (
	unscanned = `(SELECT state = 'scanned' FROM label_tracking WHERE label_id = l.label_id) IS NOT TRUE`
	onABox    = `(SELECT printed_at IS NOT NULL AND pulled_at IS NULL FROM label_prints WHERE label_id = l.label_id) AND ` + unscanned
)

// These are the conditions that a label l is on a box which must be pulled, and that it waits for a supervisor's confirmation.
var (
	ToPullSQL      = onABox + ` AND ` + shippable.Stopped("l")
	UnconfirmedSQL = unscanned + ` AND cardinality(` + shippable.ConfirmationsOf("l") + `) > 0`
)

// stoppedAt is when the label of an intent i was last voided, replaced or cancelled. An open void never becomes too old.
var stoppedAt = latest(`greatest(
	CASE WHEN ` + voiding + ` THEN ` + never + ` ELSE coalesce(voided_at, replaced_at) END,
	(SELECT max(recorded_at) FILTER (WHERE outcome = 'cancel_requested') FROM carrier_calls WHERE intent_id = l.intent_id))`)

// unconfirmedSince is when the label of an intent i was bought, replaced or released. An old label would not join a wave anyway.
var unconfirmedSince = latest(`greatest(bought_at, replaced_at, released_at)`)
