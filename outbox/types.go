package outbox

import (
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
)

// Types of the state machine.
type (
	// State is the state of an intent.
	State = machine.State
	// Settler says what resolves an intent in doubt.
	Settler = machine.Settler
	// EndReason says why an intent was rejected or failed.
	EndReason = machine.EndReason
	// Reason says why a step was planned or an attempt ended.
	Reason = machine.Reason
	// Step is what an attempt does under its lease.
	Step = machine.Step
	// Policy limits an intent's calls and lookups. [machine.Policy] lists the fields and their defaults.
	Policy = machine.Policy
)

// Records and list filters.
type (
	// Parcel identifies a label by OrderID, ParcelNo and LabelVersion. Its method WithOrder sets a shop or a text id.
	Parcel = query.Parcel
	// Intent is a durable order for one label.
	Intent = query.Intent
	// StoredOrder is an intent's normalised order, including its addresses.
	StoredOrder = query.StoredOrder
	// Alternative is another choice of a StoredOrder.
	Alternative = query.Alternative
	// Metadata is a caller's own keys and values for an order.
	Metadata = query.Metadata
	// FieldList is a space-separated list of JSON pointers.
	FieldList = query.FieldList
	// Label is a purchased label.
	Label = query.Label
	// TimelineEntry is the result of a carrier request, or a decision.
	TimelineEntry = query.TimelineEntry
	// LabelFilter selects labels.
	LabelFilter = query.LabelFilter
	// IntentFilter selects intents.
	IntentFilter = query.IntentFilter
	// Priority decides which of the orders that wait for a carrier account goes first.
	Priority = query.Priority
	// Waiting says why an unfinished intent is delayed.
	Waiting = query.Waiting
	// Page selects up to Limit rows. After is the id of the previous page's last row, or uuid.Nil for the first page.
	Page = query.Page
)

// The states. Purchased, Rejected and Failed are final.
const (
	Pending   = machine.Pending
	Purchased = machine.Purchased
	Rejected  = machine.Rejected
	Failed    = machine.Failed
	InDoubt   = machine.InDoubt
)

// An intent in doubt is resolved by lookups, or by manual review or an invoice.
const (
	SettledByLookup = machine.SettledByLookup
	SettledByPerson = machine.SettledByPerson
)

// The end reasons. EndUnavailable and EndGivenUp go with Failed, the others with Rejected.
const (
	EndRefused       = machine.EndRefused
	EndOverPrice     = machine.EndOverPrice
	EndPaidButFailed = machine.EndPaidButFailed
	EndCancelled     = machine.EndCancelled
	EndExpired       = machine.EndExpired
	EndSuperseded    = machine.EndSuperseded
	EndUnavailable   = machine.EndUnavailable
	EndGivenUp       = machine.EndGivenUp
)

// The priorities. The zero value means PriorityNormal.
const (
	PriorityHigh   = query.PriorityHigh
	PriorityNormal = query.PriorityNormal
	PriorityLow    = query.PriorityLow
)

// NewMetadata encodes a caller's keys and values.
func NewMetadata(values map[string]string) Metadata { return query.NewMetadata(values) }

// FirstRevision is the revision of a label when it is bought.
const FirstRevision = 1

// ErrNoSuchPlace means that a cursor names a row that does not exist or belongs to another caller.
var ErrNoSuchPlace = query.ErrNoSuchPlace
