package usps

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/testfile"
)

func parcelToIllinois() carrier.Shipment {
	return carrier.Shipment{
		Service: "PRIORITY_MAIL", WeightG: 1450, Format: carrier.PDF, Dimensions: &carrier.Dimensions{Length: 300, Width: 200, Height: 120},
		ShipFrom: carrier.Address{
			Name: "Dock Master", Street1: "1 Dock Road", City: "Reno", State: "NV", PostalCode: "89501", Country: "US", Phone: "7755550100",
		},
		ShipTo: carrier.Address{
			Name: "Zoë Müller", Street1: "12 Fable Street", Street2: "Flat 3", City: "Springfield", State: "IL",
			PostalCode: "62701-1234", Country: "US", Phone: "2175550100", Email: "zoe@example.org",
		},
		References: [2]string{"#1001", "PO 7"},
	}
}

func declare(s *carrier.Shipment) {
	s.Customs = &carrier.Customs{
		Contents: "merchandise", Buyer: "business", Currency: "USD", InvoiceNo: "1001", ExportFiling: carrier.ExportFiling{Exemption: "30.37(a)"},
		Items: []carrier.CustomsItem{{Description: "Wool jumper", Quantity: 2, UnitValueCents: 4025, NetWeightG: 560, HSCode: "611011", Origin: "PT"}},
	}
}

func toMilitary(s *carrier.Shipment) {
	declare(s)
	s.ShipTo.City, s.ShipTo.State, s.ShipTo.PostalCode = "APO", "AE", "09012"
}

func toGermany(s *carrier.Shipment) {
	declare(s)
	s.Service = "PRIORITY_MAIL_INTERNATIONAL"
	s.ShipTo.City, s.ShipTo.State, s.ShipTo.PostalCode, s.ShipTo.Country, s.ShipTo.Phone = "Köln", "", "50667", "DE", "+49221470000"
}

func toCanada(s *carrier.Shipment) {
	toGermany(s)
	s.ShipTo.City, s.ShipTo.State, s.ShipTo.PostalCode, s.ShipTo.Country, s.ShipTo.Phone = "Laval", "QC", "H7L 4S3", "CA", "5145550100"
}

// TestFormat2Bytes pins the requests of orders that were accepted before request format 3.
func TestFormat2Bytes(t *testing.T) {
	t.Parallel()
	taxIDs := []carrier.TaxID{{Party: "sender", Type: "ioss", Number: "IM1", Country: "DE"}, {Party: "recipient", Type: "eori", Number: "DE2", Country: "DE"}}
	orders := map[string]func(*carrier.Shipment){
		"Plain":    func(*carrier.Shipment) {},
		"Firm":     func(s *carrier.Shipment) { s.ShipTo.Name, s.ShipTo.Company = "Fable Ltd", "Fable Ltd" },
		"ZPL":      func(s *carrier.Shipment) { s.Format, s.LabelDPI = carrier.ZPL, 300 },
		"Envelope": func(s *carrier.Shipment) { s.Packaging = "FLAT_RATE_ENVELOPE" },
		"Express":  func(s *carrier.Shipment) { s.Service, s.Signature = express, "standard" },
		"Insured": func(s *carrier.Shipment) {
			s.Signature, s.InsuredValue = "adult", &carrier.Amount{Cents: 600_50, Currency: "USD"}
		},
		"Return": func(s *carrier.Shipment) { s.Return, s.Signature = true, "standard" },
		"Military": func(s *carrier.Shipment) {
			toMilitary(s)
			s.Customs.TaxIDs, s.Customs.Undeliverable = taxIDs, "abandon"
		},
		"Business":  toGermany,
		"Consumer":  func(s *carrier.Shipment) { toGermany(s); s.Customs.Buyer, s.Customs.Contents = "consumer", "sample" },
		"TaxIDs":    func(s *carrier.Shipment) { toGermany(s); s.Customs.TaxIDs, s.Customs.DutiesPaidBy = taxIDs, "sender" },
		"CanadaDDP": func(s *carrier.Shipment) { toCanada(s); s.Customs.DutiesPaidBy = "sender" },
		"Filed": func(s *carrier.Shipment) {
			toCanada(s)
			s.Customs.ExportFiling = carrier.ExportFiling{ITN: "X20261201123456"}
		},
	}
	var sent strings.Builder
	for _, name := range slices.Sorted(maps.Keys(orders)) {
		p := goodPurchase()
		p.Shipment, p.RequestFormat = parcelToIllinois(), carrier.RequestFormat2
		orders[name](&p.Shipment)
		body, err := encodeOrder(p)
		require.NoError(t, err)
		fmt.Fprintf(&sent, "%s %s\n", name, body)
	}
	want := testfile.Read(t, "testdata/format2.golden")
	require.Equal(t, want, sent.String())
}
