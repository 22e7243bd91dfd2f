package httpapi

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math"
	"net/http"
	"time"

	"github.com/google/uuid"

	"waybill/internal/order"
	"waybill/internal/problem"
	"waybill/outbox"
)

// intentBody is a label intent as its caller sees it.
type intentBody struct {
	IntentID       string         `json:"intent_id"`
	CallerID       string         `json:"caller_id,omitzero"` // for operators, who see those of all callers
	State          outbox.State   `json:"state"`
	SettledBy      outbox.Settler `json:"settled_by,omitzero"`
	OrderID        jsontext.Value `json:"order_id"`
	Shop           string         `json:"shop,omitzero"`
	ParcelNo       int32          `json:"parcel_no"`
	Pieces         int            `json:"pieces,omitzero"`
	LabelVersion   int32          `json:"label_version"`
	Carrier        string         `json:"carrier"`
	Reference      string         `json:"reference"`
	Attempts       int            `json:"attempts"`
	Calls          int            `json:"calls"`
	LabelID        string         `json:"label_id,omitzero"`
	CarrierCode    string         `json:"carrier_code,omitzero"`
	CarrierMessage string         `json:"carrier_message,omitzero"`
	CreatedAt      time.Time      `json:"created_at"`
	FinishedAt     *time.Time     `json:"finished_at,omitzero"`

	Reason           outbox.EndReason    `json:"reason,omitzero"`
	LastReason       string              `json:"last_reason,omitzero"`
	LastCarrierCode  string              `json:"last_carrier_code,omitzero"`
	AccountState     outbox.AccountState `json:"account_state,omitzero"`
	CancelRequested  bool                `json:"cancel_requested,omitzero"`
	BuyBy            time.Time           `json:"buy_by,omitzero"`
	DiscardedLabelID uuid.UUID           `json:"discarded_label_id,omitzero"`
	Normalized       []string            `json:"normalized,omitempty"`
	Erased           bool                `json:"erased,omitzero"`
	NextSearchAt     time.Time           `json:"next_search_at,omitzero"`
	Priority         outbox.Priority     `json:"priority"`
	Waiting          waitingBody         `json:"waiting,omitzero"`

	// Timeline is shown of an intent that is read by itself, not in lists.
	Timeline []eventBody `json:"timeline,omitempty"`
}

// waitingBody says what a parked intent waits for.
type waitingBody struct {
	Reason           string `json:"reason"`
	Carrier          string `json:"carrier"`
	Ahead            *int   `json:"ahead,omitzero"`
	EstimatedSeconds int    `json:"estimated_seconds,omitzero"`
}

func newWaitingBody(w outbox.Waiting) waitingBody {
	if w.Reason == "" {
		return waitingBody{}
	}
	body := waitingBody{Reason: w.Reason, Carrier: w.Carrier, EstimatedSeconds: int(math.Ceil(w.Estimate.Seconds()))}
	if w.Ahead > 0 || w.Estimate > 0 { // Without an estimate, 0 may mean that the queue was not counted.
		body.Ahead = &w.Ahead
	}
	return body
}

