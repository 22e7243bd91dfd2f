package usps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// keyMemory is how far back USPS looks for a key, according to its error 160412.
	keyMemory = 7 * 24 * time.Hour
	keyMargin = time.Hour

	defaultLookupLag        = 10 * time.Second
	defaultLookupProcessing = 2 * time.Minute
)

// withRecovery gives an account that has a key or a lookup both of them, and a search.
func withRecovery(c carrier.Capabilities) carrier.Capabilities {
	if c.Search = nil; c.Key == nil && c.Lookup == nil {
		return c
	}
	c.Search = &carrier.Search{Reprints: true}
	lookup := cmp.Or(c.Lookup, &carrier.Lookup{})
	c.Key = cmp.Or(c.Key, &carrier.Key{Window: keyMemory, Margin: keyMargin})
	c.Lookup = &carrier.Lookup{
		Lag: cmp.Or(lookup.Lag, defaultLookupLag), Processing: cmp.Or(lookup.Processing, defaultLookupProcessing), ByKey: true,
	}
	return c
}

const codeUnknownKey = "160412"

// reprintCancelledCodes refuse the reprint of a cancelled label. The first was seen in production, and the
// second is in USPS's error inventory.
var reprintCancelledCodes = []string{"160979", "160379"}

// finalReprintRefusals mean that a label exists, but that USPS will not show it again.
var finalReprintRefusals = map[string]string{
	"160380": "a refund of the label was requested",
	"160381": "the label's mailing date has passed",
	"160382": "the label's reprints are used up",
}

// Find implements [carrier.Carrier]. It reprints the label that was bought with the query's key, which
// uses one of that label's three reprints. The result therefore includes the document.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.reprintByKey(ctx, q)
	if errors.Is(err, errUnknownKey) {
		return nil, a.checkAbsence(q)
	}
	return labels, err
}

var errUnknownKey = errors.New("usps does not know the key")

// reprintByKey returns the one label of the query's key, or an error such as errUnknownKey.
func (a *Adapter) reprintByKey(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	s := q.Shipment
	if q.CarrierKey == "" || s.Service == "" {
		return nil, errors.New("usps finds a label only by the key and the shipment of its purchase")
	}
	route := reprintRoute
	if abroad(s) {
		route = abroadPrefix + route
	}
	answer, err := a.reprint(ctx, imageType(s), wireKey(q.CarrierKey), route)
	if err != nil {
		return nil, fmt.Errorf("reprinting by key: %w", err)
	}
	if answer.Succeeded() {
		return a.recovered(q, answer)
	}
	c, _ := readComplaint(answer)
	code := c.code(answer.Status)
	switch {
	case answer.Status != http.StatusBadRequest:
	case c.has(reprintCancelledCodes):
		return []carrier.Label{{Reference: q.Reference, Cost: carrier.Money{Currency: "USD"}, CostUnknown: true, Voided: true}}, nil
	case finalReprintRefusals[code] != "":
		return nil, fmt.Errorf("%w: %s (error %s)", carrier.ErrInconclusive, finalReprintRefusals[code], code)
	case code == codeUnknownKey && len(c.Error.Errors) == 1:
		return nil, errUnknownKey
	}
	return nil, fmt.Errorf("reprinting by key: %w", refusalError(answer))
}

// checkAbsence returns an error if USPS could report the key as unknown although it sold a label.
func (a *Adapter) checkAbsence(q carrier.Query) error {
	key, now := a.cfg.Capabilities.Key, a.cfg.Now()
	mailingDate := q.RemoteID
	if q.Shipment.Return || !isDate(mailingDate) { // USPS dates a return by its purchase.
		mailingDate = localTime(q.Since, q.Shipment).Format(time.DateOnly)
	}
	var reason string
	switch {
	case q.Since.IsZero():
		reason = "the time of the purchase is not known"
	case now.Sub(q.Since) >= min(key.Window-key.Margin, keyMemory-keyMargin):
		reason = "it may have forgotten the key"
	case mailingDate < localTime(now, q.Shipment).Format(time.DateOnly):
		reason = "the mailing date has passed"
	default:
		return nil
	}
	return fmt.Errorf("%w: usps does not know the key, but %s", carrier.ErrInconclusive, reason)
}

// recovered reads a reprint by key. A tracking number is enough: the price may be unknown, and the
// document may be missing.
func (a *Adapter) recovered(q carrier.Query, answer carrierhttp.Answer) ([]carrier.Label, error) {
	w, ok := readReprint(answer)
	if !ok || !trackingPattern.MatchString(w.number()) || answer.TellsError() {
		return nil, fmt.Errorf("%w: the reprint is not readable, and another would use up the label's reprints", carrier.ErrInconclusive)
	}
	s := q.Shipment
	label := w.label(q.Reference, s)
	label.WeightStepG, label.Test = roundedUpG, a.Sandbox()
	if w.Extras.Value == nil && (prepaysDuties(s) && !w.prepaid() || len(extraServices(s)) > 0) {
		// The reprint does not list the extra services, so it shows neither their price nor their absence.
		label.Cost.Cents, label.CostUnknown, label.Warning = 0, true, ""
	}
	return []carrier.Label{label}, nil
}
