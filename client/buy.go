package client

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// Format is the file format of a printable label.
type Format string

// The formats.
const (
	PDF Format = "pdf"
	PNG Format = "png"
	ZPL Format = "zpl"
)

// Address is a postal address. An order needs Street1, City, Country, and Name or Company. Most accounts
// quote with only PostalCode and Country.
type Address struct {
	Name       string `json:"name,omitzero"`
	Company    string `json:"company,omitzero"`
	Street1    string `json:"street1"`
	Street2    string `json:"street2,omitzero"`
	City       string `json:"city"`
	State      string `json:"state,omitzero"`
	PostalCode string `json:"postal_code,omitzero"`

	// Country is ISO 3166-1 alpha-2, in capitals.
	Country string `json:"country"`
	Phone   string `json:"phone,omitzero"`
	Email   string `json:"email,omitzero"`

	PhoneExtension string `json:"phone_extension,omitzero"`

	// Residential is nil if it is not known whether the address is a home.
	Residential *bool `json:"residential,omitzero"`
}

// Dimensions are a parcel's outer dimensions in millimetres.
type Dimensions struct {
	Length int `json:"length"`
	Width  int `json:"width"`
	Height int `json:"height"`
}

// LabelRequest is an order for one label, identified by shop, order, parcel and version. Optional fields
// with zero values get the server's defaults.
type LabelRequest struct {
	OrderID  int64 `json:"order_id"`
	ParcelNo int   `json:"parcel_no"`

	// LabelVersion numbers the parcel's labels. Zero means 1. See [LabelRequest.NextVersion].
	LabelVersion int `json:"label_version,omitzero"`

	Carrier string `json:"carrier,omitzero"`

	// Service is a name or a code, such as "ground" or "03" at UPS. Both spellings are the same order.
	// It is required unless Method is set.
	Service string `json:"service,omitzero"`

	// WeightG is the gross weight in grams.
	WeightG      int        `json:"weight_g,omitzero"`
	DimensionsMM Dimensions `json:"dimensions_mm,omitzero"`
	ShipFrom     Address    `json:"ship_from,omitzero"`
	ShipTo       Address    `json:"ship_to"`
	LabelFormat  Format     `json:"label_format,omitzero"`

	// MaxCostCents is the most that the label may cost, in minor units; 0 for any price.
	// With Failover, all choices must charge in the same currency.
	MaxCostCents int `json:"max_cost_cents,omitzero"`

	// VoidPrevious voids the parcel's previous label once this one is bought, unless the carrier has scanned it.
	VoidPrevious bool `json:"void_previous,omitzero"`

	// Metadata is part of the order, so send the same with every retry.
	Metadata *Metadata `json:"metadata,omitzero"`

	// OrderText is an order id such as "#1001". If set, it is sent instead of OrderID.
	OrderText string `json:"order_text,omitzero"`

	// Shop is the namespace of the order id. Both are case-sensitive.
	Shop string `json:"shop,omitzero"`

	// BuyBy is the time after which no new purchase starts. It must be the same in every retry, so do
	// not compute it from the current time.
	BuyBy time.Time `json:"buy_by,omitzero"`

	// FirstSentAt is when this order was first sent. After a restore of Waybill's database, it lets a new order be bought
	// at once. Store it with the parcel before the first try. Never set it to the current time on a retry, because a
	// lost order would then look new and be bought twice. An earlier time is safe, and so is the zero value.
	FirstSentAt time.Time `json:"first_sent_at,omitzero"`

	Failover *Failover `json:"failover,omitzero"`

	ShipmentOptions

	// Priority is the order's place among those that wait for its account. It must be the same in every
	// retry. The default is PriorityHigh for [Client.Buy], and otherwise PriorityNormal.
	Priority Priority `json:"priority,omitzero"`

	// Method is the name of a shipping method, which [Client.Methods] lists. It replaces Carrier, Service and Failover.
	Method string `json:"method,omitzero"`
}

// Priority decides which of the orders that wait for a carrier account goes first.
type Priority string

// The priorities.
const (
	PriorityHigh   Priority = "high"
	PriorityNormal Priority = "normal"
	PriorityLow    Priority = "low"
)

// Failover lists further carriers to try. The order goes to the first choice that is available. It
// moves only when the current choice is proved not to have sold a label.
type Failover struct {
	Alternatives []Choice `json:"alternatives"`

	// Strategy is "in_order" (the default) or "cheapest".
	Strategy string `json:"strategy,omitzero"`
}

