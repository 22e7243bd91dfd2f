package ledger

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"
	"time"
)

// Kind is the type of a ledger entry.
type Kind string

// The kinds of entries.
const (
	Charge Kind = "charge"
	Void   Kind = "void"
)

// Entry is a charge or a void.
type Entry struct {
	Seq     int64  `json:"seq"`
	Kind    Kind   `json:"kind"`
	LabelID string `json:"label_id"`

	// CarrierKey is the request's idempotency key. It is recorded even in modes that ignore keys.
	CarrierKey string `json:"carrier_key"`
	Reference  string `json:"reference"`
	TrackingNo string `json:"tracking_no"`

	// OtherPieces holds the tracking numbers of a multi-piece shipment after the first, separated by spaces.
	// Read it through [Entry.TrackingNos].
	OtherPieces string `json:"other_pieces,omitzero"`

	// AmountCents is the amount charged or refunded. It is never negative.
	AmountCents int64     `json:"amount_cents"`
	Currency    string    `json:"currency"`
	At          time.Time `json:"at"`

	// NothingToRefund marks a void that refunds nothing. The label stays valid, and is billed only if it is scanned.
	NothingToRefund bool `json:"nothing_to_refund,omitzero"`
}

// TrackingNos returns the tracking number of each piece, in order. An ordinary label has one.
func (e Entry) TrackingNos() []string {
	return append([]string{e.TrackingNo}, strings.Fields(e.OtherPieces)...)
}

// Record is one line of the ledger file: an entry and the state that must survive a restart.
type Record struct {
	Entry

	Order    *Order         `json:"order,omitzero"`     // charges only
	Digest   string         `json:"digest,omitzero"`    // identifies the request that CarrierKey is bound to
	RemoteID string         `json:"remote_id,omitzero"` // the shipment id, at a two-step carrier
	Dialect  string         `json:"dialect,omitzero"`   // empty for the reference protocol
	Request  jsontext.Value `json:"told,omitzero"`      // the order in the dialect's own format
	Failed   bool           `json:"failed,omitzero"`    // charged, but no label was generated
	Sandbox  bool           `json:"sandbox,omitzero"`   // sold by a sandbox, and so never billed
	Payer    string         `json:"payer,omitzero"`     // the paying account, if Request does not name it

	// Voided is true for a charge that a later record voids, and VoidedAt is the time of that record.
	Voided   bool      `json:"-"`
	VoidedAt time.Time `json:"-"`

	// BilledOnScan is true, instead of Voided, for a charge whose void had nothing to refund.
	BilledOnScan bool `json:"-"`
}

// Parcels returns each piece of a charge as a record with the piece's tracking number and weight. An ordinary
// label is its own only parcel.
func (r Record) Parcels() []Record {
	if len(r.Order.Pieces) == 0 {
		return []Record{r}
	}
	var parcels []Record
	for i, no := range r.TrackingNos() {
		parcel, order := r, *r.Order
		order.WeightG, order.Dimensions, order.Pieces = r.Order.Pieces[i].WeightG, r.Order.Pieces[i].Dimensions, nil
		order.Printed = append([]string{fmt.Sprintf("PIECE %d OF %d", i+1, len(r.Order.Pieces))}, order.Printed...)
		parcel.TrackingNo, parcel.OtherPieces, parcel.Order = no, "", &order
		parcels = append(parcels, parcel)
	}
	return parcels
}

// DecodeRequest decodes r.Request. It panics if T is not the type that the dialect stored.
func DecodeRequest[T any](r Record) T {
	var t T
	if err := json.Unmarshal(r.Request, &t); err != nil {
		panic(fmt.Sprintf("simulator: reading back a %T: %v", t, err))
	}
	return t
}

// Order is a shipment in the format of the reference protocol. Every dialect converts to it.
type Order struct {
	Reference  string      `json:"reference"`
	Service    string      `json:"service"`
	WeightG    int64       `json:"weight_g"`
	Dimensions *Dimensions `json:"dimensions_mm,omitzero"`
	ShipFrom   *Address    `json:"ship_from"`
	ShipTo     *Address    `json:"ship_to"`
	Format     Format      `json:"label_format"`

	Options jsontext.Value `json:"options,omitzero"`

	ReturnAddress *Address `json:"return_address,omitzero"`

	// Goods holds the values that declared dangerous goods, dry ice or alcohol, in the dialect's own terms.
	Goods []string `json:"goods,omitzero"`

	// Pieces is empty unless the shipment has several parcels. WeightG is then their total.
	Pieces []Piece `json:"pieces,omitempty"`

	// Printed holds the caller's references. Customs is true if the order has a declaration.
	Printed []string `json:"printed,omitzero"`
	Customs bool     `json:"customs,omitzero"`

	// Paper is the size of the label's page.
	Paper Paper `json:"paper,omitzero"`
}

// Paper is a page size. The zero value is 4 by 6 inches.
type Paper string

// The other page sizes.
const (
	Paper4x5 Paper = "4x5"
	Paper4x7 Paper = "4x7"
	PaperA6  Paper = "a6"
	PaperA4  Paper = "a4"
	Letter   Paper = "8.5x11"
)

// Weights returns the weight of each parcel in grams.
func (o *Order) Weights() []int64 {
	if len(o.Pieces) == 0 {
		return []int64{o.WeightG}
	}
	weights := make([]int64, len(o.Pieces))
	for i, p := range o.Pieces {
		weights[i] = p.WeightG
	}
	return weights
}

// SetWeights is the inverse of [Order.Weights].
func (o *Order) SetWeights(weights []int64) {
	o.WeightG, o.Pieces = 0, nil
	for _, weight := range weights {
		o.WeightG += weight
		if len(weights) > 1 {
			o.Pieces = append(o.Pieces, Piece{WeightG: weight})
		}
	}
}

// Piece is one parcel of a multi-piece shipment.
type Piece struct {
	WeightG      int64          `json:"weight_g"`
	Dimensions   *Dimensions    `json:"dimensions_mm,omitzero"`
	InsuredValue jsontext.Value `json:"insured_value,omitzero"`
}

// Format is a label's file format: pdf, png or zpl.
type Format string

// Dimensions are a parcel's sides in millimetres.
type Dimensions struct {
	Length int64 `json:"length"`
	Width  int64 `json:"width"`
	Height int64 `json:"height"`
}

// Address is a sender or a recipient.
type Address struct {
	Name       string `json:"name,omitzero"`
	Company    string `json:"company,omitzero"`
	Street1    string `json:"street1,omitzero"`
	Street2    string `json:"street2,omitzero"`
	City       string `json:"city,omitzero"`
	State      string `json:"state,omitzero"`
	PostalCode string `json:"postal_code,omitzero"`
	Country    string `json:"country,omitzero"`
	Phone      string `json:"phone,omitzero"`
	Email      string `json:"email,omitzero"`

	Residential *bool `json:"residential,omitzero"`
}
