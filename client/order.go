package client

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/url"
	"strconv"
)

// maxOrderInKey leaves room for the rest of an idempotency key of 255 characters.
const maxOrderInKey = 200

// IdempotencyKey returns the order's key: label:1001:1:v1, or label:eu/%231001:1:v1 for order "#1001" of
// shop "eu". The shop and order are URL-escaped, and hashed if that exceeds 200 characters.
func (r LabelRequest) IdempotencyKey() string {
	order := url.QueryEscape(cmp.Or(r.OrderText, strconv.FormatInt(r.OrderID, 10)))
	if r.Shop != "" {
		order = url.QueryEscape(r.Shop) + "/" + order
	}
	if len(order) > maxOrderInKey {
		order = fmt.Sprintf("sha256=%x", sha256.Sum256([]byte(order)))
	}
	return fmt.Sprintf("label:%s:%d:v%d", order, r.ParcelNo, max(r.LabelVersion, 1))
}

// wire returns the request body, in which order_id is a number or a string. The exported types have no
// JSON methods for this, because those would take over any struct that embeds them.
func (r LabelRequest) wire() any {
	text := r.OrderText
	if text == "" {
		return r
	}
	r.OrderText = ""
	return struct {
		OrderID string       `json:"order_id"`
		Rest    LabelRequest `json:",embed"`
	}{text, r}
}

// orderIDs decodes order_id into OrderID and OrderText.
var orderIDs = json.WithUnmarshalers(json.JoinUnmarshalers(
	json.UnmarshalFunc(func(b []byte, l *BoughtLabel) error { return decodeOrder(b, l, &l.OrderID, &l.OrderText) }),
	json.UnmarshalFunc(func(b []byte, l *Label) error {
		err := decodeOrder(b, l, &l.OrderID, &l.OrderText)
		l.BoughtLabel.Return = l.Return // The outer field hides it from the decoder.
		return err
	}),
	json.UnmarshalFunc(func(b []byte, i *Intent) error { return decodeOrder(b, i, &i.OrderID, &i.OrderText) }),
	json.UnmarshalFunc(func(b []byte, r *LabelRequest) error { return decodeOrder(b, r, &r.OrderID, &r.OrderText) }),
))

// shortReferences decodes a list of references that has fewer than two.
var shortReferences = json.WithUnmarshalers(json.UnmarshalFunc(func(b []byte, into *[2]string) error {
	var given []string
	err := json.Unmarshal(b, &given)
	copy(into[:], given)
	return err
}))

func decodeOrder[T any](body []byte, into *T, number *int64, text *string) error {
	wire := struct {
		OrderID jsontext.Value `json:"order_id"`
		Rest    *T             `json:",embed"`
	}{Rest: into}
	if err := json.Unmarshal(body, &wire, shortReferences); err != nil || wire.OrderID == nil {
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
