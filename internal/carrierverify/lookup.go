package carrierverify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"waybill/carrier"
)

// lookupTrial is a carrier that is blind by default but can be tried with lookups.
type lookupTrial interface{ WithLookup() carrier.Carrier }

func (r *run) find(ctx context.Context) ([]carrier.Label, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	c := r.Carrier
	if trial, ok := c.(lookupTrial); ok {
		c = trial.WithLookup()
	}
	labels, err := c.Find(ctx, carrier.Query{Reference: r.purchase.Reference, RemoteID: r.purchase.RemoteID, Since: r.started})
	if r.absenceShown {
		r.remember(labels...)
	}
	return labels, err
}

// findsNothing checks, before the purchase, that a lookup can prove absence.
func (r *run) findsNothing(ctx context.Context) error {
	labels, err := r.find(ctx)
	if len(labels) > 0 {
		return errors.New("it returned a label")
	}
	r.absenceShown = err == nil
	return err
}

// measureLag polls until the label appears. For an account that does not rely on lookups, a negative
// result is information, not a failure.
func (r *run) measureLag(ctx context.Context, absent error) {
	configured, negative := r.Carrier.Capabilities().Lookup, Failed
	if configured == nil {
		negative = Skipped
	}
	if errors.Is(absent, carrier.ErrNoLookup) {
		r.report("lookup", Skipped, "the account is not configured for lookups")
		return
	}
	if absent != nil {
		r.report("lookup", negative, "a lookup of an unused reference failed: %v", absent)
		return
	}
	lag, err := r.awaitLabel(ctx)
	switch {
	case err != nil:
		r.report("lookup", negative, "%v; do not rely on lookups", err)
	case configured == nil:
		r.report("lookup", Held, "found after %s; measure again on a busy day before setting class lookup, with a wide margin", lag)
	case lag > configured.Lag:
		r.report("lookup", Failed, "found after %s; raise lookup_lag, which is %s", lag, configured.Lag)
	default:
		r.report("lookup", Held, "found after %s; lookup_lag is %s", lag, configured.Lag)
	}
}

// awaitLabel returns when the first successful lookup was sent, counted from the end of the purchase.
func (r *run) awaitLabel(ctx context.Context) (time.Duration, error) {
	bought := r.Now()
	for lag := time.Duration(0); ; lag = r.Now().Sub(bought).Round(time.Millisecond) {
		labels, err := r.find(ctx)
		switch {
		case len(r.labels) > 1:
			return 0, errors.New("it returned a label other than the one bought")
		case len(labels) > 0:
			return lag, nil
		case lag >= r.LookupWait || !pause(ctx, max(r.LookupEvery, lag/4)):
			return 0, cmp.Or(err, fmt.Errorf("not found within %s", lag))
		}
	}
}
