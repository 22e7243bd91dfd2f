// Package problem is the error document of RFC 9457 (problem+json) as Waybill writes it. It holds
// shapes, codes, their explanations and the errors that all operations share. Which event leads to which code is
// decided where the event happens.
package problem

import (
	"encoding/json/v2"
	"fmt"
	"uuid"

	"waybill/carrier"
)

// ContentType is the media type of every error Waybill answers with (RFC 9457, section 3).
const ContentType = "application/problem+json"

// Document is one problem. Members beyond the standard ones are left out unless set.
type Document struct {
	Type   string `json:"type"`
	Code   Code   `json:"code"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail,omitzero"`

	// Instance is the id of the request the problem arose in.
	Instance string `json:"instance,omitzero"`

	IntentID       string               `json:"intent_id,omitzero"`
	Errors         []carrier.FieldError `json:"errors,omitzero"`
	CarrierCode    string               `json:"carrier_code,omitzero"`
	CarrierMessage string               `json:"carrier_message,omitzero"`

	// Reason says why an intent ended without a label, or why it is waiting.
	Reason string `json:"reason,omitzero"`

	Unprintable []Unprintable `json:"unprintable,omitzero"`

	StoppedLabels []StoppedLabel `json:"stopped_labels,omitzero"`

	// DocURL links to the explanation of Code. New leaves it empty, because the saved response to an order
	// must keep the bytes that earlier releases gave it.
	DocURL string `json:"doc_url,omitzero"`
}

// Unprintable is a label that keeps a wave from being printed.
type Unprintable struct {
	Index  int    `json:"index"`
	ID     string `json:"id"`
	Reason string `json:"reason"`
	Detail string `json:"detail"`
}

// StoppedLabel is a label that must not ship, and that a carrier would put on a manifest nevertheless.
type StoppedLabel struct {
	LabelID    uuid.UUID `json:"label_id"`
	TrackingNo string    `json:"tracking_no"`
	DoNotShip  []string  `json:"do_not_ship"`
	Action     string    `json:"action"`
}

// New starts the document of a code, with the status and title the code always has.
func New(code Code, detail string) Document {
	k, ok := kinds[code]
	if !ok {
		panic(fmt.Sprintf("problem: code %q is not in the table", code))
	}
	return Document{
		Type:   "urn:waybill:problem:" + string(code),
		Code:   code,
		Title:  k.title,
		Status: k.status,
		Detail: detail,
	}
}

// Encode writes the document's bytes; the same document always gives the same bytes.
func (d Document) Encode() []byte {
	b, err := json.Marshal(d, json.Deterministic(true))
	if err != nil {
		panic(fmt.Sprintf("problem: encoding %s: %v", d.Code, err)) // strings and integers only
	}
	return b
}
