package core

import (
	"strings"

	"waybill/simulator/internal/ledger"
)

// correctedStreet marks a recipient whose address the carrier corrects.
const correctedStreet = "Corrected Street"

// Correct rewrites an address on that street as a carrier's address check does: in capitals, on one line, and with
// another ZIP code. It leaves any other address alone. street2 may be nil.
func Correct(street1, street2, city, postalCode *string) {
	if street1 == nil || city == nil || postalCode == nil || !strings.Contains(*street1, correctedStreet) {
		return
	}
	*street1 = strings.Replace(*street1, correctedStreet, "Corrected St", 1)
	if street2 != nil {
		*street1, *street2 = strings.TrimSpace(*street1+" "+*street2), ""
	}
	*street1, *city = strings.ToUpper(*street1), strings.ToUpper(*city)
	if usZIP.MatchString(*postalCode) {
		*postalCode = (*postalCode)[:3] + "99-1234"
	}
}

// Recipient returns a charge's recipient as the carrier states it.
func Recipient(charge ledger.Record) *ledger.Address {
	to := *charge.Order.ShipTo
	Correct(&to.Street1, &to.Street2, &to.City, &to.PostalCode)
	return &to
}
