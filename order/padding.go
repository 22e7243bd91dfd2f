package order

import (
	"context"
	"fmt"
	"unicode"
	"unicode/utf8"

	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// refusePadding returns the refusal of a new order whose id or shop begins or ends with an invisible character, or nil.
// Such an order looks like the one without that character, but would buy its own label.
//
// An order that is already stored under such a name may be repeated, and may get further parcels and versions. Under a
// corrected name it would be another order, which neither replaces nor voids the stored labels.
func (s *Service) refusePadding(ctx context.Context, p query.Parcel) (refusal, err error) {
	var found strictjson.Errors
	checkPadding(&found, "/order_id", p.OrderText)
	checkPadding(&found, "/shop", p.Shop)
	if len(found) == 0 {
		return nil, nil
	}
	if stored, err := s.Outbox.HasOrder(ctx, p); err != nil || stored {
		return nil, err
	}
	return found.Err(), nil
}

func checkPadding(found *strictjson.Errors, at, name string) {
	const detail = "must not begin or end with white space or an invisible character, but %s with %U: remove it"
	first, _ := utf8.DecodeRuneInString(name)
	last, _ := utf8.DecodeLastRuneInString(name)
	switch {
	case invisible(first):
		found.Add(at, fmt.Sprintf(detail, "begins", first))
	case invisible(last):
		found.Add(at, fmt.Sprintf(detail, "ends", last))
	}
}

// invisible includes no-break and zero-width spaces, the byte order mark and direction marks. It excludes variation
// selectors, because many emoji end with one.
func invisible(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point)
}
