package fedex

import "context"

// Probe implements [waybill/carrier.Prober]. It fetches a new access token for shipping, and one for tracking if that is
// configured, because the Ship API has no harmless request.
func (a *Adapter) Probe(ctx context.Context) error {
	if err := a.tokens.Probe(ctx); err != nil || a.tracking == nil {
		return err
	}
	return trackingTokenError(a.tracking.Probe(ctx))
}
