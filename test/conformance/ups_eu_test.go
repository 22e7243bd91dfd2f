package conformance

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

const (
	upsLowValue = "EuDeMinimisIndicator"
	upsExempt   = upsForms + "Product.0.ProductIdentifierExemptIndicator"
	upsIDTypes  = upsForms + "Product.0.ProductIdentifier.#.ProductIDTypeCode"
)

var (
	upsReunion    = upsAddress("RE", "", "97400", "+262 262 55 01 00")
	upsGuadeloupe = upsAddress("GP", "", "97110", "+590 590 55 01 00")
)

func upsToConsumer(s *carrier.Shipment) {
	s.Customs.Buyer, s.Customs.Items[0].ProductIDs = "consumer", carrier.ProductIDs{Merchant: "J7", Manufacturer: "M7"}
}

func upsFromLyon(s *carrier.Shipment, to carrier.Address) {
	s.ShipFrom, s.ShipTo, s.Customs.ExportFiling = s.ShipTo, to, carrier.ExportFiling{}
}

// upsWorth is a sale to a consumer. UPS reads only the presence of the flag, and the Rating API does not have it.
func upsWorth(cents int64, currency, flag string, taxIDs ...carrier.TaxID) upsCase {
	return upsCase{
		change: func(s *carrier.Shipment) {
			upsToConsumer(s)
			s.Customs.Currency, s.Customs.TaxIDs = currency, taxIDs
			s.Customs.Items[0].Quantity, s.Customs.Items[0].UnitValueCents = 1, cents
		},
		purchase: map[string]string{upsLowValue: flag, upsExempt: "false", upsIDTypes: `["0100","0200"]`, "ShipperType": "01", "ConsigneeType": "02"},
		quote:    map[string]string{upsLowValue: ""},
	}
}

var upsEUCases = map[string]upsCase{
	"Below150Euros":    upsWorth(149_99, "EUR", "Y"),
	"At150Euros":       upsWorth(150_00, "EUR", "Y"),
	"Above150Euros":    upsWorth(150_01, "EUR", ""),
	"AtLimitInDollars": upsWorth(170_00, "USD", "Y"),
	"AboveInDollars":   upsWorth(170_01, "USD", ""),
	"AboveInPounds":    upsWorth(140_00, "GBP", ""),
	"AtLimitInYen":     upsWorth(26_000, "JPY", "Y"),
	"AboveInYen":       upsWorth(26_001, "JPY", ""),
	"UnlistedCurrency": upsWorth(100_00, "THB", ""),
	"UnlistedWithIOSS": upsWorth(100_00, "THB", "Y", carrier.TaxID{Party: "sender", Type: "ioss", Number: "IM2760000742", Country: "DE"}),
	"LinesAddUp": {
		change: func(s *carrier.Shipment) {
			s.Customs.Currency, s.Customs.Items = "EUR", slices.Repeat(s.Customs.Items, 2)
		},
		purchase: map[string]string{upsLowValue: ""},
	},
	"SmallGift": {
		change:   func(s *carrier.Shipment) { s.Customs.Contents, s.Customs.Buyer = "gift", "" },
		purchase: map[string]string{upsLowValue: "Y", "ConsigneeType": "NA", upsForms + "ReasonForExport": "GIFT", upsExempt: "", upsIDTypes: ""},
	},
	"ValuableGift": {
		change: func(s *carrier.Shipment) {
			s.Customs.Contents, s.Customs.Buyer, s.Customs.Items[0].Quantity = "gift", "", 9
		},
		purchase: map[string]string{upsLowValue: "", "ConsigneeType": "NA"},
	},
	"WithGTIN": {
		change:   func(s *carrier.Shipment) { upsToConsumer(s); s.Customs.Items[0].ProductIDs.GTIN = "12345670" },
		purchase: map[string]string{upsExempt: "false", upsIDTypes: `["0100","0200","0300"]`},
	},
	"BusinessWithOnlyASKU": {
		change:   func(s *carrier.Shipment) { s.Customs.Items[0].ProductIDs.Merchant = "J7" },
		purchase: map[string]string{upsLowValue: "Y", "ConsigneeType": "01", upsExempt: "", upsIDTypes: `["0100"]`},
	},
	"Reunion": {
		change:   func(s *carrier.Shipment) { upsToConsumer(s); s.ShipTo = upsReunion },
		purchase: map[string]string{upsLowValue: "Y", "ConsigneeType": "02", upsExempt: "false", "ShipTo.Address.CountryCode": "RE"},
	},
	"GiftToReunion": {
		change:   func(s *carrier.Shipment) { s.ShipTo, s.Customs.Contents, s.Customs.Buyer = upsReunion, "gift", "" },
		purchase: map[string]string{upsLowValue: "Y", "ShipperType": "01", "ConsigneeType": "NA"},
	},
	"FranceToGuadeloupe": {
		change:   func(s *carrier.Shipment) { upsFromLyon(s, upsGuadeloupe) },
		purchase: map[string]string{upsLowValue: "", upsForms + "FormType": `["01"]`},
	},
	"OutsideTheEU": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsLondon },
		purchase: map[string]string{upsLowValue: ""},
	},
	"ReturnIntoTheEU": {
		change: func(s *carrier.Shipment) {
			s.Return, s.Customs.Contents, s.Customs.Buyer = true, "return", "consumer"
			s.Customs.TaxIDs = []carrier.TaxID{{Party: "recipient", Type: "vat", Number: "FR40303265045", Country: "FR"}}
		},
		purchase: map[string]string{upsLowValue: "Y", "ConsigneeType": "01", upsTaxID + "IDNumberTypeCode": "1002", upsForms + "ReasonForExport": "RETURN"},
	},
	"ReturnOutOfTheEU": {
		change:   func(s *carrier.Shipment) { upsFromLyon(s, s.ShipFrom); s.Return, s.Customs.Contents = true, "return" },
		purchase: map[string]string{upsLowValue: ""},
	},
}

func TestUPSNeedsADeclarationFromFranceToGuadeloupe(t *testing.T) {
	t.Parallel()
	_, problems := upsOrder(startUPS(t), func(s *carrier.Shipment) { upsFromLyon(s, upsGuadeloupe); s.Customs = nil })
	require.Equal(t, "/customs", pointers(problems))
}
