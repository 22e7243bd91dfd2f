package httpapi

import (
	"encoding/json/jsontext"
	"time"
)

// timestamp decodes an RFC 3339 time into UTC, so that its offset does not affect the fingerprint.
// An empty string counts as omitted.
func (f *faults) timestamp(dec *jsontext.Decoder, into *time.Time) error {
	var text string
	if err := f.text(dec, &text); err != nil || text == "" {
		return err
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil && t.Year() >= 1970 && t.UTC().Year() <= 9999 {
		*into = t.UTC()
	} else {
		f.add(string(dec.StackPointer()), "must be an RFC 3339 time with an offset, such as 2030-03-01T17:00:00-08:00")
	}
	return nil
}

// deadline returns the order's buy_by, the default of its first carrier, or the zero time.
func (a *api) deadline(found *faults, r *labelRequest) time.Time {
	within := a.carriers.Settings(valueOr(r.Carrier, a.carriers.DefaultCarrier)).BuyWithin
	switch {
	case r.BuyBy.IsZero() && within > 0:
		return a.now().Add(within)
	case !r.BuyBy.IsZero() && r.BuyBy.Before(a.now()):
		found.add("/buy_by", "must be in the future")
	}
	return r.BuyBy
}
