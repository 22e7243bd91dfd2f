package conformance

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

var (
	staleZIP4 = goesTo("TX", "78701-0000")
	asPNG     = func(s *carrier.Shipment) { s.Format = carrier.PNG }
	onLetter  = func(s *carrier.Shipment) { s.Format, s.LabelSize = carrier.PDF, "letter" }
)

func fromNewHouse(s *carrier.Shipment) { s.ShipFrom.Street1 = "1 Undeliverable Street" }

func returnsToNewHouse(s *carrier.Shipment) {
	returnsToSender(s)
	s.ReturnAddress.Street1 = "1 Undeliverable Street"
}

// revision4 lists orders, each with a path of its request, and that path's values if the order was stored before and since
// [carrier.Revision4].
var revision4 = []struct {
	orderCase

	path, before, since string
}{
	{ordering("fedex", "FEDEX_GROUND", "", printedAsPDF), fedExStock, "STOCK_4X6", "STOCK_4X6"},
	{ordering("fedex", "FEDEX_GROUND", "", printedAsPDF, twoBoxes), fedExStock, "STOCK_4X6", "STOCK_4X6"},
	{ordering("fedex", "INTERNATIONAL_ECONOMY", "", printedAsPDF, exported), fedExStock, "STOCK_4X6", "STOCK_4X6"},
	{ordering("fedex", "FEDEX_GROUND", "", asPNG), fedExStock, "PAPER_4X6", "PAPER_4X6"},
	{ordering("fedex", "FEDEX_GROUND", ""), fedExStock, "STOCK_4X6", "STOCK_4X6"},
	{ordering("fedex", "FEDEX_GROUND", "", onLetter), fedExStock, "PAPER_85X11_TOP_HALF_LABEL", "PAPER_85X11_TOP_HALF_LABEL"},

	{ordering("usps", "PRIORITY_MAIL", "", staleZIP4), "toAddress.ZIPPlus4", "0000", ""},
	{ordering("usps", "PRIORITY_MAIL", "", staleZIP4, confirmed), "toAddress.ZIPPlus4", "0000", "0000"},
	{ordering("usps", "PRIORITY_MAIL", "", goesTo("TX", "78701-1234"), asReturn), "toAddress.ZIPPlus4", "1234", "1234"},
	{ordering("ups", "03", "", staleZIP4), "ShipmentRequest.Shipment.ShipTo.Address.PostalCode", "787010000", "787010000"},

	{ordering("usps", "PRIORITY_MAIL", "", fromNewHouse), "fromAddress.ignoreBadAddress", "", "true"},
	{ordering("usps", "PRIORITY_MAIL", "", fromNewHouse, asReturn), "fromAddress.ignoreBadAddress", "", "true"},
	{ordering("usps", "PRIORITY_MAIL_INTERNATIONAL", "", travels(reno, leeds), withCustoms, fromNewHouse), "fromAddress.ignoreBadAddress", "", "true"},
	{ordering("usps", "PRIORITY_MAIL", "", returnsToNewHouse), "returnAddress.ignoreBadAddress", "", "true"},
	{ordering("usps", "PRIORITY_MAIL", ""), "toAddress.ignoreBadAddress", "", ""},
}

const fedExStock = "requestedShipment.labelSpecification.labelStockType"

func TestStoredOrdersKeepTheirRevisionOnlyAtUSPS(t *testing.T) {
	t.Parallel()
	for i, o := range revision4 {
		t.Run(fmt.Sprint(i, " ", o.account), func(t *testing.T) {
			t.Parallel()
			set := o.start(t)
			s, problems := o.normalized(set)
			require.Empty(t, problems)
			bought(t, set.Buy(t.Context(), o.kind(), s))
			require.Equal(t, o.since, gjson.GetBytes(lastRequest(set), o.path).String())

			s.Revision = carrier.Revision4 - 1
			set.Buy(t.Context(), o.kind(), s)
			require.Equal(t, o.before, gjson.GetBytes(lastRequest(set), o.path).String())
		})
	}
}

// USPS's error 160085 requires the code for this class, which an account can add as an extra service.
func TestUSPSConnectKeepsTheZIP4Code(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "account: 1000405525", "extra_services: [USPS_CONNECT_NEXT_DAY], account: 1000405525")
	s, problems := ordering("usps", "USPS_CONNECT_NEXT_DAY", "", goesTo("TX", "78701-1234")).normalized(set)
	require.Empty(t, problems)
	set.Buy(t.Context(), "usps", s)
	require.Equal(t, "1234", gjson.GetBytes(lastRequest(set), "toAddress.ZIPPlus4").Str)
}
