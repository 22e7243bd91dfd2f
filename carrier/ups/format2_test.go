package ups

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/simbench"
	"waybill/test/testfile"
)

func abroad(country, state, postalCode string) carrier.Address {
	return carrier.Address{
		Name: "Ana Lima", Street1: "5 High Street", Street2: "Unit  2", City: "Newtown", State: state, PostalCode: postalCode, Country: country,
		Phone: "+442079460000", PhoneExtension: "12", Email: "ana@example.org", Residential: new(true),
	}
}

func goods(contents string, ids ...carrier.TaxID) *carrier.Customs {
	return &carrier.Customs{
		Contents: contents, Currency: "USD", TaxIDs: ids, ExportFiling: carrier.ExportFiling{Exemption: "30.37(a)"},
		Items: []carrier.CustomsItem{
			{Description: "Knitted cotton jumper with long sleeves and a collar", Quantity: 2, UnitValueCents: 4025, NetWeightG: 560, HSCode: "611020", Origin: "PT"},
			{Description: "Wool scarf", Quantity: 1, UnitValueCents: 999, NetWeightG: 90, Origin: "US", ProductIDs: carrier.ProductIDs{Merchant: "S1", Manufacturer: "M1"}},
			{Description: "Wool hat", Quantity: 1, UnitValueCents: 500, NetWeightG: 50, Origin: "US", ProductIDs: carrier.ProductIDs{GTIN: "12345670"}},
		},
	}
}

var format2Orders = map[string]func(*carrier.Shipment){
	"plain": func(s *carrier.Shipment) { s.Dimensions, s.ShipDate = nil, "2020-01-02" },
	"options": func(s *carrier.Shipment) {
		s.Format, s.Signature, s.SaturdayDelivery, s.Packaging, s.References = carrier.ZPL, "adult", true, "2b", [2]string{"A", "B"}
		s.InsuredValue, s.Billing = &carrier.Amount{Cents: 1500_00, Currency: "USD"}, &carrier.Billing{Payer: "third_party", Account: "654321", PostalCode: "97205-1234", Country: "US"}
	},
	"return": func(s *carrier.Shipment) {
		s.Return, s.Billing = true, &carrier.Billing{Payer: "recipient", Account: "654321", PostalCode: "97205", Country: "US"}
	},
	"return-import": func(s *carrier.Shipment) {
		s.Return, s.ShipTo, s.ShipFrom, s.Customs = true, s.ShipFrom, abroad("GB", "", "N1 9GU"), goods("return")
	},
	"eu-consumer": func(s *carrier.Shipment) {
		s.ShipTo, s.Signature = abroad("FR", "", "69001"), "standard"
		s.Customs = goods("merchandise", carrier.TaxID{Party: "sender", Type: "ioss", Number: "IM1", Country: "FR"},
			carrier.TaxID{Party: "sender", Type: "eori", Number: "FR1", Country: "FR"}, carrier.TaxID{Party: "sender", Type: "vat", Number: "FR2", Country: "FR"})
		s.Customs.Buyer, s.Customs.DutiesPaidBy, s.Customs.InvoiceNo = "consumer", "sender", "INV-1"
	},
	"brazil-itn": func(s *carrier.Shipment) {
		s.ShipTo, s.Customs = abroad("BR", "SP", "01310-100"), goods("other", carrier.TaxID{Party: "recipient", Type: "other", Number: "12345678909", Country: "BR"})
		s.Customs.Explanation, s.Customs.ExportFiling = "Repair", carrier.ExportFiling{ITN: "X20261201123456"}
	},
	"canada-documents": func(s *carrier.Shipment) { s.ShipTo, s.Customs = abroad("CA", "QC", "H2X 1Y4"), goods("documents") },
	"puerto-rico": func(s *carrier.Shipment) {
		s.ShipTo, s.Customs = abroad("US", "PR", "00901"), goods("gift")
		s.Customs.DutiesPaidBy = "sender"
	},
	"within-guam": func(s *carrier.Shipment) {
		s.ShipFrom, s.ShipTo, s.Signature = abroad("US", "GU", "96910"), abroad("US", "GU", "96913"), "adult"
	},
	"mexico-vietnam": func(s *carrier.Shipment) {
		s.ShipFrom, s.ShipTo, s.Customs = abroad("MX", "Q ROO", "77500"), abroad("VN", "44", ""), goods("sample")
		s.Customs.ExportFiling = carrier.ExportFiling{}
	},
}

// The golden files hold the bytes that released programs sent. They must never be regenerated.
func TestFormat2IsUnchanged(t *testing.T) {
	t.Parallel()
	a := &Adapter{cfg: Config{Account: "A12345"}}
	for name, change := range format2Orders {
		s := simbench.Shipment("03")
		s.ShipDate = "2099-01-02"
		change(&s)
		for _, format := range []carrier.RequestFormat{carrier.RequestFormat1, carrier.RequestFormat2} {
			got, err := a.encodeOrder(carrier.Purchase{Reference: "REF1", Shipment: s, RequestFormat: format})
			require.NoError(t, err)
			want := testfile.Read(t, filepath.Join("testdata", "format2", name+".json"))
			require.Equal(t, want, string(got)+"\n", name)
		}
	}
}
