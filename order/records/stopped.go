package records

import "waybill/outbox/shippable"

// pullDays is how long a stopped parcel stays in the view [ToPull] after its stop, and in [Left] after its first scan.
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

// firstScan is when Waybill learned that the parcel of a label l had left, or NULL.
const firstScan = `(SELECT scan_recorded_at FROM label_tracking WHERE label_id = l.label_id)`

// leftAfterReplacement is true if the carrier first scanned a label l, with its tracking lt, after a later version had replaced it.
const leftAfterReplacement = `lt.state = 'scanned' AND coalesce(lt.scanned_at, lt.scan_recorded_at) > l.replaced_at`

// leftSQL is the condition that the parcel of a label l has left although it is stopped or on hold. It needs no print in the console,
// because callers print too.
//
// A cancellation or a void counts if it came before Waybill learned of the scan, because someone believes that the parcel is stopped.
// A replacement, and the void that it requests, counts only if it came before the scan itself, because lost parcels are shipped again.
// A label does not record when its hold began, so any hold counts until the label is replaced.
var leftSQL = `EXISTS (
	SELECT FROM label_tracking AS lt WHERE lt.label_id = l.label_id AND lt.state = 'scanned' AND (
		l.held AND l.replaced_at IS NULL OR (
			lt.scan_recorded_at > least(
				(SELECT min(recorded_at) FILTER (WHERE outcome = 'cancel_requested') FROM carrier_calls WHERE intent_id = l.intent_id),
				CASE WHEN l.void_state <> 'refused' THEN nullif(l.void_requested_at, l.replaced_at) END)
			OR ` + leftAfterReplacement + `
		) AND ` + shippable.Stopped("l") + `
	) OFFSET 0)`

// UnacknowledgedSQL is the condition that a label l has left although it is stopped, and that no supervisor has acknowledged that.
var UnacknowledgedSQL = leftSQL + ` AND (SELECT acknowledged_at FROM label_prints WHERE label_id = l.label_id) IS NULL`

// stoppedAt is when the label of an intent i was last voided, replaced or cancelled. An open void never becomes too old.
var stoppedAt = latest(`greatest(
	CASE WHEN ` + voiding + ` THEN ` + never + ` ELSE coalesce(voided_at, replaced_at) END,
	(SELECT max(recorded_at) FILTER (WHERE outcome = 'cancel_requested') FROM carrier_calls WHERE intent_id = l.intent_id))`)

// unconfirmedSince is when the label of an intent i was bought, replaced or released. An old label would not join a wave anyway.
var unconfirmedSince = latest(`greatest(bought_at, replaced_at, released_at)`)
