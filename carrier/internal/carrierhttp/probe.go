package carrierhttp

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// Probe makes a free GET request and requires status 200. It ignores the body.
func (c *Client) Probe(ctx context.Context, query url.Values, segments ...string) error {
	answer, err := c.Get(ctx, query, segments...)
	switch {
	case err != nil:
		return fmt.Errorf("asking the carrier: %w", err)
	case answer.Status != http.StatusOK:
		return answer.Err()
	}
	return nil
}
