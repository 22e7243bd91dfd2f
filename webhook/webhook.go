// Package webhook delivers the outbox's events to callers. [Endpoints] manages the destinations, and [Sender] sends each
// [Event], signed according to https://www.standardwebhooks.com.
//
// An event is delivered at least once, in no guaranteed order, and with the same id each time. The queue is the table
// webhook_deliveries. A job only wakes an endpoint's courier, of which each worker has one.
//
// A courier has places for open requests, and each response frees its place. New events, retries after a timeout and other retries are
// three lanes with places of their own, so that none delays another. Each lane follows these rules:
//
//   - A request that hangs while later ones are accepted is a straggler. It gives up its place, and counts only towards the lane's maximum.
//   - The places grow while they are all used and the response time stays the same. A longer response time shows a queue at the receiver,
//     and shrinks them.
//   - A 429, a 5xx above 500 or a missing response withdraws a place, unless the request was a straggler. Accepted events slowly give it back.
//   - A failure can belong to one event or to the whole receiver, and no status tells them apart. The lane therefore has an allowance
//     of requests, which any accepted event renews. Once it is used up, the lane sends only probes, with pauses that double up to 30 seconds.
//
// A probe has up to three new events: the newest, and those whose type and whose shop have failed least. A handler that fails on some orders,
// one type or one shop therefore delays the other events by one pause. The delay can be longer if nearly all new events fail and only their
// orders tell them apart. A failed probe rests the endpoint for all workers.
//
// An endpoint can also be a Kafka topic. It shares the tables, the log and redelivery, but [Sender.Publish] delivers its
// events in order and never gives them up.
package webhook

import (
	"encoding/json/v2"
	"time"
	"uuid"
)

// Event is the body of a webhook. It contains no names or addresses, unless the caller put them in its metadata.
type Event struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"` // when it happened
	Data      Data      `json:"data"`
}

// Data identifies the order and the label that an event is about. It is empty in a test event.
type Data struct {
	IntentID     *uuid.UUID `json:"intent_id,omitzero"`
	OrderID      *int64     `json:"order_id,omitzero"`
	ParcelNo     *int32     `json:"parcel_no,omitzero"`
	LabelVersion *int32     `json:"label_version,omitzero"`
	Carrier      *string    `json:"carrier,omitzero"`

	// Return is true if the order is for a return label. Its tracking number does not belong in a shipping email.
	Return bool `json:"return,omitzero"`

	// These fields are nil unless a label was bought.
	LabelID    *uuid.UUID `json:"label_id,omitzero"`
	Service    *string    `json:"service,omitzero"`
	TrackingNo *string    `json:"tracking_no,omitzero"`
	CostCents  *int64     `json:"cost_cents,omitzero"`
	Currency   *string    `json:"currency,omitzero"`

	// TrackingURL is the carrier's public page for TrackingNo, if one is known.
	TrackingURL string `db:"-" json:"tracking_url,omitzero"`

	// PieceTrackingNos is nil unless the label has several pieces. It is a pointer so that Data stays comparable.
	PieceTrackingNos *[]string `json:"piece_tracking_nos,omitzero"`

	// Revision is the label's revision at the time of the event. Use it to put a label's events in order.
	Revision *int32 `json:"revision,omitzero"`

	// OrderText is set instead of OrderID if the order id was sent as a string. Both are order_id in JSON.
	OrderText string `json:"-"`
	Shop      string `json:"shop,omitzero"`

	// Reason says why the intent was rejected or failed, such as "cancelled" or "expired".
	Reason string `json:"reason,omitzero"`

	// Discarded gives the reason if the label was charged for a rejected intent.
	Discarded string `json:"discarded,omitzero"`

	// CostUnknown is true if the carrier stated no price. Test marks a label from a carrier's test mode.
	CostUnknown bool `json:"cost_unknown,omitzero"`
	Test        bool `json:"test,omitzero"`

	// Warning is set if the label lacks something that was ordered, such as "duties_not_prepaid".
	Warning string `json:"warning,omitzero"`

	// Metadata is that of the order. It is nil if the order has none, or was erased before the event was sent.
	// It is a pointer so that Data stays comparable.
	Metadata *map[string]string `json:"metadata,omitzero"`
}

// dataFields is Data without its JSON methods.
type dataFields Data

// MarshalJSON writes order_id as a number or a string. It sorts the metadata, so that every try sends the same bytes.
func (d Data) MarshalJSON() ([]byte, error) {
	if d.OrderText == "" {
		return json.Marshal(dataFields(d), json.Deterministic(true))
	}
	return json.Marshal(struct {
		OrderID string     `json:"order_id"`
		Rest    dataFields `json:",embed"`
	}{d.OrderText, dataFields(d)}, json.Deterministic(true))
}

// testType is that of an event which an operator sends to see whether it arrives.
const testType = "test"
