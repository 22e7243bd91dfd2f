package client

import (
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strconv"
)

// maxOrderInKey leaves room for the rest of an idempotency key of 255 characters.
const maxOrderInKey = 200

// IdempotencyKey returns the order's key: label:1001:1:v1, or label:eu/%231001:1:v1 for order "#1001" of
// shop "eu". The shop and order are URL-escaped, and hashed if that exceeds 200 characters.
func (r LabelRequest) IdempotencyKey() string {
	order := r.ShopOrderID().name()
	if len(order) > maxOrderInKey {
		order = fmt.Sprintf("sha256=%x", sha256.Sum256([]byte(order)))
	}
	return fmt.Sprintf("label:%s:%d:v%d", order, r.ParcelNo, max(r.LabelVersion, 1))
}

// wireOrder is the body of an order, in which order_id is a number or a string. The exported types have no
// JSON methods for this, because those would take over any struct that embeds them.
type wireOrder struct {
	OrderID any `json:"order_id"`

	// ValidateOnly is not a field of LabelRequest, so that the method alone decides whether a call can buy.
	ValidateOnly bool `json:"validate_only,omitzero"`

	Rest LabelRequest `json:",embed"`
}

func (r LabelRequest) wire() wireOrder {
	w := wireOrder{OrderID: r.OrderID, Rest: r}
	if r.OrderText != "" {
		w.OrderID, w.Rest.OrderText = r.OrderText, ""
	}
	return w
}

// orderIDs decodes order_id into OrderID and OrderText.
var orderIDs = json.WithUnmarshalers(json.JoinUnmarshalers(recordIDs, json.UnmarshalFunc(func(b []byte, o *ShopOrder) error {
	return decodeOrder(b, o, &o.OrderID, &o.OrderText, json.WithUnmarshalers(recordIDs))
})))

// recordIDs is the part of orderIDs for the types that contain no further order ids.
var recordIDs = json.JoinUnmarshalers(
	json.UnmarshalFunc(func(b []byte, c *Check) error { return decodeOrder(b, c, &c.OrderID, &c.OrderText) }),
	json.UnmarshalFunc(func(b []byte, l *BoughtLabel) error { return decodeOrder(b, l, &l.OrderID, &l.OrderText) }),
	json.UnmarshalFunc(func(b []byte, l *Label) error {
		err := decodeOrder(b, l, &l.OrderID, &l.OrderText)
		l.BoughtLabel.Return = l.Return // The outer field hides it from the decoder.
		return err
	}),
	json.UnmarshalFunc(func(b []byte, i *Intent) error { return decodeOrder(b, i, &i.OrderID, &i.OrderText) }),
	json.UnmarshalFunc(func(b []byte, r *LabelRequest) error { return decodeOrder(b, r, &r.OrderID, &r.OrderText) }),
)

// shortReferences decodes a list of references that has fewer than two.
var shortReferences = json.WithUnmarshalers(json.UnmarshalFunc(func(b []byte, into *[2]string) error {
	var given []string
	err := json.Unmarshal(b, &given)
	copy(into[:], given)
	return err
}))

func decodeOrder[T any](body []byte, into *T, number *int64, text *string, options ...json.Options) error {
	wire := struct {
		OrderID jsontext.Value `json:"order_id"`
		Rest    *T             `json:",embed"`
	}{Rest: into}
	if err := json.Unmarshal(body, &wire, shortReferences, json.JoinOptions(options...)); err != nil || wire.OrderID == nil {
		return err
	}
	if wire.OrderID.Kind() != '"' {
		return json.Unmarshal(wire.OrderID, number)
	}
	err := json.Unmarshal(wire.OrderID, text)
	if n, _ := strconv.ParseInt(*text, 10, 64); n > 0 && strconv.FormatInt(n, 10) == *text {
		*number = n
	}
	return err
}
