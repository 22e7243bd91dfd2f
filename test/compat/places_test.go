//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
)

func addressIn(country, postalCode string) string {
	return fmt.Sprintf(`{"name": "Zoë Peña", "street1": "5 High Street", "city": "Newtown", "country": %q, "postal_code": %q, "phone": "+442079460000"}`,
		country, postalCode)
}

func exportedTo(o stack.Order, country, postalCode string) stack.Order {
	return o.With("ship_to", addressIn(country, postalCode)).With("label_format", `"zpl"`).With("customs", `{"contents": "gift", "currency": "USD",
		"export_filing": {"exemption": "30.37(a)"},
		"items": [{"description": "Wool hat", "quantity": 1, "unit_value_cents": 900, "net_weight_g": 50, "hs_code": "650500", "origin": "US"}]}`)
}

// testPlaces upgrades with pending orders whose requests changed in revision 2. This build must buy each of them once, and must
// send USPS the bytes that the release's worker sends in another database.
func testPlaces(t *testing.T, released string) {
	atUSPS := exportedTo(orderAt(1, "usps", "PRIORITY_MAIL_INTERNATIONAL"), "CW", "")
	toJersey := orderAt(5, "ups", "11").With("ship_from", addressIn("GB", "LS1 1AA")).
		With("ship_to", strings.Replace(addressIn("GB", "JE2 3NN"), "High", "Undeliverable", 1))
	orders := []stack.Order{
		atUSPS,
		exportedTo(orderAt(2, "ups", "65"), "MX", "72000"),
		exportedTo(orderAt(3, "ups", "65"), "ES", "51001"),
		exportedTo(orderAt(4, "easypost", "Priority"), "MX", "72000"),
	}
	old, oldSim := acceptAtAllKinds(t, released, atUSPS)
	old.Start("worker")
	old.Finish(atUSPS, http.StatusCreated)
	old.Stop()
	sent := keyedPurchases(oldSim, "Peña")
	require.Len(t, sent, 1)

	s, sim := acceptAtAllKinds(t, released, append(orders, toJersey)...)
	s.upgrade()
	for _, o := range orders {
		s.Finish(o, http.StatusCreated)
	}
	s.Finish(toJersey, http.StatusUnprocessableEntity) // The carrier's refusal is replayed, although a new order would get 400.
	require.Equal(t, sent, keyedPurchases(sim, "Peña"))
	s.requireBoughtOnce(sim)
}
