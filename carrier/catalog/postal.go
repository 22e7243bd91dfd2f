package catalog

import (
	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

// PostalMismatch returns the text of a warning if the postal code of a normalised address contradicts its state,
// such as "belongs to OR, but the state is TX". Otherwise it returns "". It covers the US, Canada and Australia.
func PostalMismatch(a carrier.Address) string { return geo.PostalMismatch(a) }
