package order

import (
	"encoding/json/jsontext"
	"errors"
	"math"
	"strconv"

	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// Identity holds the fields that identify an order. Request bodies embed it.
type Identity struct {
	OrderID orderID `json:"order_id"`
	Shop    string  `json:"shop"`
}

// Check records the errors of both fields.
func (i *Identity) Check(found *strictjson.Errors) {
	if i.OrderID.text != nil {
		requireName(found, "/order_id", *i.OrderID.text)
	} else {
		found.RequireInt("/order_id", i.OrderID.number, math.MaxInt64)
	}
	found.MaxLength("/shop", i.Shop, MaxName)
}

// orderID is an order_id as sent: a number, a string, or neither if it was omitted.
type orderID struct {
	number *int64
	text   *string
}

func (id *orderID) ParseJSON(value jsontext.Value) error {
	switch value.Kind() {
	case '0':
		number, err := strictjson.ParseInteger(value)
		id.number = &number
		return err
	case '"':
		text, err := strictjson.ParseText(value)
		id.text = &text
		return err
	default:
		return errors.New("must be an integer or a string")
	}
}

func (id *orderID) String() string { return valueOr(id.text, strconv.FormatInt(value(id.number), 10)) }

// canonical returns the id for the fingerprint, in which "1001" is the number 1001.
func (id *orderID) canonical() any {
	if id.text == nil {
		return value(id.number)
	}
	if n := (query.Parcel{}).WithOrder("", *id.text, true).OrderID; n != 0 {
		return n
	}
	return *id.text
}
