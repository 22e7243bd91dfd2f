package carrierhttp

import (
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

// Email returns the address's email address, or "" if it is malformed or too long. An optional email
// address must not make a carrier refuse the order.
func Email(a carrier.Address, longest int) string {
	if _, ok := limits.AcceptsContact(carrier.AddressLimits{Email: longest, NeedsEmail: true}, a); !ok {
		return ""
	}
	return strings.TrimSpace(a.Email)
}
