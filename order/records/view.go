package records

import (
	"strconv"
	"strings"

	"waybill/internal/bykey"
	"waybill/outbox/shippable"
)

// View selects parcels by their status.
type View string

// The views.
const (
	All               View = ""
	Waiting           View = "waiting"
	InDoubt           View = "in_doubt"
	NoLabel           View = "no_label"
	ReplacementFailed View = "replacement_failed"
	Replaced          View = "replaced"
	OnHold            View = "on_hold"
	Unused            View = "unused"
	Shipped           View = "shipped"
	Delivered         View = "delivered"
	Exceptions        View = "exceptions"
	Stalled           View = "stalled"
	ToPull            View = "to_pull"
	Left              View = "left"
	Unconfirmed       View = "unconfirmed"

	// These views select purchases and voids, whatever has become of their parcels.
	Purchased    View = "purchased"
	Unsuccessful View = "unsuccessful"
	Voiding      View = "voiding"
	Voided       View = "voided"
	Unvoided     View = "unvoided"
	VoidRefused  View = "void_refused"
)

const (
	// NoLabelDays is how long a parcel stays in the views [NoLabel] and [ReplacementFailed] after its order has ended.
	NoLabelDays = 7

	// RecentDays is the age at which an order leaves those views, and the overview's delivery problems, in any case.
	// It is also how long the view [Replaced] lists a label that is replaced and not voided.
	RecentDays = 30
)

const (
	unvoided       = bykey.VoidState + ` IN ('in_doubt', 'refused') AND (void_state || '' = 'in_doubt' OR discarded IS NOT NULL AND bought_at > now() - interval '30 days')`
	voiding        = bykey.VoidState + ` IN ('requested', 'in_doubt')`
	unvoidedLabels = `labels WHERE ` + unvoided

	// The intent's state has no index; unfinished intents are found through their keys.
	unfinishedIntents = `idempotency_keys AS k, LATERAL (
		SELECT intent_id, carrier, state, created_at FROM label_intents WHERE (caller_id, idem_key) = (k.caller_id, k.idem_key) LIMIT 1
	) AS i WHERE k.expires_at IS NULL`

	intents = `SELECT created_at, intent_id FROM label_intents`
)

var (
	recentStart      = `now() - ` + days(RecentDays)
	voidRefused      = bykey.VoidState + ` = 'refused' AND bought_at > ` + recentStart
	failureExpiry    = `least(i.created_at + ` + days(RecentDays) + `, i.finished_at + ` + days(NoLabelDays) + `)`
	recentlyFailed   = `i.end_reason <> 'cancelled' AND ` + failureExpiry + ` > now()`
	recentlyReplaced = `void_state <> 'voided' AND replaced_at > ` + recentStart

	// replaced includes a label that the cancellation of a later version has stopped, because nobody has asked for its refund.
	replaced = `(` + statusIs("replaced") + ` OR ` + statusIs("cancelled") + ` AND ` + shippable.CancelledBy("i") + ` IS NULL)`
)

// viewSQL has a view's condition on an intent i. At most one of the other fields says how to find those intents.
type viewSQL struct {
	condition string

	// expiry is the time at which i leaves the view. A view that has one is kept in [StoredViews].
	expiry string

	// tracking is the predicate of the view's indexes on label_tracking.
	tracking string

	// unfinished selects open work, which is little enough to sort. OFFSET 0 stops the planner from walking all intents instead.
	unfinished string
}

const never = `'infinity'::timestamptz`

var views = map[View]viewSQL{
	All:               {condition: `true`},
	Waiting:           {condition: statusIs("waiting"), unfinished: `SELECT i.created_at, i.intent_id FROM ` + unfinishedIntents},
	InDoubt:           {condition: statusIs("in_doubt"), unfinished: intents + ` WHERE settled_by IS NOT NULL OFFSET 0`},
	NoLabel:           {condition: recentlyFailed + ` AND ` + statusIs("no_label"), expiry: failureExpiry},
	ReplacementFailed: {condition: recentlyFailed + ` AND ` + statusIs("replacement_failed"), expiry: failureExpiry},
	Replaced:          {condition: labelIs(recentlyReplaced) + ` AND ` + replaced, expiry: latest(`replaced_at`) + ` + ` + days(RecentDays)},
	OnHold:            {condition: statusIs("on_hold"), expiry: never},
	Unused:            {condition: statusIs("unused"), expiry: never},
	Shipped:           {condition: statusIs("shipped"), tracking: `state = 'scanned' AND status IS DISTINCT FROM 'delivered'`},
	Delivered:         {condition: statusIs("delivered"), tracking: `status = 'delivered'`},
	Exceptions:        {condition: statusIs("exception", "returned"), expiry: never},
	Stalled:           {condition: statusIs("stalled"), expiry: never},
	ToPull:            {condition: labelIs(ToPullSQL), expiry: stoppedAt + ` + ` + days(pullDays)},
	Left:              {condition: labelIs(UnacknowledgedSQL), expiry: leftExpiry},
	Unconfirmed:       {condition: labelIs(UnconfirmedSQL), expiry: unconfirmedSince + ` + ` + days(RecentDays)},

	Purchased:    {condition: `i.state = 'purchased' AND ` + labelIs(`label_id = i.label_id AND NOT `+shippable.Stopped("l"))},
	Unsuccessful: {condition: `i.end_reason IS NOT NULL`, expiry: never},
	Unvoided:     {condition: labelIs(unvoided), unfinished: intentsOf(`SELECT intent_id FROM ` + unvoidedLabels)},
	VoidRefused:  {condition: labelIs(voidRefused), unfinished: intentsOf(`SELECT intent_id FROM labels WHERE ` + voidRefused)},
	Voiding:      {condition: labelIs(voiding), unfinished: intentsOf(`SELECT intent_id FROM labels WHERE ` + voiding)},
	Voided:       {condition: labelIs(`voided_at IS NOT NULL`), expiry: never},
}

func statusIs(statuses ...string) string {
	return StatusSQL + ` IN ('` + strings.Join(statuses, `', '`) + `')`
}

func days(n int) string { return `interval '` + strconv.Itoa(n) + ` days'` }

// ownLabels is a FROM item with the labels of an intent i. OFFSET 0 stops the planner from reading a whole partial index instead.
const ownLabels = `(SELECT * FROM labels WHERE intent_id = i.intent_id OFFSET 0) AS l`

// latest selects the greatest value of an expression over the labels l of an intent i.
func latest(expression string) string {
	return `(SELECT max(` + expression + `) FROM ` + ownLabels + `)`
}

func labelIs(condition string) string {
	return `EXISTS (SELECT FROM ` + ownLabels + ` WHERE ` + condition + ` OFFSET 0)`
}

func intentsOf(ids string) string {
	return intents + ` WHERE intent_id = ANY (ARRAY(` + ids + `)) OFFSET 0`
}
