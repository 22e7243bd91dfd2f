package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// Check is the result of a check that an order has passed. If the order is already stored, IntentID is set and the lists are empty.
type Check struct {
	// State is always "checked".
	State string `json:"state"`

	Shop         string `json:"shop,omitzero"`
	OrderID      int64  `json:"order_id,omitzero"`
	ParcelNo     int    `json:"parcel_no,omitzero"`
	LabelVersion int    `json:"label_version,omitzero"`

	// OrderText is the order id if it was sent as a string. OrderID is then 0, unless the text is a number.
	OrderText string `json:"order_text,omitzero"`

	// Choices can take the shipment, and Skipped cannot. They are in the listed order, because a check asks for no quotes.
	Choices []Choice        `json:"choices"`
	Skipped []SkippedChoice `json:"skipped"`

	// Normalized holds JSON pointers to the fields that Waybill would change on acceptance.
	Normalized []string `json:"normalized"`

	// Warnings are likely mistakes that would not prevent the purchase.
	Warnings []CheckWarning `json:"warnings"`

	// IntentID is set if the order is already stored, so that sending it would buy nothing new.
	IntentID string `json:"intent_id,omitzero"`
}

func (c Check) ours() bool { return c.Choices != nil }

// SkippedChoice is a choice that cannot take a shipment. Reason is a code such as "unsuitable_shipment".
type SkippedChoice struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`
	Reason  string `json:"reason"`
	Detail  string `json:"detail,omitzero"`
}

// CheckWarning is a likely mistake in the field at a JSON pointer. Code is a value such as "postal_code_mismatch".
type CheckWarning struct {
	Code    string `json:"code"`
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

// Check validates an order without buying it. It returns the error that [Client.Order] would return. Waybill stores nothing and
// asks no carrier, so the carrier can still refuse the order. A server that is too old to check returns InvalidRequest.
func (c *Client) Check(ctx context.Context, r LabelRequest) (Check, error) {
	body := r.wire()
	body.ValidateOnly = true
	return ask[Check](ctx, c, request{
		doing: "checking " + r.IdempotencyKey(), method: http.MethodPost, path: "/v1/labels",
		header: "Idempotency-Key", value: r.IdempotencyKey(), body: body,
	})
}

// CheckResult is the result of one order in a batch, as [Client.Check] would return it.
type CheckResult struct {
	Check Check
	Err   error
}

// CheckBatch is [Client.Check] for any number of orders, with few HTTP requests. It returns one result per order, in the same
// sequence. It also compares the orders with each other, so it reports a second, different order for the same parcel.
func (c *Client) CheckBatch(ctx context.Context, orders []LabelRequest) []CheckResult {
	results := make([]CheckResult, len(orders))
	for groups := groupByShopOrder(orders); len(groups) > 0; {
		var chunk []int
		n := 0
		for ; n < len(groups) && (n == 0 || len(chunk)+len(groups[n]) <= batchSize); n++ {
			chunk = append(chunk, groups[n]...)
		}
		answered := c.checkTogether(ctx, orders, chunk, results)
		// If the whole request has failed, each group gets its own result, so that a bad order does not affect the others.
		for _, group := range groups[:n] {
			if !answered || temporaryFailure(group, results) != nil {
				c.checkUntilFinal(ctx, orders, group, results)
			}
		}
		groups = groups[n:]
	}
	return results
}

// groupByShopOrder returns the indexes of the orders of each shop's order. Only such orders can conflict with each other, and the
// server compares only the orders of one request, so a group is never split.
func groupByShopOrder(orders []LabelRequest) (groups [][]int) {
	position := map[string]int{}
	for i, r := range orders {
		name := r.ShopOrderID().name()
		if _, seen := position[name]; !seen {
			position[name], groups = len(groups), append(groups, nil)
		}
		groups[position[name]] = append(groups[position[name]], i)
	}
	return groups
}

// checkUntilFinal repeats the check of a group while any of its orders fails temporarily, as under a rate limit.
func (c *Client) checkUntilFinal(ctx context.Context, orders []LabelRequest, group []int, results []CheckResult) {
	pause := newPause()
	// If the context ends, the results keep their latest errors.
	_, _ = retry(ctx, pause, func() (none struct{}, _ error) {
		c.checkTogether(ctx, orders, group, results)
		if failed := temporaryFailure(group, results); failed != nil {
			pause.heed(failed)
			return none, failed
		}
		return none, nil
	})
}

// temporaryFailure returns the first error of a group that a repeat may resolve, or nil.
func temporaryFailure(group []int, results []CheckResult) *Error {
	for _, i := range group {
		if failed, ok := errors.AsType[*Error](results[i].Err); ok && failed.meaning().passes {
			return failed
		}
	}
	return nil
}

// checkTogether checks the orders at the given indexes in one request, and stores their results. If the whole request fails,
// it stores that error for each order and returns false.
func (c *Client) checkTogether(ctx context.Context, orders []LabelRequest, indexes []int, results []CheckResult) bool {
	body := batchRequest{ValidateOnly: true}
	for _, i := range indexes {
		body.Orders = append(body.Orders, batchOrder{orders[i].IdempotencyKey(), orders[i].wire()})
	}
	var response batchResponse
	decode := readJSON(&response)
	err := c.do(ctx, request{
		doing: "checking a batch", method: http.MethodPost, path: "/v1/labels/batch", body: body,
		read: func(h http.Header, text []byte) error {
			if err := decode(h, text); err != nil {
				return err
			}
			if len(response.Results) != len(indexes) {
				return errForeign
			}
			return nil
		},
	})
	for n, i := range indexes {
		if err != nil {
			results[i] = CheckResult{Err: err}
		} else {
			results[i] = response.Results[n].checked(orders[i])
		}
	}
	return err == nil
}

func (b batchResult) checked(r LabelRequest) CheckResult {
	if b.Check.ours() {
		return CheckResult{Check: b.Check}
	}
	err := &Error{Problem: b.Problem, RetryAfter: time.Duration(b.RetryAfter) * time.Second}
	return CheckResult{Err: fmt.Errorf("checking %s: %w", r.IdempotencyKey(), err)}
}
