package shipengine

import (
	"context"
	"net/url"
)

// Probe implements [waybill/carrier.Prober]: it asks for the newest label.
func (a *Adapter) Probe(ctx context.Context) error {
	query := url.Values{"page_size": {"1"}}
	return a.client.Probe(ctx, query, "labels")
}
