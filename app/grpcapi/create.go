package grpcapi

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"waybill/app/apicore"
	"waybill/app/grpcapi/waybillv1"
	"waybill/carrier"
	"waybill/order"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

func (s *server) createLabel(ctx context.Context, c *call, req *waybillv1.CreateLabelRequest) (*waybillv1.CreateLabelResponse, error) {
	waitUntil := s.waitUntil(ctx, req.GetReturnImmediately())
	item := newItem(req.GetRequestId(), req.GetOrder())
	req.Order = nil
	c.elements.release()
	if item.Err == nil {
		// A deadline that is shorter than a commit would otherwise defeat every retry.
		storing, cancel := context.WithTimeout(context.WithoutCancel(ctx), apicore.StoreTimeout)
		defer cancel()
		item.Result, item.Err = s.Orders.Submit(storing, order.Request{
			CallerID: c.Caller.ID, RequestID: c.RequestID, Key: item.Key, Body: item.Body, Awaited: !req.GetReturnImmediately(),
		})
		item.Err = inOrder(item.Err)
	}
	item.Body = nil // The call may wait for a long time.
	c.memory.Release()
	return s.respond(ctx, c, item, waitUntil)
}

func (s *server) batchCreateLabels(
	ctx context.Context, c *call, req *waybillv1.BatchCreateLabelsRequest,
) (*waybillv1.BatchCreateLabelsResponse, error) {
	waitUntil, orders := s.waitUntil(ctx, req.GetReturnImmediately()), req.GetOrders()
	if len(orders) == 0 || len(orders) > order.MaxBatchOrders {
		return nil, order.BatchSizeError()
	}
	items, submitted := make([]*order.Item, len(orders)), make([]bool, len(orders))
	for i, o := range orders {
		items[i] = newItem(o.GetRequestId(), o.GetOrder())
		submitted[i] = items[i].Err == nil
		// The call may wait for a long time, so it keeps only what the response repeats.
		if o.Order = nil; len(o.GetRequestId()) > envelopeSize {
			o.RequestId = ""
		}
		if !submitted[i] {
			items[i].Body = nil
		}
	}
	c.elements.release()
	s.SubmitBatch(context.WithoutCancel(ctx), c.Caller.ID, c.RequestID, order.Batch{Items: items, ValidateOnly: req.GetValidateOnly()})
	c.memory.Release()

	results := make([]*waybillv1.BatchResult, len(items))
	var waiting sync.WaitGroup
	for i, item := range items {
		if submitted[i] {
			item.Err = inOrder(item.Err)
		}
		waiting.Go(func() {
			results[i] = s.batchResult(ctx, *c, item, waitUntil)
			results[i].RequestId = orders[i].GetRequestId()
		})
	}
	waiting.Wait()
	return &waybillv1.BatchCreateLabelsResponse{Results: results}, nil
}

// batchResult waits for one order of a batch, and then counts and logs it.
func (s *server) batchResult(ctx context.Context, c call, item *order.Item, waitUntil time.Time) *waybillv1.BatchResult {
	var res *waybillv1.CreateLabelResponse
	err := apicore.Guard(func() (err error) {
		res, err = s.respond(ctx, &c, item, waitUntil)
		return err
	})
	result := &waybillv1.BatchResult{Replayed: res.GetReplayed()}
	switch {
	case err != nil:
		result.Result = &waybillv1.BatchResult_Error{Error: batchError(c.refuse(err), c.RequestID)}
	case res.GetCheck() != nil:
		result.Result = &waybillv1.BatchResult_Check{Check: res.GetCheck()}
	case res.GetLabel() != nil:
		result.Result = &waybillv1.BatchResult_Label{Label: res.GetLabel()}
	default:
		result.Result = &waybillv1.BatchResult_Intent{Intent: res.GetIntent()}
	}
	c.Route += " (order)"
	s.Record(ctx, c.Outcome)
	return result
}

