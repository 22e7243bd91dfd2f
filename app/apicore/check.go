package apicore

import (
	"encoding/json/jsontext"
	"uuid"

	"waybill/order"
)

// CheckBody is the response to an order with validate_only that has passed.
type CheckBody struct {
	// State lets a typed client tell a check from a label and an intent, which the same operation returns.
	State string `json:"state"`

	OrderID      jsontext.Value `json:"order_id,omitzero"`
	Shop         string         `json:"shop,omitzero"`
	ParcelNo     int32          `json:"parcel_no,omitzero"`
	LabelVersion int32          `json:"label_version,omitzero"`

	order.Check

	// IntentID is set if the order is already stored.
	IntentID uuid.UUID `json:"intent_id,omitzero"`
}

// NewCheckBody returns the body for a result that has a Check.
func NewCheckBody(r order.Result) CheckBody {
	body := CheckBody{
		State: "checked", Shop: r.Parcel.Shop, ParcelNo: r.Parcel.ParcelNo, LabelVersion: r.Parcel.LabelVersion, Check: *r.Check, IntentID: r.IntentID,
	}
	if body.ParcelNo > 0 {
		body.OrderID = r.Parcel.OrderJSON()
	}
	return body
}
