package carrierverify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/internal/loop"
)

// route is a way to recover a lost purchase: the lookup or the search.
type route struct {
	op recording.Op

	// unusedErr is the result of trying the route before the purchase. Nil shows that it filters by reference.
	unusedErr error

	missed bool // a request after the purchase did not find the label
}

// tryUnused checks that a route finds nothing under a reference that has not been used.
func (r *run) tryUnused(ctx context.Context, op recording.Op) route {
	found := r.call(ctx, op)
	if len(found.Labels) > 0 {
		found.Err = errors.New("it returned a label")
	}
	return route{op: op, unusedErr: found.Err}
}

// look remembers the labels of a route for voiding only if the route is known to filter.
func (r *run) look(ctx context.Context, via route) ([]carrier.Label, error) {
	found := r.call(ctx, via.op)
	if via.unusedErr == nil {
		r.remember(found.Labels...)
	}
	return found.Labels, found.Err
}

// byKey reports whether a lookup is a reprint, of which a label has only three.
func (r *run) byKey() bool {
	lookup := r.Carrier.Capabilities().Lookup
	return lookup != nil && lookup.ByKey
}

var errMissed = errors.New("not found")

// await polls until the label appears. The lag runs from the end of the purchase to the first
// successful request.
func (r *run) await(ctx context.Context, via *route) (carrier.Label, time.Duration, error) {
	for lag := r.Now().Sub(r.bought).Round(time.Millisecond); ; lag = r.Now().Sub(r.bought).Round(time.Millisecond) {
		labels, err := r.look(ctx, *via)
		other := func(l carrier.Label) bool { return len(r.labels) > 0 && l.ID != r.labels[0].ID }
		if r.concurrent {
			labels = slices.DeleteFunc(slices.Clone(labels), other)
		}
		switch {
		case slices.ContainsFunc(labels, func(l carrier.Label) bool { return l.Voided }):
			return carrier.Label{}, 0, errors.New("it shows the label as voided")
		case len(labels) > 1 || slices.ContainsFunc(labels, other):
			return carrier.Label{}, 0, errors.New("it returned a label other than the one bought")
		case len(labels) == 1:
			return labels[0], lag, nil
		case errors.Is(err, carrier.ErrInconclusive), err != nil && r.byKey(): // A failed reprint may have been counted.
			return carrier.Label{}, 0, err
		case lag >= r.LookupWait || loop.Sleep(ctx, max(r.LookupEvery, lag/4)) != nil:
			return carrier.Label{}, 0, cmp.Or(err, fmt.Errorf("%w within %s", errMissed, lag))
		}
		via.missed = true
	}
}

// checkLookup measures the lag of the lookup. For an account that does not rely on lookups, a negative
// result is information, not a failure. It returns the lag, and whether the label was found.
func (r *run) checkLookup(ctx context.Context) (time.Duration, bool) {
	configured, negative := r.Carrier.Capabilities().Lookup, Failed
	if configured == nil {
		negative = Skipped
	}
	if errors.Is(r.lookup.unusedErr, carrier.ErrNoLookup) {
		r.report("lookup", Skipped, "the account is not configured for lookups")
		return 0, false
	}
	if r.lookup.unusedErr != nil {
		r.report("lookup", negative, "a lookup of an unused reference failed: %v", r.lookup.unusedErr)
		return 0, false
	}
	label, lag, err := r.await(ctx, &r.lookup)
	if err == nil && r.remoteID != "" && !r.byKey() {
		err = r.checkLookupByReference(ctx)
	}
	found := "found"
	if r.byKey() {
		found, r.reprint = "reprinted by key", label.Document
	}
	switch {
	case r.byKey() && errors.Is(err, errMissed) && len(r.labels) > 0:
		r.report("lookup", Failed, `%v: the carrier says "no such key" for a label that it sold, so a lost purchase would be bought again; use class blind`, err)
	case err != nil:
		r.report("lookup", negative, "%v; do not rely on lookups", err)
	case configured == nil:
		r.report("lookup", Held, "found after %s; measure again on a busy day before setting class lookup, with a wide margin", lag)
	case r.lagUnset:
		r.report("lookup", Held, "found after %s, and nothing was found for an unused reference", lag)
	case r.lookup.missed && lag > configured.Lag: // Without a miss, the delay was ours.
		r.report("lookup", Failed, "%s after %s; raise lookup_lag, which is %s", found, lag, configured.Lag)
	default:
		r.report("lookup", Held, "%s after %s; lookup_lag is %s", found, lag, configured.Lag)
	}
	return lag, err == nil
}

// checkLookupByReference looks the label up as after a restore, when the id of its prepared shipment is unknown.
func (r *run) checkLookupByReference(ctx context.Context) error {
	defer func(prepared string) { r.remoteID = prepared }(r.remoteID)
	r.remoteID = ""
	if _, _, err := r.await(ctx, new(r.lookup)); err != nil {
		return fmt.Errorf("found by the shipment's id, but by its reference alone: %w", err)
	}
	return nil
}

// searches reports whether the service would search for the account's lost purchases.
func (r *run) searches() bool {
	c := r.Carrier.Capabilities()
	return c.Search != nil && c.Lookup == nil
}

func (r *run) checkSearch(ctx context.Context) {
	if _, ok := r.Carrier.(carrier.Searcher); !ok {
		return
	}
	if !r.searches() {
		detail := "the account is not configured for searches"
		if r.Carrier.Capabilities().Lookup == nil {
			detail += ", so every lost response will need review"
		}
		r.report("search", Skipped, "%s", detail)
		return
	}
	label, lag, err := r.await(ctx, &r.search)
	switch {
	case err != nil:
		r.report("search", Failed, "%v; a lost purchase would need manual review", err)
	case r.search.unusedErr != nil:
		r.report("search", Note, "%s matched within %s, but a search for an unused reference failed: %v", label.TrackingNo, lag, r.search.unusedErr)
	case len(label.Document.Content) > 0:
		r.report("search", Held, "matched within %s, with its %s document", lag, label.Document.Format)
	default:
		r.report("search", Held, "matched within %s, without a document", lag)
	}
}
