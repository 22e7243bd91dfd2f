package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"waybill/internal/problem"
)

const (
	maxBatchOrders = 500
	maxBatchBody   = 4 << 20
)

// lenient leaves duplicate fields and invalid UTF-8 to each order's decoder, so that they fail only that order.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// batchOrder is one order of a batch. Once err is set, the remaining steps are skipped.
type batchOrder struct {
	key    string
	body   []byte
	placed placement
	err    error
}

// readBatch splits the body into at least one order, without decoding the orders themselves.
func (a *api) readBatch(w http.ResponseWriter, r *request) ([]*batchOrder, error) {
	if err := checkMediaType(r.Header); err != nil {
		return nil, err
	}
	body, err := a.readBody(w, r, maxBatchBody)
	if err != nil {
		return nil, err
	}
	var valid jsontext.Value
	if err := json.Unmarshal(body, &valid, lenient); err != nil {
		return nil, describeSyntax(err)
	}
	fields, err := splitObject(valid, "orders")
	if err != nil {
		return nil, err
	}
	badList := invalidFields(faults{{Pointer: "/orders", Detail: fmt.Sprintf("must be an array of 1 to %d orders", maxBatchOrders)}})
	dec := jsontext.NewDecoder(bytes.NewBuffer(fields["orders"]), lenient)
	if open, err := dec.ReadToken(); err != nil || open.Kind() != '[' || dec.PeekKind() == ']' {
		return nil, badList
	}
	var orders []*batchOrder
	for dec.PeekKind() != ']' {
		item, err := dec.ReadValue()
		if err != nil || len(orders) == maxBatchOrders {
			return nil, badList
		}
		order := new(batchOrder)
		order.err = order.read(item)
		orders = append(orders, order)
	}
	return orders, nil
}

func (o *batchOrder) read(item jsontext.Value) error {
	fields, err := splitObject(item, "idempotency_key", "order")
	if err != nil {
		return err
	}
	var keys []string
	if raw := fields["idempotency_key"]; raw != nil && raw.Kind() != 'n' {
		key, err := jsontext.AppendUnquote(nil, raw)
		if err != nil {
			return invalidKey("idempotency_key must be a string.")
		}
		keys = []string{string(key)}
	}
	if o.key, err = parseIdempotencyKey(keys, "Give each order an idempotency_key, such as label:1001:1:v1."); err != nil {
		return err
	}
	switch o.body = fields["order"]; {
	case o.body == nil:
		return invalidFields(faults{{Pointer: "/order", Detail: "is required"}})
	case len(o.body) > maxBody:
		return refuse(problem.BodyTooLarge, fmt.Sprintf("The order exceeds the limit of %d bytes.", maxBody))
	}
	return nil
}

// splitObject returns the raw fields of a JSON object. It refuses unknown and duplicate names.
func splitObject(object jsontext.Value, known ...string) (map[string]jsontext.Value, error) {
	dec := jsontext.NewDecoder(bytes.NewBuffer(object), lenient)
	if open, err := dec.ReadToken(); err != nil || open.Kind() != '{' {
		return nil, invalidFields(faults{{Detail: "must be a JSON object"}})
	}
	fields := make(map[string]jsontext.Value, len(known))
	for dec.PeekKind() != '}' {
		token, nameErr := dec.ReadToken()
		name := token.String()
		value, err := dec.ReadValue()
		switch err = errors.Join(nameErr, err); {
		case err != nil:
			return nil, describeSyntax(err)
		case !slices.Contains(known, name):
			var found faults
			found.add(string(jsontext.Pointer("").AppendToken(name)), "is not a known field; expected "+strings.Join(known, " and "))
			return nil, invalidFields(found)
		case fields[name] != nil:
			return nil, malformed("The field " + name + " appears twice.")
		}
		fields[name] = value.Clone()
	}
	return fields, nil
}
