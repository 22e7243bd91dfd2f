package protocol

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// Probe implements [waybill/carrier.Prober]: it looks up a reference that nobody has, which
// a blind carrier answers with its own 404.
func (a *Client) Probe(ctx context.Context) error {
	query := url.Values{"reference": {"PROBE"}}
	answer, err := a.client.Get(ctx, query, "labels")
	switch {
	case err != nil:
		return fmt.Errorf("asking the carrier: %w", err)
	case answer.Status == http.StatusOK, answer.Status == http.StatusNotFound && readComplaint(answer).Code == "not_found":
		return nil
	default:
		return answer.ProbeError()
	}
}
