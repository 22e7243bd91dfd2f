package ups

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestPickupRangeCoversAnUnknownShipDate(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, time.March, 15, 12, 0, 0, 0, time.UTC)
	for shipDate, want := range map[string]string{"": "20270323", "2027-03-15": "20270316", "2027-03-18": "20270319"} {
		from, to := pickupRange(carrier.Query{Shipment: carrier.Shipment{ShipDate: shipDate}}, now)
		require.Equal(t, [2]string{"20270301", want}, [2]string{from, to}, shipDate)
	}
}
