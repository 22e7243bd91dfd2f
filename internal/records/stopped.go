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

// recentlyStopped selects the candidates for [ToPull]. Each part has an index.
var recentlyStopped = `
	SELECT l.intent_id FROM (
		SELECT intent_id FROM labels WHERE ` + voiding + `
		UNION ALL SELECT intent_id FROM labels WHERE voided_at > ` + daysAgo(pullDays) + `
		UNION ALL SELECT intent_id FROM labels WHERE void_state <> 'voided' AND replaced_at > ` + daysAgo(pullDays) + `
		UNION ALL SELECT intent_id FROM carrier_calls WHERE actor IS NOT NULL AND outcome = 'cancel_requested' AND recorded_at > ` + daysAgo(pullDays) + `
	) AS stopped, LATERAL (SELECT intent_id FROM labels AS l WHERE intent_id = stopped.intent_id AND ` + onABox + ` OFFSET 0) AS l`

// mayBeUnconfirmed selects the candidates for [Unconfirmed]: replaced labels with a withdrawn successor, and the successors of held
// labels. An older label would not join a wave anyway.
var mayBeUnconfirmed = `
	SELECT intent_id FROM labels AS l
	WHERE ` + recentlyReplaced + ` AND ` + unscanned + ` AND ` + shippable.AnyVersion("l", `v.later AND v.state = 'withdrawn'`) + `
	UNION ALL
	SELECT v.intent_id FROM labels AS l, ` + shippable.Versions("l") + `
	WHERE (l.held AND l.voided_at IS NULL OR l.held AND l.voided_at > ` + daysAgo(365) + `) AND l.replaced_at IS NOT NULL
		AND v.later AND v.state = 'live' AND NOT v.confirmed AND (SELECT bought_at FROM labels WHERE label_id = v.label_id) > ` + daysAgo(RecentDays)