// newItem converts an order and its key.
func newItem(requestID string, o *waybillv1.Order) *order.Item {
	item := new(order.Item)
	if item.Key, item.Err = parseKey(requestID); item.Err == nil {
		item.Err = item.SetBody(orderJSON(o))
	}
	return item
}

func parseKey(requestID string) (string, error) {
	var sent []string
	if requestID != "" {
		sent = []string{requestID}
	}
	key, err := order.ParseKey(sent, "Send the key that identifies this order, such as label:example/1001:1:v1, and the same one with every retry.")
	if refused, ok := errors.AsType[*problem.Error](err); ok {
		refused.Document.Errors = []carrier.FieldError{{Pointer: "/request_id", Detail: "is missing or invalid. " + refused.Document.Detail}}
	}
	return key, err
}

// inOrder makes the field errors of an order relative to the message that contains it.
func inOrder(err error) error {
	if refused, ok := errors.AsType[*problem.Error](err); ok {
		for i, f := range refused.Document.Errors {
			refused.Document.Errors[i].Pointer = "/order" + f.Pointer
		}
	}
	return err
}

// A call stops waiting when a fifth of its time is left, within these bounds. The rest is for the response.
const (
	minMargin = 50 * time.Millisecond
	maxMargin = time.Second
)

// waitUntil returns the time at which a call that begins now stops waiting for its labels.
func (s *server) waitUntil(ctx context.Context, immediately bool) time.Time {
	now := s.Now()
	if immediately {
		return now
	}
	wait := apicore.MaxWait
	if deadline, ok := ctx.Deadline(); ok {
		left := deadline.Sub(now)
		wait = min(wait, left-min(max(left/5, minMargin), maxMargin))
	}
	return now.Add(wait)
}

// respond waits for a submitted order and returns its result.
func (s *server) respond(ctx context.Context, c *call, item *order.Item, waitUntil time.Time) (*waybillv1.CreateLabelResponse, error) {
	if item.Err != nil {
		return nil, item.Err
	}
	result := item.Result
	c.Intent = result.IntentID
	if result.Check != nil {
		check, err := fromBody(apicore.NewCheckBody(result), new(waybillv1.Check))
		if err != nil {
			return nil, err
		}
		c.Status = http.StatusOK
		return &waybillv1.CreateLabelResponse{Result: &waybillv1.CreateLabelResponse_Check{Check: check}}, nil
	}
	res := &waybillv1.CreateLabelResponse{Replayed: result.Kind != accept.Accepted}
	if wait := waitUntil.Sub(s.Now()); wait > 0 && result.Unfinished() && s.Waiting.Take() {
		defer s.Waiting.Leave()
		result.Answer = s.Wait(ctx, wait, result.Answer)
	}
	switch {
	case result.Unfinished():
		intent := &waybillv1.PendingIntent{
			IntentId: result.IntentID.String(), State: waybillv1.IntentState_INTENT_STATE_PENDING, AccountState: string(result.Hold),
		}
		if w := result.Waiting; w.Reason != "" {
			intent.Waiting = &waybillv1.Waiting{Reason: w.Reason, Carrier: w.Carrier, CarrierCode: w.CarrierCode, CarrierMessage: w.CarrierMessage}
		}
		if result.Kind == accept.Doubtful {
			intent.State = waybillv1.IntentState_INTENT_STATE_IN_DOUBT
		}
		c.Status, res.Result = http.StatusAccepted, &waybillv1.CreateLabelResponse_Intent{Intent: intent}
	case result.Kind != accept.Final:
		return nil, result.Err()
	case result.Status != http.StatusCreated:
		return nil, savedProblem(result.Body)
	default:
		c.Status, res.Result = http.StatusCreated, &waybillv1.CreateLabelResponse_Label{Label: fromJSON(result.Body, new(waybillv1.Label))}
	}
	return res, nil
}

// savedProblem returns the saved response of an order that ended without a label.
func savedProblem(body []byte) error {
	refused := new(problem.Error)
	if err := json.Unmarshal(body, &refused.Document); err != nil {
		return fmt.Errorf("reading a saved response: %w", err)
	}
	return refused
}
