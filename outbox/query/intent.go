package query

import (
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
	"waybill/outbox/shippable"
	"waybill/storage/accountid"
)

// Intent is a label intent as its caller may see it.
type Intent struct {
	ID             uuid.UUID
	CallerID       string
	Parcel         Parcel
	Carrier        string
	Reference      string
	State          machine.State
	SettledBy      machine.Settler
	Attempts       int
	Calls          int
	LabelID        uuid.UUID
	CarrierCode    string
	CarrierMessage string
	CreatedAt      time.Time
	FinishedAt     *time.Time

	// End says why the intent was rejected or failed. It is empty for intents that ended under schema 17.
	End machine.EndReason

	// DiscardedLabelID is the label that was charged for a rejected intent, or uuid.Nil.
	DiscardedLabelID uuid.UUID

	// LastReason and LastCode come from the latest timeline entry.
	LastReason, LastCode string

	// Hold is the state of the carrier account while it holds this unfinished intent, or empty.
	Hold accountstate.State

	CancelRequested bool
	BuyBy           *time.Time

	// Normalized lists the request fields that were changed on acceptance.
	Normalized FieldList

	// Erased is true once the intent's personal data has been removed.
	Erased bool

	// Settleable is true if the intent is in manual review or being searched for.
	Settleable bool

	// NextSearch is when the search for a lost purchase takes its next step, or nil if none is running.
	NextSearch *time.Time

	// Pieces is the number of parcels in a multi-piece shipment, starting with Parcel, or 0.
	Pieces int

	Priority Priority
	Waiting  Waiting

	Metadata Metadata

	// CancelledBy is "caller" or "operator" if the order is cancelled. Unlike CancelRequested, it also covers a finished order.
	CancelledBy string

	// Return is true for the order of a return label. Only [Reader.Versions] sets it.
	Return bool
}

// FieldList is a space-separated list of JSON pointers.
type FieldList string

// Pointers returns the list's elements.
func (f FieldList) Pointers() []string { return strings.Fields(string(f)) }

// HoldColumn selects [Intent.Hold] for an intent i.
const HoldColumn = `coalesce(CASE WHEN i.finished_at IS NULL THEN (
	SELECT ` + accountstate.HoldSQL + ` FROM carrier_accounts AS a WHERE a.carrier = i.carrier
) END, '')`

// nextSearch selects [Intent.NextSearch] for an intent i.
const nextSearch = `CASE WHEN i.state = 'in_doubt' THEN (
	SELECT s.next_at FROM intent_searches AS s WHERE s.intent_id = i.intent_id AND s.calls = i.calls
) END`

// Settleable selects [Intent.Settleable] for an intent i.
const Settleable = `(i.settled_by IS NOT DISTINCT FROM 'person' OR ` + nextSearch + ` IS NOT NULL)`

// priorityColumn selects the Priority of an intent i.
const priorityColumn = `(ARRAY['high', 'normal', 'low'])[i.priority]`

// lastEntry ignores skipped choices, because they do not explain the order's state.
const lastEntry = ` FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND c.kind <> 'void' AND c.outcome <> 'skipped'
	ORDER BY c.call_id + 0 DESC LIMIT 1`

// intentColumns selects an intent i. Each column is named after its field in [intentRow].
var intentColumns = `
	coalesce(i.order_id, 0) AS order_id, i.parcel_no, i.label_version,
	i.shop, coalesce(i.order_text, '') AS order_text, i.order_quoted AS quoted,
	i.intent_id AS id, i.caller_id, ` + accountid.NameSQL("i.carrier") + ` AS carrier, i.reference,
	i.state, coalesce(i.settled_by, '') AS settled_by, i.attempts, i.calls,
	coalesce(i.label_id, ` + NilUUID + `) AS label_id,
	coalesce(i.carrier_code, '') AS carrier_code, coalesce(i.carrier_message, '') AS carrier_message,
	i.created_at, i.finished_at, coalesce(i.end_reason, '') AS "end",
	coalesce(CASE WHEN i.state = 'rejected' THEN (
		SELECT l.label_id FROM labels AS l WHERE l.intent_id = i.intent_id ORDER BY l.lost_no LIMIT 1
	) END, ` + NilUUID + `) AS discarded_label_id,
	coalesce((SELECT c.reason` + lastEntry + `), '') AS last_reason,
	coalesce((SELECT c.carrier_code` + lastEntry + `), '') AS last_code,
	` + HoldColumn + ` AS hold, i.cancelled_by IS NOT NULL AS cancel_requested, i.buy_by,
	coalesce(` + shippable.CancelledBy("i") + `, '') AS cancelled_by,
	i.normalized, coalesce(nullif(i.pieces, 1), 0) AS pieces, i.erased_at IS NOT NULL AS erased,
	` + Settleable + ` AS settleable, ` + nextSearch + ` AS next_search,
	` + priorityColumn + ` AS priority, ` + metadataColumn("i") + ` AS metadata,
	` + parkedColumn + ` AS parked, ` + blockedColumn + ` AS blocked, ` + failureColumn + ` AS failure`

// intentRow is an intent and the values from which [Intent.Parcel] and [Intent.Waiting] are filled in.
type intentRow struct {
	Intent
	Parcel
	WaitingRow
}

func scanIntent(row pgx.CollectableRow) (Intent, error) {
	i, err := pgx.RowToStructByNameLax[intentRow](row)
	i.Intent.Parcel = i.Parcel
	i.Waiting = i.Explain(i.State, i.Carrier, i.Hold)
	return i.Intent, err
}
