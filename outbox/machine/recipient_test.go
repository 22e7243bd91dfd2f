package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestARenamedStreetDoesNotSendAPurchaseToReview(t *testing.T) {
	t.Parallel()
	address := func(name, street, code string) *carrier.Address {
		return &carrier.Address{Name: name, Street1: street, City: "New York", State: "NY", PostalCode: code, Country: "US"}
	}
	ship := carrier.Shipment{ShipTo: *address("Ada Jones", "350 Fashion Ave", "10001")}
	for stated, want := range map[*carrier.Address]carrier.Outcome{
		address("ADA JONES", "350 BROADWAY", "10001-5013"): carrier.Bought,
		address("BOB SMITH", "350 BROADWAY", "10001"):      carrier.Unknown,
		address("ADA JONES", "352 BROADWAY", "10001"):      carrier.Unknown,
		address("ADA JONES", "350 BROADWAY", "10013"):      carrier.Unknown,
	} {
		sold := carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{ShipTo: stated}}
		require.Equal(t, want, RequireRecipient(sold, ship).Outcome, stated)
	}
}