// Choice is a carrier account and one of its services.
type Choice struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`
}

// NextVersion returns r with the next label version, for a reprint or a corrected order. The result
// depends only on r, so it is the same after a restart. Waybill returns LabelVersionConflict until the
// previous version has finished. The previous label stays valid unless VoidPrevious is set.
//
// [ShopOrder.Replacement] and [ShopOrder.Return] find the version for you, even if other programs order for the same parcel.
func (r LabelRequest) NextVersion() LabelRequest {
	r.LabelVersion = max(r.LabelVersion, 1) + 1
	return r
}

// BoughtLabel is a label at the time of purchase. [Client.Label] returns its current state.
type BoughtLabel struct {
	LabelID      string `json:"label_id"`
	IntentID     string `json:"intent_id"`
	State        string `json:"state"`
	OrderID      int64  `json:"order_id"`
	ParcelNo     int    `json:"parcel_no"`
	LabelVersion int    `json:"label_version"`
	Carrier      string `json:"carrier"`

	// Account is the number of the carrier account that was charged.
	Account    string `json:"account"`
	Service    string `json:"service"`
	TrackingNo string `json:"tracking_no"`

	// CostCents is the carrier's price in minor units of Currency, unless CostUnknown is set.
	CostCents   int64     `json:"cost_cents"`
	Currency    string    `json:"currency"`
	LabelFormat Format    `json:"label_format"`
	Document    string    `json:"document"`
	BoughtAt    time.Time `json:"bought_at"`

	// Pieces is nil unless the label has several. TrackingNo and Document are then those of the first piece,
	// and CostCents is the price of all.
	Pieces *LabelPieces `json:"pieces,omitzero"`

	// OrderText is the order id if it was sent as a string. OrderID is then 0, unless the text is a number.
	OrderText string `json:"order_text,omitzero"`
	Shop      string `json:"shop,omitzero"`

	// CostUnknown is true if the carrier stated no price.
	CostUnknown bool `json:"cost_unknown,omitzero"`

	// Test is true for a label from the carrier's test mode, which is not valid for shipping.
	Test bool `json:"test,omitzero"`

	// Warning is set if the label lacks something that was ordered, such as "duties_not_prepaid".
	Warning string `json:"warning,omitzero"`

	// Return is true for a return label. The saved response to an order from before release 0.9.0 never has it.
	Return bool `json:"return,omitzero"`
}

func (l BoughtLabel) ours() bool { return l.LabelID != "" }

// Buy orders a label and waits for it. Repeated and concurrent calls buy one label and all return it.
//
// After ErrAgain or ErrInDoubt, call it again with the same request. After ErrRefused, check the Code:
//
//   - CarrierRejected, CarrierUnavailable: the order ended without a label, and Reason says why.
//     Use NextVersion to order again.
//   - IdempotencyKeyReused, ParcelAlreadyLabelled: the parcel was already ordered with other content
//     or another key. Check IntentID before ordering again, because it may have a label.
//   - InvalidRequest: correct the fields listed in Errors and call Buy again.
//   - OrderStopped: the shop's order is stopped, and nothing was stored. See [Client.Stop].
func (c *Client) Buy(ctx context.Context, r LabelRequest) (BoughtLabel, error) {
	order := r.order("buying")
	order.awaits = true
	return ask[BoughtLabel](ctx, c, order)
}

// Order stores an order and returns its intent id without waiting for the purchase. Use Buy or Intent
// to get the result.
func (c *Client) Order(ctx context.Context, r LabelRequest) (intentID string, err error) {
	accepted, err := ask[accepted](ctx, c, r.order("ordering"))
	var under *Error
	if errors.As(err, &under) && (under.Code == RequestInProgress || under.Code == PurchaseInDoubt) {
		return under.IntentID, nil
	}
	return accepted.IntentID, err
}

// accepted is the response to an order whose purchase the client does not wait for.
type accepted struct {
	IntentID string `json:"intent_id"`
}

func (a accepted) ours() bool { return a.IntentID != "" }

func (r LabelRequest) order(doing string) request {
	key := r.IdempotencyKey()
	return request{
		doing:  doing + " " + key,
		method: http.MethodPost, path: "/v1/labels",
		header: "Idempotency-Key", value: key,
		body:   r.wire(),
		orders: true,
	}
}