// eventBody is one event of an intent's timeline.
type eventBody struct {
	At          time.Time `json:"at"`
	Kind        string    `json:"kind"`
	Outcome     string    `json:"outcome"`
	Reason      string    `json:"reason,omitzero"`
	CarrierCode string    `json:"carrier_code,omitzero"`

	// The choice that was quoted, taken or skipped.
	Carrier string `json:"carrier,omitzero"`
	Service string `json:"service,omitzero"`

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

func newEventBody(e outbox.TimelineEntry) eventBody {
	body := eventBody{
		At: e.At.UTC(), Kind: e.Kind, Outcome: e.Outcome, Reason: e.Reason, CarrierCode: e.CarrierCode,
		Carrier: e.Carrier, Service: e.Service,
	}
	if e.Carrier != "" && e.Currency != "" {
		body.CostCents, body.Currency = &e.CostCents, e.Currency
	}
	return body
}

// intent is GET /v1/intents/{intent_id}.
func (a *api) intent(w http.ResponseWriter, r *request) error {
	id, err := pathID(r, "intent_id")
	if err != nil {
		return err
	}
	found, err := a.outbox.Intent(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("reading label intent %s: %w", id, err)
	}
	return a.writeIntent(w, r, found, newIntentBody(found), newEventBody)
}

// cancel is DELETE /v1/intents/{intent_id}. It responds with 202 while a carrier call is unresolved.
func (a *api) cancel(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	id, err := pathID(r, "intent_id")
	if err != nil {
		return err
	}
	r.intent = id
	intent, err := a.outbox.Cancel(r.audited(), r.caller.ID, id, r.caller.ID)
	if err != nil {
		return fmt.Errorf("cancelling label intent %s: %w", id, err)
	}
	status := http.StatusOK
	if intent.FinishedAt == nil {
		status = http.StatusAccepted
		setRetryAfter(w.Header(), retryInProgress)
	}
	return writeJSON(w, status, newIntentBody(intent))
}

// intentByKey is GET /v1/intents?idempotency_key=…, for a client that lost every answer.
func (a *api) intentByKey(w http.ResponseWriter, r *request) error {
	key, err := order.ParseKey(r.URL.Query()["idempotency_key"],
		"Send idempotency_key for one intent. For a list, send limit or a filter such as state=in_doubt.")
	if err != nil {
		return err
	}
	found, err := a.outbox.IntentByKey(r.Context(), r.caller.ID, key)
	if err != nil {
		return fmt.Errorf("reading a label intent by key: %w", err)
	}
	return a.writeIntent(w, r, found, newIntentBody(found), newEventBody)
}

func newIntentBody(i outbox.Intent) intentBody {
	body := intentBody{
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
		LabelID:        idString(i.LabelID),
		CarrierCode:    i.CarrierCode,
		CarrierMessage: i.CarrierMessage,
		CreatedAt:      i.CreatedAt.UTC(),

		Reason:           i.End,
		LastReason:       i.LastReason,
		LastCarrierCode:  i.LastCode,
		AccountState:     i.Hold,
		CancelRequested:  i.CancelRequested,
		BuyBy:            value(i.BuyBy).UTC(),
		DiscardedLabelID: i.DiscardedLabelID,
		Normalized:       i.Normalized.Pointers(),
		Erased:           i.Erased,
		NextSearchAt:     value(i.NextSearch).UTC(),
		Priority:         cmp.Or(i.Priority, outbox.PriorityNormal),
		Waiting:          newWaitingBody(i.Waiting),
	}
	if i.FinishedAt != nil {
		finished := i.FinishedAt.UTC()
		body.FinishedAt = &finished
	}
	return body
}

// writeIntent answers with an intent, and adds its timeline to the body, each event as the reader may see it.
func (a *api) writeIntent(
	w http.ResponseWriter, r *request, i outbox.Intent, body intentBody, seen func(outbox.TimelineEntry) eventBody,
) error {
	events, err := a.outbox.Timeline(r.Context(), i.CallerID, i.ID)
	if err != nil {
		return fmt.Errorf("reading the timeline of label intent %s: %w", i.ID, err)
	}
	for _, e := range events {
		body.Timeline = append(body.Timeline, seen(e))
	}
	switch i.State {
	case outbox.Pending:
		setRetryAfter(w.Header(), retryInProgress)
	case outbox.InDoubt:
		setRetryAfter(w.Header(), retryInDoubt)
	case outbox.Purchased, outbox.Rejected, outbox.Failed:
	}
	return writeJSON(w, http.StatusOK, body)
}

// idString spells an id; the nil id, which names nothing, is left out of answers.
func idString(id uuid.UUID) string {
	if id == uuid.Nil {
		return ""
	}
	return id.String()
}

// pathID reads an id from the path. What is no id names nothing: the same answer as for an id of
// somebody else.
func pathID(r *request, name string) (uuid.UUID, error) {
	text := r.PathValue(name)
	id, err := uuid.Parse(text)
	if err != nil || id.String() != text {
		return uuid.Nil, fmt.Errorf("reading %s: %w", name, outbox.ErrNotFound)
	}
	return id, nil
}

func writeJSON(w http.ResponseWriter, status int, body any) error {
	b, err := json.Marshal(body, json.Deterministic(true))
	if err != nil {
		return problem.Refuse(problem.Internal, "").Because(fmt.Errorf("encoding an answer: %w", err))
	}
	writeBody(w, status, b)
	return nil
}
