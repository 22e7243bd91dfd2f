package httpapi

import (
	"encoding/json/jsontext"
	"math"
	"strconv"

	"waybill/outbox"
)

// orderID is an order_id as sent: a number, a string, or neither if it was omitted.
type orderID struct {
	number *int64
	text   *string
}

func (f *faults) orderID(dec *jsontext.Decoder, into *orderID) error {
	switch dec.PeekKind() {
	case '0':
		into.number = new(int64)
		return f.integer(dec, into.number)
	case '"':
		into.text = new(string)
		return f.text(dec, into.text)
	case 'n':
		return dec.SkipValue()
	default:
		err := dec.SkipValue()
		f.add(string(dec.StackPointer()), "must be an integer or a string")
		return err
	}
}

func (id orderID) String() string { return valueOr(id.text, strconv.FormatInt(value(id.number), 10)) }

// canonical returns the id for the fingerprint, in which "1001" is the number 1001.
func (id orderID) canonical() any {
	if id.text == nil {
		return value(id.number)
	}
	if n := (outbox.Parcel{}).WithOrder("", *id.text, true).OrderID; n != 0 {
		return n
	}
	return *id.text
}

func validateOrder(found *faults, shop string, id orderID) {
	if id.text != nil {
		requireName(found, "/order_id", id.text)
	} else {
		requireInt(found, "/order_id", id.number, math.MaxInt64)
	}
	optionalText(found, "/shop", &shop, maxName)
}
