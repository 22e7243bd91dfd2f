package apicore

import (
	"context"
	"time"

	"go.uber.org/zap"

	"waybill/order"
	"waybill/outbox/accept"
)

// AdmitOrder applies the rate limit and sheds load. Call it before reading an order or a batch.
func (c *Core) AdmitOrder(callerID string) error {
	if err := c.Limits.Take(callerID); err != nil {
		return err
	}
	if c.Outbox.Admission.Full(callerID) {
		return accept.ErrOverloaded
	}
	return nil
}

// SubmitBatch submits a batch of at least one item. [Core.AdmitOrder] has counted the first against the rate limit.
func (c *Core) SubmitBatch(ctx context.Context, callerID, requestID string, batch order.Batch) {
	for _, item := range batch.Items[1:] {
		if err := c.Limits.Take(callerID); err != nil {
			item.Err = err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, StoreTimeout)
	defer cancel()
	c.Orders.SubmitBatch(ctx, callerID, requestID, batch)
	for _, item := range batch.Items {
		item.Body = nil // The request may wait for its labels after it has released its [Reservation].
	}
}

// Wait returns the intent's outcome within the limit. After a timeout, a shutdown or an error it
// returns answer, because the order is stored in any case. The request must hold a place in Waiting.
func (c *Core) Wait(ctx context.Context, limit time.Duration, answer accept.Answer) accept.Answer {
	if limit <= 0 {
		return answer
	}
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer context.AfterFunc(c.Stopping, cancel)()
	later, err := c.Outbox.Waiter.Wait(waiting, answer)
	switch {
	case err != nil && waiting.Err() == nil:
		c.Logger.Warn("wait ended early", zap.Stringer("intent_id", answer.IntentID), zap.Error(err))
		return answer
	case err != nil:
		return answer
	case later.Kind == accept.InProgress:
		answer.Hold, answer.Waiting = later.Hold, later.Waiting
		return answer
	}
	return later
}
