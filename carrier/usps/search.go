package usps

import (
	"context"
	"errors"
	"slices"
	"time"

	"waybill/carrier"
)

// maxSearchKeys bounds the requests of one search.
const maxSearchKeys = 12

// Search implements [carrier.Searcher], for a purchase whose key and mailing date are not known, as after a restore.
// It asks for a reprint under each key that the purchase may have had. A miss proves nothing, because the order may
// have been sent under yet another key.
//
// Only a hit uses one of a label's three reprints, and the search stops at the order's own label. If USPS knows a key
// but will not print its label again, the error is [carrier.ErrInconclusive].
func (a *Adapter) Search(ctx context.Context, q carrier.Query) (found []carrier.Label, _ error) {
	if a.cfg.Capabilities.Search == nil {
		return nil, carrier.ErrNoLookup
	}
	for _, key := range possibleKeys(q.CarrierKey, a.datesPassed(q)) {
		q.CarrierKey = key
		labels, err := a.reprintByKey(ctx, q)
		switch {
		case errors.Is(err, errUnknownKey):
		case err != nil:
			return found, err
		case labels[0].Voided, carrier.OtherRecipient(labels[0], q.Shipment): // The order may have been bought under a later key.
			found = append(slices.DeleteFunc(found, func(l carrier.Label) bool { return l.Voided }), labels...)
		default:
			return append(found, labels...), nil
		}
	}
	return found, nil
}

// datesPassed returns how many mailing dates can have ended since the earliest time of the purchase.
func (a *Adapter) datesPassed(q carrier.Query) int {
	if q.Since.IsZero() {
		return maxSearchKeys
	}
	date := func(t time.Time) time.Time {
		year, month, day := localTime(t, q.Shipment).Date()
		return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	return max(0, int(date(a.cfg.Now()).Sub(date(q.Since))/(24*time.Hour)))
}

// possibleKeys returns the key, followed by its other generations that the purchase may have had. An order gets the next
// generation whenever its mailing date passes, and whenever it moves to another account. The keys allow for one move
// that the database does not know of.
func possibleKeys(key string, datesPassed int) []string {
	keys := []string{key}
	name, known, ok := carrier.ParseKey(key)
	if !ok {
		return keys
	}
	for generation := 1; generation <= known+datesPassed+1 && len(keys) < maxSearchKeys; generation++ {
		if generation != known {
			keys = append(keys, carrier.FormatKey(name, generation))
		}
	}
	return keys
}
