package apicore

import (
	"cmp"
	"encoding/json/jsontext"
	"math"
	"time"
	"uuid"

	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// IntentBody is a label intent as its caller sees it.
type IntentBody struct {
	IntentID       string          `json:"intent_id"`
	CallerID       string          `json:"caller_id,omitzero"` // for operators, who see those of all callers
	State          machine.State   `json:"state"`
	SettledBy      machine.Settler `json:"settled_by,omitzero"`
	OrderID        jsontext.Value  `json:"order_id"`
	Shop           string          `json:"shop,omitzero"`
	ParcelNo       int32           `json:"parcel_no"`
	Pieces         int             `json:"pieces,omitzero"`
	LabelVersion   int32           `json:"label_version"`
	Carrier        string          `json:"carrier"`
	Reference      string          `json:"reference"`
	Attempts       int             `json:"attempts"`
	Calls          int             `json:"calls"`
	LabelID        string          `json:"label_id,omitzero"`
	CarrierCode    string          `json:"carrier_code,omitzero"`
	CarrierMessage string          `json:"carrier_message,omitzero"`
	CreatedAt      time.Time       `json:"created_at"`
	FinishedAt     *time.Time      `json:"finished_at,omitzero"`

	Reason           machine.EndReason  `json:"reason,omitzero"`
	LastReason       string             `json:"last_reason,omitzero"`
	LastCarrierCode  string             `json:"last_carrier_code,omitzero"`
	AccountState     accountstate.State `json:"account_state,omitzero"`
	CancelRequested  bool               `json:"cancel_requested,omitzero"`
	CancelledBy      string             `json:"cancelled_by,omitzero"`
	BuyBy            time.Time          `json:"buy_by,omitzero"`
	DiscardedLabelID uuid.UUID          `json:"discarded_label_id,omitzero"`
	Normalized       []string           `json:"normalized,omitempty"`
	Erased           bool               `json:"erased,omitzero"`
	NextSearchAt     time.Time          `json:"next_search_at,omitzero"`
	Priority         query.Priority     `json:"priority"`
	Waiting          waitingBody        `json:"waiting,omitzero"`
	Metadata         jsontext.Value     `json:"metadata,omitzero"`

	// Timeline is shown of an intent that is read by itself, not in lists.
	Timeline []EventBody `json:"timeline,omitempty"`
}

// waitingBody says what an unfinished intent waits for.
type waitingBody struct {
	Reason           string `json:"reason"`
	Carrier          string `json:"carrier"`
	CarrierCode      string `json:"carrier_code,omitzero"`
	CarrierMessage   string `json:"carrier_message,omitzero"`
	Ahead            *int   `json:"ahead,omitzero"`
	EstimatedSeconds int    `json:"estimated_seconds,omitzero"`
}

func newWaitingBody(w query.Waiting) waitingBody {
	if w.Reason == "" {
		return waitingBody{}
	}
	body := waitingBody{Reason: w.Reason, Carrier: w.Carrier, EstimatedSeconds: int(math.Ceil(w.Estimate.Seconds()))}
	body.CarrierCode, body.CarrierMessage = w.CarrierCode, w.CarrierMessage
	if w.Ahead > 0 || w.Estimate > 0 { // Without an estimate, 0 may mean that the queue was not counted.
		body.Ahead = &w.Ahead
	}
	return body
}

// EventBody is one event of an intent's timeline.
type EventBody struct {
	At          time.Time `json:"at"`
	Kind        string    `json:"kind"`
	Outcome     string    `json:"outcome"`
	Reason      string    `json:"reason,omitzero"`
	CarrierCode string    `json:"carrier_code,omitzero"`

	// The choice that was quoted, taken or skipped.
	Carrier string `json:"carrier,omitzero"`
	Service string `json:"service,omitzero"`

	// Detail says why a skipped choice cannot take the shipment.
	Detail string `json:"detail,omitzero"`

	// For operators: the carrier's own words, or who decided, and why.
	CarrierMessage string `json:"carrier_message,omitzero"`
	Actor          string `json:"actor,omitzero"`
	Why            string `json:"why,omitzero"`

	// For operators: the label that the carrier reported.
	CarrierLabelID string `json:"carrier_label_id,omitzero"`
	TrackingNo     string `json:"tracking_no,omitzero"`

	// The choice's quote or, for operators, the price of that label.
	CostCents *int64 `json:"cost_cents,omitzero"`
	Currency  string `json:"currency,omitzero"`
}

// NewEventBody returns a timeline entry without what only operators see.
func NewEventBody(e query.TimelineEntry) EventBody {
	body := EventBody{
		At: e.At.UTC(), Kind: e.Kind, Outcome: e.Outcome, Reason: e.Reason, CarrierCode: e.CarrierCode,
		Carrier: e.Carrier, Service: e.Service,
	}
	if e.Outcome == "skipped" { // These words are Waybill's own.
		body.Detail = e.Words
	}
	if e.Carrier != "" && e.Currency != "" {
		body.CostCents, body.Currency = &e.CostCents, e.Currency
	}
	return body
}

// NewIntentBody returns an intent without its timeline.
func NewIntentBody(i query.Intent) IntentBody {
	body := IntentBody{
		IntentID:       i.ID.String(),
		State:          i.State,
		SettledBy:      i.SettledBy,
		OrderID:        i.Parcel.OrderJSON(),
		Shop:           i.Parcel.Shop,
		ParcelNo:       i.Parcel.ParcelNo,
		Pieces:         i.Pieces,
		LabelVersion:   i.Parcel.LabelVersion,
		Carrier:        i.Carrier,
		Reference:      i.Reference,
		Attempts:       i.Attempts,
		Calls:          i.Calls,
		LabelID:        IDString(i.LabelID),
		CarrierCode:    i.CarrierCode,
		CarrierMessage: i.CarrierMessage,
		CreatedAt:      i.CreatedAt.UTC(),

		Reason:           i.End,
		LastReason:       i.LastReason,
		LastCarrierCode:  i.LastCode,
		AccountState:     i.Hold,
		CancelRequested:  i.CancelRequested,
		CancelledBy:      i.CancelledBy,
		BuyBy:            cmp.Or(i.BuyBy, new(time.Time)).UTC(),
		DiscardedLabelID: i.DiscardedLabelID,
		Normalized:       i.Normalized.Pointers(),
		Erased:           i.Erased,
		NextSearchAt:     cmp.Or(i.NextSearch, new(time.Time)).UTC(),
		Priority:         cmp.Or(i.Priority, query.PriorityNormal),
		Waiting:          newWaitingBody(i.Waiting),
		Metadata:         i.Metadata.JSON(),
	}
	if i.FinishedAt != nil {
		body.FinishedAt = new(i.FinishedAt.UTC())
	}
	return body
}

// IDString spells an id; the nil id, which names nothing, is left out of answers.
func IDString(id uuid.UUID) string {
	if id == uuid.Nil() {
		return ""
	}
	return id.String()
}
