package ups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// recoveryWindow is how far back Label Recovery searches by reference, less a day's margin.
	recoveryWindow = 29 * 24 * time.Hour

	// maxReprints bounds the calls that one search makes for documents. A reference should have one label.
	maxReprints = 3
)

// Search implements [carrier.Searcher]. It tries Label Recovery by reference, and then tracking by
// reference.
func (a *Adapter) Search(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Search == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.search(ctx, q)
	return flagMissingForms(q.Shipment, labels), searchError(err)
}

func (a *Adapter) search(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	labels, recoveryErr := a.recoverByReference(ctx, q)
	if recoveryErr == nil {
		return a.askRecipients(ctx, q, a.addDocuments(ctx, q, labels))
	}
	labels, trackingErr := a.track(ctx, q)
	labels = a.addDocuments(ctx, q, labels)
	switch {
	case errors.Is(recoveryErr, errVoided):
		return a.afterVoid(q, labels), nil
	case len(labels) > 0:
		return labels, nil
	case errors.Is(recoveryErr, errNotFound):
		return nil, trackingErr
	case trackingErr != nil:
		return nil, fmt.Errorf("%w; %w", recoveryErr, trackingErr)
	}
	return nil, recoveryErr
}

// searchError hides an account fault. UPS licenses and limits each API separately, so a refused
// search says nothing about purchases.
func searchError(err error) error {
	refusal, ok := errors.AsType[*carrier.AccountError](err)
	switch {
	case !ok:
		return err
	case refusal.Fault == carrier.BadCredentials:
		return fmt.Errorf("%w: %s", carrier.ErrSearchRefused, err.Error())
	case refusal.Fault == carrier.Throttled:
		return fmt.Errorf("%w: %s", carrier.ErrSearchThrottled, err.Error())
	default:
		return errors.New(err.Error())
	}
}

// addDocuments recovers the live packages that lack a document, and returns one label per shipment. A package
// that cannot be recovered is still a match.
func (a *Adapter) addDocuments(ctx context.Context, q carrier.Query, packages []carrier.Label) []carrier.Label {
	var done []carrier.Label
	for i, p := range packages {
		if slices.ContainsFunc(done, func(l carrier.Label) bool { return l.TrackingNo == p.TrackingNo }) {
			continue
		}
		if !p.Voided && len(p.Document.Content) == 0 && i < maxReprints*q.Shipment.PieceCount() {
			recovered, _, err := a.recoverByNumber(ctx, p.TrackingNo, q.Reference, formatOf(q))
			if err == nil {
				done = append(done, recovered...)
				continue
			}
			p.Voided = errors.Is(err, errVoided)
		}
		done = append(done, p)
	}
	return carrierhttp.JoinPieces(withRecipients(done, packages))
}

// afterVoid returns the labels of a reference that Label Recovery has reported as voided. Tracking
// may not show the void yet, so a label counts as live only if it could be printed again.
func (a *Adapter) afterVoid(q carrier.Query, tracked []carrier.Label) []carrier.Label {
	if slices.ContainsFunc(tracked, func(l carrier.Label) bool { return l.Voided }) {
		return tracked
	}
	unnamed := a.foundLabel("", q.Reference)
	unnamed.Voided = true
	return append(slices.DeleteFunc(tracked, func(l carrier.Label) bool { return len(l.Document.Content) == 0 }), unnamed)
}

// Find implements [carrier.Carrier] with Label Recovery by reference. Only its "not found" proves
// absence. Tracking is used only to name a voided label and to show a label's recipient.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.recoverByReference(ctx, q)
	switch {
	case err == nil:
		return a.askRecipients(ctx, q, flagMissingForms(q.Shipment, carrierhttp.JoinPieces(labels)))
	case errors.Is(err, errNotFound) && !q.Since.IsZero() && time.Since(q.Since) > recoveryWindow: //nolint:forbidigo // UPS uses the real calendar.
		return nil, fmt.Errorf("%w: it is older than the 30 days that UPS searches", carrier.ErrInconclusive)
	case errors.Is(err, errNotFound):
		return nil, nil
	case errors.Is(err, errVoided):
		tracked, _ := a.track(ctx, q) // Without tracking, the label is reported without its number.
		return a.afterVoid(q, a.addDocuments(ctx, q, tracked)), nil
	}
	return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
}

// WithLookup returns the account with lookups enabled, so that their lag can be measured.
func (a *Adapter) WithLookup() carrier.Carrier {
	trial := *a
	trial.cfg.Capabilities.Lookup = &carrier.Lookup{}
	return &trial
}
