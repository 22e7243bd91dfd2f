package records

import (
	"strconv"
	"strings"

	"waybill/internal/contract/shippable"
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
	Unconfirmed       View = "unconfirmed"

	// These views select purchases and voids, whatever has become of their parcels.
	Purchased    View = "purchased"
	Unsuccessful View = "unsuccessful"
	Voiding      View = "voiding"
	Voided       View = "voided"
	Unvoided     View = "unvoided"
)

const (
	// NoLabelDays is how long a parcel stays in the views [NoLabel] and [ReplacementFailed] after its order has ended.
	NoLabelDays = 7

	// RecentDays is the age at which an order leaves those views, and the overview's delivery problems, in any case.
	// It is also how long the view [Replaced] lists a label that is replaced and not voided.
	RecentDays = 30
)

const (
	unvoided       = `(void_state = 'in_doubt' OR discarded IS NOT NULL AND void_state = 'refused' AND bought_at > now() - interval '30 days')`
	voiding        = `void_state IN ('requested', 'in_doubt')`
	unvoidedLabels = `labels WHERE ` + unvoided

	// The intent's state has no index; unfinished intents are found through their keys.
	unfinishedIntents = `idempotency_keys AS k, LATERAL (
		SELECT intent_id, carrier, state, created_at FROM label_intents WHERE (caller_id, idem_key) = (k.caller_id, k.idem_key) LIMIT 1
	) AS i WHERE k.expires_at IS NULL`

	intents = `SELECT created_at, intent_id FROM label_intents`
)

var (
	recentlyFailed   = `end_reason <> 'cancelled' AND created_at > ` + daysAgo(RecentDays) + ` AND finished_at > ` + daysAgo(NoLabelDays)
	recentlyReplaced = `void_state <> 'voided' AND replaced_at > ` + daysAgo(RecentDays)
)

type viewSQL struct{ condition, source string }

// views holds each view's condition on an intent i. A view that few intents meet also has a source, which
// finds them through an index. OFFSET 0 stops the planner from walking all intents in time order instead.
var views = map[View]viewSQL{
	All:               {condition: `true`},
	Waiting:           {statusIs("waiting"), `SELECT i.created_at, i.intent_id FROM ` + unfinishedIntents},
	InDoubt:           {statusIs("in_doubt"), intents + ` WHERE settled_by IS NOT NULL OFFSET 0`},
	NoLabel:           {recentlyFailed + ` AND ` + statusIs("no_label"), intents + ` WHERE ` + recentlyFailed},
	ReplacementFailed: {recentlyFailed + ` AND ` + statusIs("replacement_failed"), intents + ` WHERE label_version > 1 AND ` + recentlyFailed},
	Replaced:          {labelIs(recentlyReplaced) + ` AND ` + statusIs("replaced"), intentsOf(`SELECT intent_id FROM labels WHERE ` + recentlyReplaced)},
	OnHold:            {statusIs("on_hold"), intentsOf(`SELECT intent_id FROM labels WHERE held AND voided_at IS NULL`)},
	Unused:            {statusIs("unused"), intentsOf(`SELECT (SELECT intent_id FROM labels WHERE label_id = lt.label_id) FROM label_tracking AS lt WHERE unused`)},
	Shipped:           {statusIs("shipped"), tracked(`state = 'scanned' AND status IS DISTINCT FROM 'delivered'`)},
	Delivered:         {statusIs("delivered"), tracked(`status = 'delivered'`)},
	Exceptions:        {statusIs("exception", "returned"), tracked(`status IN ('exception', 'returned')`)},
	Stalled:           {statusIs("stalled"), tracked(`stalled`)},
	ToPull:            {labelIs(ToPullSQL), intentsOf(recentlyStopped)},
	Unconfirmed:       {labelIs(UnconfirmedSQL), intentsOf(mayBeUnconfirmed)},

	Purchased:    {condition: `i.state = 'purchased' AND ` + labelIs(`label_id = i.label_id AND NOT `+shippable.Stopped("l"))},
	Unsuccessful: {`i.end_reason IS NOT NULL`, intents + ` WHERE end_reason IS NOT NULL`},
	Unvoided:     {labelIs(unvoided), intentsOf(`SELECT intent_id FROM ` + unvoidedLabels)},
	Voiding:      {labelIs(voiding), intentsOf(`SELECT intent_id FROM labels WHERE ` + voiding)},
	Voided:       {labelIs(`voided_at IS NOT NULL`), intentsOf(`SELECT intent_id FROM labels WHERE voided_at IS NOT NULL`)},
}

func statusIs(statuses ...string) string {
	return StatusSQL + ` IN ('` + strings.Join(statuses, `', '`) + `')`
}

func daysAgo(days int) string { return `now() - interval '` + strconv.Itoa(days) + ` days'` }

// tracked is a source of the labels whose tracking meets a condition. It leaves out the labels that a search
// found, so that no intent is listed twice.
func tracked(condition string) string {
	return `SELECT ordered_at AS created_at, intent_id FROM label_tracking AS lt
		WHERE ` + condition + ` AND @account IN ('', carrier) AND (SELECT lost_no = 0 FROM labels WHERE label_id = lt.label_id)`
}

func labelIs(condition string) string {
	return `EXISTS (SELECT FROM labels AS l WHERE intent_id = i.intent_id AND ` + condition + ` OFFSET 0)`
}

func intentsOf(ids string) string {
	return intents + ` WHERE intent_id = ANY (ARRAY(` + ids + `)) OFFSET 0`
}
