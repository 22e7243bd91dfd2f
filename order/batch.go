package order

import (
	"context"
	"encoding/json/jsontext"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

// batchConcurrency fills a group commit and leaves admission capacity for other requests.
const batchConcurrency = 100

// Batch is the orders of one request. If ValidateOnly is true, all of them are only checked.
type Batch struct {
	Items        []*Item
	ValidateOnly bool
}

// Item is one order of a batch. It ends with either a Result or an Err.
type Item struct {
	Key  string
	Body []byte

	Result Result
	Err    error
}

// DecodeBatch splits a batch into at least one item, without decoding the orders. An item with an
// invalid envelope has its Err set.
func DecodeBatch(body []byte) (Batch, error) {
	fields, err := strictjson.Envelope(body, "orders", "validate_only")
	if err != nil {
		return Batch{}, err
	}
	validateOnly := fields["validate_only"]
	if validateOnly != nil && !strings.ContainsRune("tfn", rune(validateOnly.Kind())) {
		return Batch{}, strictjson.Invalid("/validate_only", "must be true or false")
	}
	var items []*Item
	for _, element := range strictjson.SplitArray(fields["orders"], MaxBatchOrders) {
		item := &Item{}
		item.Err = item.decode(element)
		items = append(items, item)
	}
	if len(items) == 0 {
		return Batch{}, BatchSizeError()
	}
	return Batch{Items: items, ValidateOnly: validateOnly.Kind() == 't'}, nil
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

// SubmitBatch submits or checks the items that have no Err. They run concurrently, except that the first of those which share a key
// or a parcel wins.
func (s *Service) SubmitBatch(ctx context.Context, callerID, requestID string, batch Batch) {
	items := slices.DeleteFunc(slices.Clone(batch.Items), func(item *Item) bool { return item.Err != nil })
	orders := make([]*vetted, len(items))
	for i, item := range items {
		orders[i] = &vetted{request: Request{CallerID: callerID, RequestID: requestID, Key: item.Key, Body: item.Body}}
	}
	concurrently(orders, func(o *vetted) { s.vet(ctx, o) })
	if batch.ValidateOnly {
		s.check(ctx, orders...)
	} else {
		for _, round := range rounds(orders) {
			concurrently(round, func(o *vetted) { o.result, o.err = s.submit(ctx, o) })
		}
	}
	for i, o := range orders {
		items[i].Result, items[i].Err = o.result, o.err
	}
}

// rounds divides orders so that each comes after the earlier ones with which it shares its key or a parcel.
func rounds(orders []*vetted) (all [][]*vetted) {
	taken := map[any]int{} // the number of rounds after which a key or a parcel is free
	for _, o := range orders {
		needs := []any{o.request.Key}
		for piece := 0; o.Parcel.ParcelNo > 0 && piece < o.Shipment.PieceCount(); piece++ {
			needs = append(needs, [3]any{o.Parcel.Shop, o.Parcel.Order(), int(o.Parcel.ParcelNo) + piece})
		}
		var round int
		for _, need := range needs {
			round = max(round, taken[need])
		}
		for _, need := range needs {
			taken[need] = round + 1
		}
		if round == len(all) {
			all = append(all, nil)
		}
		all[round] = append(all[round], o)
	}
	return all
}

// concurrently calls do for each order. A panic becomes that order's error, because the transport cannot recover it in these goroutines.
func concurrently(orders []*vetted, do func(*vetted)) {
	var group errgroup.Group
	group.SetLimit(batchConcurrency)
	for _, o := range orders {
		group.Go(func() error {
			defer func() {
				if p := recover(); p != nil {
					o.err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
				}
			}()
			do(o)
			return nil
		})
	}
	_ = group.Wait() // Errors are kept per order.
}
