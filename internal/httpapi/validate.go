package httpapi

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/carrier/catalog"
)

// What no parcel and no carrier comes near. The carriers' own, narrower limits are theirs to check.
const (
	maxText      = 200        // characters of one line of an address
	maxName      = 64         // characters of a carrier's or a service's name
	maxExtension = 10         // digits of a phone extension
	maxWeightG   = 1_000_000  // a tonne
	maxLengthMM  = 100_000    // a hundred metres
	maxCostCents = 100_000_00 // a typing error, not a price
)

// validate notes every problem of a decoded order, including those with the carrier's limits. It
// returns the normalised shipment and the pointers of the fields that normalisation changed.
func (r *labelRequest) validate(found *faults, carriers *catalog.Catalog, now time.Time) (carrier.Shipment, []string) {
	validateOrder(found, r.Shop, r.OrderID)
	requireInt(found, "/parcel_no", r.ParcelNo, math.MaxInt32)
	optionalInt(found, "/label_version", r.LabelVersion, math.MaxInt32)
	if value(r.VoidPrevious) && valueOr(r.LabelVersion, defaultLabelVersion) == 1 {
		found.add("/void_previous", "requires a label_version above 1")
	}
	requireName(found, "/service", r.Service)
	r.checkShape(found, carriers.DefaultShipFrom)
	optionalInt(found, "/max_cost_cents", r.MaxCostCents, maxCostCents)
	given := r.shipment(carriers.DefaultShipFrom)
	given.MaxCostCents = r.MaxCostCents
	shipment, changed, problems := carriers.Normalize(valueOr(r.Carrier, carriers.DefaultCarrier), given, r.OrderID.String(), now)
	r.addProblems(found, problems)
	if r.ShipFrom == nil {
		changed = slices.DeleteFunc(changed, func(pointer string) bool { return strings.HasPrefix(pointer, "/ship_from/") })
	}
	return shipment, changed
}

func validateAddress(found *faults, at string, a carrier.Address) {
	for _, line := range []struct{ name, text string }{
		{"/name", a.Name},
		{"/company", a.Company},
		{"/street1", a.Street1},
		{"/street2", a.Street2},
		{"/city", a.City},
		{"/state", a.State},
		{"/postal_code", a.PostalCode},
		{"/phone", a.Phone},
		{"/email", a.Email},
	} {
		if utf8.RuneCountInString(line.text) > maxText {
			found.add(at+line.name, fmt.Sprintf("must be at most %d characters", maxText))
		}
	}
	if blank(a.Name) && blank(a.Company) {
		found.add(at+"/name", "is required unless company is given")
	}
	if blank(a.Street1) {
		found.add(at+"/street1", "is required")
	}
	if blank(a.City) {
		found.add(at+"/city", "is required")
	}
	if blank(a.Country) {
		found.add(at+"/country", "is required")
	}
	if len(a.PhoneExtension) > maxExtension || strings.Trim(a.PhoneExtension, "0123456789") != "" {
		found.add(at+"/phone_extension", fmt.Sprintf("must be at most %d digits", maxExtension))
	}
}

func validateFormat(found *faults, format carrier.Format) {
	switch format {
	case carrier.PDF, carrier.PNG, carrier.ZPL:
	default:
		found.add("/label_format", "must be pdf, png or zpl")
	}
}

func requireInt(found *faults, at string, n *int64, most int64) {
	if n == nil {
		found.add(at, "is required")
		return
	}
	optionalInt(found, at, n, most)
}

func optionalInt(found *faults, at string, n *int64, most int64) {
	if n != nil && (*n < 1 || *n > most) {
		found.add(at, fmt.Sprintf("must be from 1 to %d", most))
	}
}

func requireName(found *faults, at string, name *string) {
	switch {
	case name == nil || blank(*name):
		found.add(at, "is required")
	case utf8.RuneCountInString(*name) > maxName:
		found.add(at, fmt.Sprintf("must be at most %d characters", maxName))
	}
}

func blank(s string) bool { return strings.TrimSpace(s) == "" }
