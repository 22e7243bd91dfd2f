package query

import (
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/operations/accountid"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/machine"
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
}

// FieldList is a space-separated list of JSON pointers.
type FieldList string

// Pointers returns the list's elements.
func (f FieldList) Pointers() []string { return strings.Fields(string(f)) }

// HoldColumn selects [Intent.Hold] for an intent i.
const HoldColumn = `coalesce(CASE WHEN i.finished_at IS NULL THEN (
	SELECT nullif(` + accountstate.StateSQL + `, 'active') FROM carrier_accounts AS a WHERE a.carrier = i.carrier
) END, '')`

// nextSearch selects [Intent.NextSearch] for an intent i.
const nextSearch = `CASE WHEN i.state = 'in_doubt' THEN (
	SELECT s.next_at FROM intent_searches AS s WHERE s.intent_id = i.intent_id AND s.calls = i.calls
) END`

// Settleable selects [Intent.Settleable] for an intent i.
const Settleable = `(i.settled_by IS NOT DISTINCT FROM 'person' OR ` + nextSearch + ` IS NOT NULL)`

const lastEntry = ` FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND c.kind <> 'void' ORDER BY c.call_id + 0 DESC LIMIT 1`

// intentRow is an intent and the values from which [Intent.Waiting] is derived.
type intentRow struct {
	Intent

	parked  []string
	blocked string
}

// columns reads an intent i.
func (i *intentRow) columns() columns.List {
	return append(ParcelColumns(&i.Parcel),
		columns.Read("i.intent_id", &i.ID),
		columns.Read("i.caller_id", &i.CallerID),
		columns.Read(accountid.NameSQL("i.carrier"), &i.Carrier),
		columns.Read("i.reference", &i.Reference),
		columns.Read("i.state", &i.State),
		columns.Read("coalesce(i.settled_by, '')", &i.SettledBy),
		columns.Read("i.attempts", &i.Attempts),
		columns.Read("i.calls", &i.Calls),
		columns.Read("coalesce(i.label_id, "+NilUUID+")", &i.LabelID),
		columns.Read("coalesce(i.carrier_code, '')", &i.CarrierCode),
		columns.Read("coalesce(i.carrier_message, '')", &i.CarrierMessage),
		columns.Read("i.created_at", &i.CreatedAt),
		columns.Read("i.finished_at", &i.FinishedAt),
		columns.Read("coalesce(i.end_reason, '')", &i.End),
		columns.Read(`coalesce(CASE WHEN i.state = 'rejected' THEN (
		SELECT l.label_id FROM labels AS l WHERE l.intent_id = i.intent_id ORDER BY l.lost_no LIMIT 1
	) END, `+NilUUID+`)`, &i.DiscardedLabelID),
		columns.Read("coalesce((SELECT c.reason"+lastEntry+"), '')", &i.LastReason),
		columns.Read("coalesce((SELECT c.carrier_code"+lastEntry+"), '')", &i.LastCode),
		columns.Read(HoldColumn, &i.Hold),
		columns.Read("i.cancelled_by IS NOT NULL", &i.CancelRequested),
		columns.Read("i.buy_by", &i.BuyBy),
		columns.Read("i.normalized", &i.Normalized),
		columns.Read("coalesce(nullif(i.pieces, 1), 0)", &i.Pieces),
		columns.Read("i.erased_at IS NOT NULL", &i.Erased),
		columns.Read(Settleable, &i.Settleable),
		columns.Read(nextSearch, &i.NextSearch),
		columns.Read("(ARRAY['high', 'normal', 'low'])[i.priority]", &i.Priority),
		columns.Read(parkedColumn, &i.parked),
		columns.Read(blockedColumn, &i.blocked))
}

var intentColumns = new(intentRow).columns().SQL()

func scanIntent(row pgx.CollectableRow) (Intent, error) {
	var i intentRow
	err := i.columns().Scan(row)
	i.setWaiting(i.parked, i.blocked)
	return i.Intent, err
}
