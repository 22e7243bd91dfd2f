package order

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/recovery"
	"waybill/outbox/strictjson"
)

// Limits for all carriers. Each adapter checks its own narrower limits.
const (
	maxText      = 200       // characters of one line of an address
	maxExtension = 10        // digits of a phone extension
	maxWeightG   = 1_000_000 // a tonne
	maxLengthMM  = 100_000   // a hundred metres
)

// rules selects the rules under which an order is validated. The zero value is those for a new order.
type rules struct {
	// lapsed skips the rules that an order may have met when it was first sent.
	lapsed bool
}

// check records the problems of a decoded order that do not depend on a carrier.
func (r *labelRequest) check(found *strictjson.Errors, defaultShipFrom *carrier.Address) {
	r.Check(found)
	found.RequireInt("/parcel_no", r.ParcelNo, math.MaxInt32-int64(max(0, len(r.Pieces)-1)))
	found.OptionalInt("/label_version", r.LabelVersion, math.MaxInt32)
	if value(r.VoidPrevious) && valueOr(r.LabelVersion, defaultLabelVersion) == 1 {
		found.Add("/void_previous", "requires a label_version above 1")
	}
	if r.Method == nil {
		requireName(found, "/service", value(r.Service))
	}
	r.checkShape(found, defaultShipFrom, validateAddress)
	found.OptionalInt("/max_cost_cents", r.MaxCostCents, MaxCostCents)
}

// normalize records the order's problems with the limits of one choice. It returns the shipment for that choice, and the
// pointers of the fields that normalisation changed.
func (r *labelRequest) normalize(found *strictjson.Errors, carriers *catalog.Catalog, at wireChoice, now time.Time, under rules) (carrier.Shipment, []string) {
	given := r.shipment(carriers.DefaultShipFrom)
	given.Service, given.MaxCostCents, given.LookupOnly = at.Service, r.MaxCostCents, under.lapsed
	shipment, changed, problems := carriers.Normalize(at.Carrier, given, r.OrderID.String(), now)
	r.addProblems(found, problems)
	if r.ShipFrom == nil {
		changed = slices.DeleteFunc(changed, func(pointer string) bool { return strings.HasPrefix(pointer, "/ship_from/") })
	}
	return shipment, changed
}

// validate records every problem of an order for its own account and service, and returns the normalised shipment.
func (r *labelRequest) validate(found *strictjson.Errors, carriers *catalog.Catalog, now time.Time) carrier.Shipment {
	r.check(found, carriers.DefaultShipFrom)
	shipment, _ := r.normalize(found, carriers, r.choices(carriers.DefaultCarrier)[0], now, rules{})
	return shipment
}

// deadline returns the order's buy_by, the default of the account that it starts with, or the zero time.
func (s *Service) deadline(found *strictjson.Errors, r *labelRequest, account string, now time.Time) time.Time {
	within := s.Carriers.Settings(account).BuyWithin
	switch {
	case r.BuyBy.IsZero() && within > 0:
		return now.Add(within)
	case !r.BuyBy.IsZero() && r.BuyBy.Before(now):
		found.Add("/buy_by", "must be in the future")
	}
	return r.BuyBy
}

// maxAhead is how far first_sent_at may be in the future. The rest of the outbox's allowance covers the difference
// between this process's clock and the database's.
const maxAhead = recovery.ClockSkew / 2

// checkFirstSent refuses a time in the future. If such an order were accepted and then lost, its repeat could look as
// if it had been first sent after the restore, and would be bought again.
func (r *labelRequest) checkFirstSent(found *strictjson.Errors, now time.Time) {
	if ahead := r.FirstSentAt.Sub(now); ahead > maxAhead {
		found.Add("/first_sent_at", fmt.Sprintf(
			"must not be in the future, but is %s ahead of Waybill's clock: check your clock and the time's offset", ahead.Round(time.Second)))
	}
}

// addressCheck records the problems of the address at a pointer.
type addressCheck func(found *strictjson.Errors, at string, a carrier.Address)

// validateAddress checks an address that a label is made for.
func validateAddress(found *strictjson.Errors, at string, a carrier.Address) {
	if blank(a.Name) && blank(a.Company) {
		found.Add(at+"/name", "is required unless company is given")
	}
	requireText(found, at+"/street1", a.Street1)
	requireText(found, at+"/city", a.City)
	validateArea(found, at, a)
}

// validateArea checks an address for a quote. Each account decides what it needs besides the country.
func validateArea(found *strictjson.Errors, at string, a carrier.Address) {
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
		found.MaxLength(at+line.name, line.text, maxText)
	}
	requireText(found, at+"/country", a.Country)
	if len(a.PhoneExtension) > maxExtension || strings.Trim(a.PhoneExtension, "0123456789") != "" {
		found.Add(at+"/phone_extension", fmt.Sprintf("must be at most %d digits", maxExtension))
	}
}

func requireName(found *strictjson.Errors, at, name string) {
	requireText(found, at, name)
	found.MaxLength(at, name, MaxName)
}

func requireText(found *strictjson.Errors, at, text string) {
	if blank(text) {
		found.Add(at, "is required")
	}
}

func blank(s string) bool { return strings.TrimSpace(s) == "" }
