package fedex

import "context"

// Probe implements [waybill/carrier.Prober]: it has an access token made, past the cache. The Ship API
// has no call that asks for nothing.
func (a *Adapter) Probe(ctx context.Context) error {
	return a.tokens.Probe(ctx)
}
