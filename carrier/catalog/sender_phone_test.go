package catalog_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/test/testfile"
)

// Two clients of version 2 of ShipEngine's API report that it needs the sender's phone number. The specification does not require it.
func TestAMissingPhoneIsLeftToShipEngine(t *testing.T) {
	t.Parallel()
	path := testfile.Temp(t, "carriers.yaml", `
default_carrier: plain
default_ship_from: {name: Dock, street1: 5 Mill Lane, city: Boston, state: MA, postal_code: "02134", country: US}
carriers:
  - {name: plain, kind: shipengine, account: A, secret_env: KEY, options: {carrier_id: se-1}}
  - {name: fallback, kind: shipengine, account: B, secret_env: KEY, options: {carrier_id: se-2}, fallback_phone: 617 555 0100}
`)
	carriers, err := catalog.Load(path, func(string) string { return "key" })
	require.NoError(t, err, "a file whose sender has no phone number must load")
	problems := func(account string, change func(*carrier.Shipment)) []carrier.FieldError {
		address := *carriers.DefaultShipFrom
		s := carrier.Shipment{Service: "usps_ground_advantage", Format: carrier.PDF, WeightG: 400, ShipFrom: address, ShipTo: address}
		change(&s)
		_, _, found := carriers.Normalize(account, s, "1", time.Now())
		return found
	}
	require.Empty(t, problems("plain", func(s *carrier.Shipment) { s.ReturnAddress = carriers.DefaultShipFrom }))
	require.Empty(t, problems("plain", func(*carrier.Shipment) {}))
	require.Empty(t, problems("fallback", func(*carrier.Shipment) {}))
	require.Empty(t, problems("plain", func(s *carrier.Shipment) { s.ShipFrom.Phone = "617 555 0100" }))
	require.Empty(t, problems("plain", func(s *carrier.Shipment) { s.Return = true }))
	require.Empty(t, problems("plain", func(s *carrier.Shipment) { s.QuoteOnly = true }))
}
