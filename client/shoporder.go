package client

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
)

// ShopOrderID identifies a shop's order, which has any number of parcels and labels. Its fields are those of [LabelRequest].
type ShopOrderID struct {
	Shop    string `json:"shop,omitzero"`
	OrderID int64  `json:"order_id"`

	// OrderText is an order id such as "#1001". If set, it is sent instead of OrderID.
	OrderText string `json:"order_text,omitzero"`
}

// ShopOrderID returns the id of the shop's order that r belongs to.
func (r LabelRequest) ShopOrderID() ShopOrderID {
	return ShopOrderID{Shop: r.Shop, OrderID: r.OrderID, OrderText: r.OrderText}
}

func (id ShopOrderID) text() string { return cmp.Or(id.OrderText, strconv.FormatInt(id.OrderID, 10)) }

// query always includes the shop, because the server requires it even if it is empty.
func (id ShopOrderID) query() url.Values {
	return url.Values{"shop": {id.Shop}, "order_id": {id.text()}}
}

// name returns a text such as "1001" or "eu/%231001". Two ids have the same name exactly if they identify the same shop's order.
func (id ShopOrderID) name() string {
	if id.Shop == "" {
		return url.QueryEscape(id.text())
	}
	return url.QueryEscape(id.Shop) + "/" + url.QueryEscape(id.text())
}

// ShopOrder is everything that the caller has ordered for one shop's order, and says what may ship.
type ShopOrder struct {
	ShopOrderID

	// Stopped is true from [Client.Stop] until [Client.Resume].
	Stopped bool `json:"stopped"`

	// Revision starts at 1, and increases only when Stopped changes.
	Revision int64 `json:"revision"`

	// NextParcelNo is the ParcelNo for a further box. It advances once that box is ordered, so store it before you order.
	NextParcelNo int `json:"next_parcel_no"`

	// Parcels are the boxes, sorted by number. Each piece of a multi-piece shipment is a box.
	Parcels []Parcel `json:"parcels"`

	// OtherReturns are the returns whose parcel number belongs to no box, such as that of a parcel shipped without Waybill.
	OtherReturns []ParcelStatus `json:"other_returns"`

	// Intents and Labels hold all versions, sorted by parcel and version. The intents have no timelines.
	Intents []Intent `json:"intents"`
	Labels  []Label  `json:"labels"`
}

func (o ShopOrder) ours() bool { return o.Parcels != nil }

// Parcel is one box of a shop's order.
type Parcel struct {
	ParcelNo int `json:"parcel_no"`

	ParcelStatus

	// Returns has every return that was ordered for the box, oldest first.
	Returns []ParcelStatus `json:"returns"`

	// NextReplacement and NextReturn are the numbers that [ShopOrder.Replacement] and [ShopOrder.Return] use. Prefer those
	// methods, because the numbers advance with every order: a program that reads them again after a crash buys a second
	// label. NextReplacement is zero while the shop's order is stopped.
	NextReplacement NextOrder `json:"next_replacement,omitzero"`
	NextReturn      NextOrder `json:"next_return"`
}

// ParcelStatus says whether a box or a return may ship, and with which label.
type ParcelStatus struct {
	MayShip bool `json:"may_ship"`

	// Reason is set if MayShip is false. It is "stopped", "shipped", "pending", "in_doubt", "no_label",
	// "needs_confirmation" or a value of [Label.DoNotShip]. More reasons may be added.
	Reason string `json:"reason,omitzero"`

	// IntentID is the version that decides MayShip. Its details are in [ShopOrder.Intents].
	IntentID string `json:"intent_id"`

	// LabelID and TrackingNo are set if that version has a label. Its details are in [ShopOrder.Labels].
	LabelID    string `json:"label_id,omitzero"`
	TrackingNo string `json:"tracking_no,omitzero"`

	// Warning is the label's [BoughtLabel.Warning].
	Warning string `json:"warning,omitzero"`

	// Document is the path of the label to print, if MayShip is true. [Client.ParcelDocument] downloads it.
	Document string `json:"document,omitzero"`
}

// NextOrder holds the numbers for a box's next replacement or return.
type NextOrder struct {
	ParcelNo     int  `json:"parcel_no"`
	LabelVersion int  `json:"label_version"`
	VoidPrevious bool `json:"void_previous,omitzero"`

	// Pieces is the number of boxes in the shipment if the box can be replaced only with all of them, and otherwise 0.
	Pieces int `json:"pieces,omitzero"`

	// WaitsFor is the id of an unfinished intent, if any. The order gets LabelVersionConflict until that intent has
	// ended or is cancelled. A replacement still names a cancelled intent until it has ended, because the carrier may charge
	// for both if you do not wait.
	WaitsFor string `json:"waits_for,omitzero"`
}

// ShopOrder reads a shop's order, even if it is archived. Its lists are empty if the caller has sent no order for it.
func (c *Client) ShopOrder(ctx context.Context, id ShopOrderID) (ShopOrder, error) {
	return ask[ShopOrder](ctx, c, request{
		doing: "reading the shop's order " + id.name(), method: http.MethodGet, path: "/v1/shop-order", query: id.query(),
	})
}

// ParcelDocument is [Client.Document] for a box or a return. It returns LabelsNotPrintable if p may not ship.
func (c *Client) ParcelDocument(ctx context.Context, p ParcelStatus) (Document, error) {
	doing := "reading the document of intent " + p.IntentID
	if p.Document == "" {
		return Document{}, refusal(doing, LabelsNotPrintable, fmt.Sprintf("The parcel may not ship, for the reason %q.", p.Reason))
	}
	var d Document
	// JoinPath keeps the path below the base URL, so that the API key is sent only to Waybill.
	path := (&url.URL{Path: "/"}).JoinPath(p.Document).EscapedPath()
	err := c.do(ctx, request{doing: doing, method: http.MethodGet, path: path, read: readDocument(&d)})
	return d, err
}
