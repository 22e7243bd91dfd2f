package order

import (
	"context"
	"encoding/json/jsontext"
	"fmt"
	"runtime/debug"
	"strings"

	"golang.org/x/sync/errgroup"

	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

// batchConcurrency fills a group commit and leaves admission capacity for other requests.
const batchConcurrency = 100

// Item is one order of a batch. It ends with either a Result or an Err.
type Item struct {
	Key  string
	Body []byte

	// ValidateOnly is true if the whole batch is only checked.
	ValidateOnly bool

	Result Result
	Err    error
}

// DecodeBatch splits a batch into at least one item, without decoding the orders. An item with an
// invalid envelope has its Err set.
func DecodeBatch(body []byte) ([]*Item, error) {
	fields, err := strictjson.Envelope(body, "orders", "validate_only")
	if err != nil {
		return nil, err
	}
	validateOnly := fields["validate_only"]
	if validateOnly != nil && !strings.ContainsRune("tfn", rune(validateOnly.Kind())) {
		return nil, strictjson.Invalid("/validate_only", "must be true or false")
	}
	var items []*Item
	for _, element := range strictjson.SplitArray(fields["orders"], MaxBatchOrders) {
		item := &Item{ValidateOnly: validateOnly.Kind() == 't'}
		item.Err = item.decode(element)
		items = append(items, item)
	}
	if len(items) == 0 {
		return nil, BatchSizeError()
	}
	return items, nil
}

// BatchSizeError returns the error for a batch with no orders or too many.
func BatchSizeError() error {
	return strictjson.Invalid("/orders", fmt.Sprintf("must be an array of 1 to %d orders", MaxBatchOrders))
}

func (i *Item) decode(element jsontext.Value) error {
	fields, err := strictjson.SplitObject(element, "idempotency_key", "order")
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
	if i.Key, err = ParseKey(keys, "Give each order an idempotency_key, such as label:example/1001:1:v1."); err != nil {
		return err
	}
	return i.SetBody(fields["order"])
}

// SetBody sets the item's order. It returns an error if the order is nil or too large.
func (i *Item) SetBody(body []byte) error {
	switch i.Body = body; {
	case i.Body == nil:
		return strictjson.Invalid("/order", "is required")
	case len(i.Body) > MaxBody:
		return problem.Refuse(problem.BodyTooLarge, fmt.Sprintf("The order exceeds the limit of %d bytes.", MaxBody))
	}
	return nil
}

// SubmitBatch concurrently submits or checks the items that have no Err. Items that share a key run in
// sequence, so the first wins.
func (s *Service) SubmitBatch(ctx context.Context, callerID, requestID string, items []*Item) {
	checked := make([]*vetted, len(items))
	submit := func(i int) {
		item := items[i]
		defer func() { // The transport cannot recover a panic in these goroutines.
			if p := recover(); p != nil {
				item.Err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
			}
		}()
		if r := (Request{CallerID: callerID, RequestID: requestID, Key: item.Key, Body: item.Body}); item.ValidateOnly {
			checked[i] = s.vet(ctx, r)
		} else {
			item.Result, item.Err = s.Submit(ctx, r)
		}
	}
	byKey := make(map[string][]int, len(items))
	for i, item := range items {
		if item.Err == nil {
			byKey[item.Key] = append(byKey[item.Key], i)
		}
	}
	var group errgroup.Group
	group.SetLimit(batchConcurrency)
	for _, sameKey := range byKey {
		group.Go(func() error {
			for _, i := range sameKey {
				submit(i)
			}
			return nil
		})
	}
	_ = group.Wait() // Errors are kept per item.
	s.check(ctx, checked...)
	for i, o := range checked {
		if o != nil {
			items[i].Result, items[i].Err = o.result, o.err
		}
	}
}
