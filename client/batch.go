package client

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// batchSize keeps orders with long customs declarations within the server's limit on a batch's body.
const batchSize = 100

// OrderResult is the result of one order in a batch, as [Client.Order] would return it.
type OrderResult struct {
	IntentID string
	Err      error
}

type batchRequest struct {
	Orders       []batchOrder `json:"orders"`
	ValidateOnly bool         `json:"validate_only,omitzero"`
}

type batchOrder struct {
	Key   string `json:"idempotency_key"`
	Order any    `json:"order"`
}

type batchResponse struct {
	Results []batchResult `json:"results"`
}

func (b batchResponse) ours() bool { return b.Results != nil }

type batchResult struct {
	RetryAfter int      `json:"retry_after"`
	Check      Check    `json:"check"`
	Label      accepted `json:"label"`
	Intent     accepted `json:"intent"`
	Problem    Problem  `json:"problem"`
}

// OrderBatch is [Client.Order] for any number of orders, with few HTTP requests. It returns one result
// per order, in the same sequence. A bad order does not affect the others.
func (c *Client) OrderBatch(ctx context.Context, orders []LabelRequest) []OrderResult {
	results := make([]OrderResult, 0, len(orders))
	for chunk := range slices.Chunk(orders, batchSize) {
		body := make([]batchOrder, len(chunk))
		for i, r := range chunk {
			body[i] = batchOrder{r.IdempotencyKey(), r.wire()}
		}
		// If the whole batch fails, each order gets its own result from a single request below.
		response, _ := ask[batchResponse](ctx, c, request{
			doing: "ordering a batch", method: http.MethodPost, path: "/v1/labels/batch",
			body: batchRequest{Orders: body}, orders: true,
		})
		for i, r := range chunk {
			var result OrderResult
			if len(response.Results) == len(chunk) {
				result = response.Results[i].settled(r)
			}
			if result == (OrderResult{}) {
				result.IntentID, result.Err = c.Order(ctx, r)
			}
			results = append(results, result)
		}
	}
	return results
}

// settled returns the zero result if the order must be retried.
func (b batchResult) settled(r LabelRequest) OrderResult {
	err := &Error{Problem: b.Problem, RetryAfter: time.Duration(b.RetryAfter) * time.Second, ofOrder: true}
	switch {
	case b.Label.ours():
		return OrderResult{IntentID: b.Label.IntentID}
	case b.Intent.ours():
		return OrderResult{IntentID: b.Intent.IntentID}
	case err.Code == RequestInProgress, err.Code == PurchaseInDoubt:
		return OrderResult{IntentID: err.IntentID}
	case err.meaning().passes:
		return OrderResult{}
	default:
		return OrderResult{Err: fmt.Errorf("ordering %s: %w", r.IdempotencyKey(), err)}
	}
}
