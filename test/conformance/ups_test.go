package conformance

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/tidwall/sjson"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/test/accounts"
	"waybill/test/testfile"
)

const (
	upsShipRoute = "/shipments/{version}/ship"

	upsForms = "ShipmentServiceOptions.InternationalForms."
	upsTaxID = "GlobalTaxInformation.AgentTaxIdentificationNumber.0.TaxIdentificationNumber.0."
)

func upsAddress(country, state, postalCode, phone string) carrier.Address {
	return carrier.Address{Name: "Ana Lima", Street1: "5 High Street", City: "Newtown", State: state, PostalCode: postalCode, Country: country, Phone: phone, Email: "ana@example.org"}
}

var (
	upsLondon = upsAddress("GB", "", "N1 9GU", "+44 20 7946 0000 ext. 12")
	upsMunich = upsAddress("DE", "", "80331", "+49 89 99998 000")
)

// upsCase is an order, given as changes to an export from Reno to Lyon.
type upsCase struct {
	change func(*carrier.Shipment)

	// purchase and quote map paths below Shipment to their values. "" means that a field is absent.
	purchase, quote map[string]string
}

func upsFiled(s *carrier.Shipment) {
	s.Customs.ExportFiling, s.Customs.Items[0].HSCode = carrier.ExportFiling{ITN: "X20261201123456"}, "6110.20.1010"
	s.Customs.TaxIDs = []carrier.TaxID{{Party: "sender", Type: "other", Number: "12-3456789", Country: "US"}}
}

func upsReturnFromLondon(s *carrier.Shipment) {
	s.Return, s.ShipTo, s.ShipFrom = true, s.ShipFrom, upsLondon
	s.Customs.Contents, s.Customs.ExportFiling = "return", carrier.ExportFiling{}
}

func upsDomestic(s *carrier.Shipment) { *s = plain("ups") }

var upsCases = map[string]upsCase{
	"IntoTheEU": {
		change: func(*carrier.Shipment) {},
		purchase: map[string]string{
			"ShipTo.EMailAddress": "z@example.org", upsForms + "Contacts.SoldTo.EMailAddress": "z@example.org", upsLowValue: "Y",
			upsForms + "EEIFilingOption": "", upsForms + "Comments": "NO EEI 30.37(a)",
		},
	},
	"MostItems": {
		change: func(s *carrier.Shipment) {
			s.Customs.Items[0].NetWeightG, s.Customs.Items[0].UnitValueCents = 10, 100
			s.Customs.Items = slices.Repeat(s.Customs.Items, 100)
		},
		purchase: map[string]string{upsForms + "Product.#": "100"},
	},
	"MalformedEmail": {
		change:   func(s *carrier.Shipment) { upsDomestic(s); s.ShipTo.Email = "none" },
		purchase: map[string]string{"ShipTo.EMailAddress": ""},
	},
	"ReturnFromAbroad": {
		change:   upsReturnFromLondon,
		purchase: map[string]string{"Package.0.PackageWeight.UnitOfMeasurement.Code": "LBS", upsForms + "FormType": `["05"]`, upsForms + "Contacts": ""},
		quote:    map[string]string{"Package.0.Dimensions.UnitOfMeasurement.Code": "IN"},
	},
	"ReturnToAbroad": {
		change:   func(s *carrier.Shipment) { s.Return, s.ShipTo = true, upsLondon },
		purchase: map[string]string{"Package.0.PackageWeight.UnitOfMeasurement.Code": "KGS", "Shipper.Phone.Extension": ""},
	},
	"ExportFiling": {
		change: upsFiled,
		purchase: map[string]string{
			upsForms + "FormType": `["01","11"]`, upsForms + "EEIFilingOption.ShipperFiled.PreDepartureITNNumber": "X20261201123456",
			"ShipFrom.TaxIdentificationNumber": "123456789", upsTaxID + "IdentificationNumber": "12-3456789",
			upsForms + "Product.0.ExportType": "F", upsForms + "Product.0.SEDTotalValue": "80.50",
		},
	},
	"WithinTheEU": {
		change: func(s *carrier.Shipment) { s.ShipFrom, s.Service, s.Customs = upsMunich, "11", nil },
		quote:  map[string]string{"InvoiceLineTotal": "", "DeliveryTimeInformation": ""},
	},
	"DutiesPaid": {
		change: func(s *carrier.Shipment) { s.Customs.DutiesPaidBy = "sender" },
		quote:  map[string]string{"PaymentDetails.ShipmentCharge.#.Type": `["01","02"]`},
	},
	"NoDutiesToPuertoRico": {
		change: func(s *carrier.Shipment) {
			s.Service, s.ShipTo, s.Customs.DutiesPaidBy, s.Signature = "02", upsAddress("PR", "", "00901", "787 555 0100"), "sender", "adult"
		},
		purchase: map[string]string{"PaymentInformation.ShipmentCharge.#.Type": `["01"]`, "Package.0.PackageServiceOptions.DeliveryConfirmation.DCISType": "3"},
	},
	"SignatureToGuam": {
		change: func(s *carrier.Shipment) {
			s.ShipTo, s.Signature = upsAddress("GU", "", "96910", "671 555 0100"), "adult"
		},
		purchase: map[string]string{"ShipmentServiceOptions.DeliveryConfirmation.DCISType": "2"},
	},
	"WithinGuam": {
		change: func(s *carrier.Shipment) {
			s.ShipFrom, s.ShipTo, s.Customs = upsAddress("GU", "", "96910", ""), upsAddress("GU", "", "96913", ""), nil
		},
		purchase: map[string]string{"ReferenceNumber.1.Value": "#1001"},
	},
	"Documents": {
		change:   func(s *carrier.Shipment) { s.ShipFrom, s.Customs.Contents = upsLondon, "documents" },
		purchase: map[string]string{"DocumentsOnlyIndicator": "Y"},
		quote:    map[string]string{"DocumentsOnlyIndicator": "Y", "DeliveryTimeInformation.PackageBillType": "02"},
	},
	"DocumentsToCanada": {
		change: func(s *carrier.Shipment) {
			s.ShipTo, s.Customs.Contents = upsAddress("CA", "QC", "H2X 1Y4", "514 555 0100"), "documents"
		},
		purchase: map[string]string{"DocumentsOnlyIndicator": ""},
	},
	"CPF": {
		change: func(s *carrier.Shipment) {
			s.ShipTo, s.Customs.TaxIDs = upsAddress("BR", "SP", "01310-100", "+55 11 5555 0100"), []carrier.TaxID{{Party: "recipient", Type: "other", Number: "123.456.789-09", Country: "BR"}}
		},
		purchase: map[string]string{upsTaxID + "IDNumberTypeCode": "0005", upsTaxID + "IDNumberRequestingCntryCd": "BR"},
	},
	"CNPJ": {
		change: func(s *carrier.Shipment) {
			s.ShipTo, s.Customs.TaxIDs = upsAddress("BR", "SP", "01310-100", "+55 11 5555 0100"), []carrier.TaxID{{Party: "recipient", Type: "other", Number: "12.345.678/0001-95", Country: "BR"}}
		},
		purchase: map[string]string{upsTaxID + "IDNumberTypeCode": "1002"},
	},
	"Vietnam": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("VN", "VN-44", "880000", "+84 24 3555 0100") },
		purchase: map[string]string{"ShipTo.Address.StateProvinceCode": "VN-44"},
		quote:    map[string]string{"ShipTo.Address.StateProvinceCode": "44"},
	},
	"Hanoi": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("VN", "Hà Nội", "", "+84 24 3555 0100") },
		purchase: map[string]string{"ShipTo.Address.StateProvinceCode": "VN-HN"},
	},
	"Ireland": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("IE", "Co. Galway", "", "+353 91 555 010") },
		purchase: map[string]string{"ShipTo.Address.StateProvinceCode": "G"},
	},
	"Mexico": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("MX", "Q ROO", "77500", "+52 998 555 0100") },
		purchase: map[string]string{"ShipTo.Address.StateProvinceCode": "ROO"},
	},
	"Kuwait": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("KW", "", "", "+965 2255 0100") },
		purchase: map[string]string{"ShipTo.Address.PostalCode": ""},
	},
	"ThreeStreetLines": {
		change: func(s *carrier.Shipment) {
			upsDomestic(s)
			s.ShipTo.Street1, s.ShipTo.Street2 = "Northern Innovation Campus Building Seven, 1200 Old Riverside Parkway, Suite 410", ""
		},
		purchase: map[string]string{"ShipTo.Address.AddressLine.#": "3"},
	},
	"Australia": {
		change:   func(s *carrier.Shipment) { s.ShipTo = upsAddress("AU", "New South Wales", "2000", "+61 2 5550 0100") },
		purchase: map[string]string{"ShipTo.Address.StateProvinceCode": "NSW"},
		quote:    map[string]string{"ShipTo.Address.StateProvinceCode": ""},
	},
	"GroundSaverToPOBox": {
		change: func(s *carrier.Shipment) {
			upsDomestic(s)
			s.Service, s.ShipTo.Street1, s.ShipTo.Street2 = "93", "PO Box 142", ""
		},
		purchase: map[string]string{"Service.Code": "93"},
	},
	"ExtraService": {
		change:   func(s *carrier.Shipment) { s.Service = "72" },
		purchase: map[string]string{"Service.Code": "72"}, quote: map[string]string{"Service.Code": "72"},
	},
}

func allUPSCases() map[string]upsCase {
	all := maps.Clone(upsCases)
	maps.Copy(all, upsEUCases)
	return all
}

func startUPS(t *testing.T) *accounts.Set {
	t.Helper()
	return accounts.Start(t, "account: A12345,", "account: A12345, extra_services: ['72'],")
}

func upsOrder(set *accounts.Set, change func(*carrier.Shipment)) (carrier.Shipment, []carrier.FieldError) {
	return option{change: func(s *carrier.Shipment, kind string) { toFrance(s, kind); change(s) }}.normalized(set, "ups")
}

func lastRequest(set *accounts.Set) []byte {
	exchanges := set.Exchanges()
	return exchanges[len(exchanges)-1].Request
}

func TestUPSOrders(t *testing.T) {
	t.Parallel()
	for name, tt := range allUPSCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := startUPS(t)
			requireSent := func(root string, want map[string]string) {
				shipment := gjson.GetBytes(lastRequest(set), root)
				for path, value := range want {
					require.Equal(t, value, shipment.Get(path).String(), path)
				}
			}
			s, problems := upsOrder(set, tt.change)
			require.Empty(t, problems)
			rates, err := set.Adapter("ups").Rates(t.Context(), s)
			require.NoError(t, err)
			requireSent("RateRequest.Shipment", tt.quote)
			label := bought(t, set.Buy(t.Context(), "ups", s))
			requireSent("ShipmentRequest.Shipment", tt.purchase)
			require.Len(t, rates, 1)
			require.Equal(t, rates[0].Cost, label.Cost)
		})
	}
}

func TestUPSOrdersMatchTheSchemas(t *testing.T) {
	t.Parallel()
	shipping, rating, set := loadSpec(t, upsShipping), loadSpec(t, "ups/Rating.yaml"), startUPS(t)
	for name, tt := range allUPSCases() {
		s, _ := upsOrder(set, tt.change)
		_, err := set.Adapter("ups").Rates(t.Context(), s)
		require.NoError(t, err, name)
		require.NoError(t, rating.validate(t, lastRequest(set), rating.route("POST", "/rating/v2409/Rate"), "POST", "requestBody"), name)
		bought(t, set.Buy(t.Context(), "ups", s))
		exchanges := set.Exchanges()
		require.NoError(t, shipping.validateExchange(t, upsShipRoute, exchanges[len(exchanges)-1]), name)
	}
}

// UPS ignores a field that it does not know, so only the schema shows that a field has been withdrawn.
func TestUPSSchemaRefusesUnknownAndDeprecatedFields(t *testing.T) {
	t.Parallel()
	shipping, set := loadSpec(t, upsShipping), startUPS(t)
	s, _ := upsOrder(set, upsToConsumer)
	bought(t, set.Buy(t.Context(), "ups", s))
	exchanges := set.Exchanges()
	purchase := exchanges[len(exchanges)-1]
	for _, field := range []string{"ShipmentServiceOptions.EUDeMinimisIndicator", upsForms + "Product.0.CommodityFieldSpecialConditionCode", "ShipTo.TaxIdentificationNumber"} {
		request, err := sjson.SetBytes(purchase.Request, "ShipmentRequest.Shipment."+field, "01")
		require.NoError(t, err)
		require.ErrorContains(t, shipping.validate(t, request, upsShipRoute, "POST", "requestBody"), strings.ReplaceAll(field, ".", "/"))
	}
	response, err := sjson.SetBytes(purchase.Response, upsImage+".Misspelt", "01")
	require.NoError(t, err)
	require.ErrorContains(t, shipping.validate(t, response, upsShipRoute, "POST", "responses", "200"), "Misspelt")
}

func TestUPSRefusals(t *testing.T) {
	t.Parallel()
	set := startUPS(t)
	for _, tt := range []struct {
		pointer string
		change  func(*carrier.Shipment)
	}{
		{"/billing/payer", func(s *carrier.Shipment) {
			upsReturnFromLondon(s)
			s.Billing = &carrier.Billing{Payer: "recipient", Account: "654321", PostalCode: "97205", Country: "US"}
		}},
		{"/billing/postal_code", func(s *carrier.Shipment) {
			s.Billing = &carrier.Billing{Payer: "third_party", Account: "654321", PostalCode: "972", Country: "US"}
		}},
		{"/service", func(s *carrier.Shipment) { upsDomestic(s); s.Return, s.Service = true, "13" }},
		{"/service", func(s *carrier.Shipment) { s.Service = "93" }},
		{"/packaging", func(s *carrier.Shipment) { upsReturnFromLondon(s); s.Packaging = "24" }},
		{"/saturday_delivery", func(s *carrier.Shipment) { upsReturnFromLondon(s); s.SaturdayDelivery = true }},
		{"/customs/export_filing/itn", func(s *carrier.Shipment) { upsFiled(s); s.Return = true }},
		{"/customs/tax_ids", func(s *carrier.Shipment) { upsFiled(s); s.Customs.TaxIDs = nil }},
		{"/customs/currency", func(s *carrier.Shipment) { upsFiled(s); s.Customs.Currency = "EUR" }},
		{"/customs/items/0/hs_code", func(s *carrier.Shipment) { upsFiled(s); s.Customs.Items[0].HSCode = "611020" }},
		{"/customs/duties_paid_by", func(s *carrier.Shipment) {
			s.ShipFrom, s.ShipTo, s.Customs.DutiesPaidBy = upsMunich, upsAddress("ES", "", "35001", "+34 928 555 010"), "sender"
		}},
		{"/ship_to/state", func(s *carrier.Shipment) { s.ShipTo = upsAddress("IE", "", "", "+353 91 555 010") }},
		{"/ship_to/postal_code", func(s *carrier.Shipment) { s.ShipTo = upsAddress("CA", "QC", "12345", "514 555 0100") }},
		{"/insured_value/amount_cents", func(s *carrier.Shipment) { s.InsuredValue = &carrier.Amount{Cents: 50_000_01, Currency: "USD"} }},
		{"/dimensions_mm", func(s *carrier.Shipment) {
			s.ShipFrom, s.Dimensions = upsLondon, &carrier.Dimensions{Length: 1310, Width: 500, Height: 500}
		}},
		{"/dimensions_mm", func(s *carrier.Shipment) {
			s.ShipFrom, s.ShipTo, s.Customs, s.Dimensions, s.MaxCostCents = upsLondon, upsLondon, nil, nil, new(int64(900))
		}},
	} {
		_, problems := upsOrder(set, tt.change)
		require.Equal(t, tt.pointer, pointers(problems))
	}
}

func TestUPSHighValueReport(t *testing.T) {
	t.Parallel()
	set := startUPS(t)
	for want, change := range map[carrier.Format]func(*carrier.Shipment){
		"html":      func(s *carrier.Shipment) { s.Format = carrier.PNG },
		carrier.ZPL: func(*carrier.Shipment) {},
		carrier.PDF: upsReturnFromLondon,
	} {
		s, _ := upsOrder(set, change)
		s.InsuredValue = &carrier.Amount{Cents: 1500_00, Currency: "USD"}
		label := bought(t, set.Buy(t.Context(), "ups", s))
		require.Len(t, label.Forms, 2)
		require.Equal(t, "high_value_report", label.Forms[1].Kind)
		require.Equal(t, want, label.Forms[1].Document.Format)
		require.Equal(t, 2, label.Forms[1].Copies)
		require.Empty(t, label.Warning)

		found, err := searchUPS(t, set, label.Reference, s)
		require.NoError(t, err)
		require.Equal(t, "forms_not_recovered", found[0].Warning)
	}
}

// UPS's specification says that a response has itemised charges only if the request has a subversion of at least 1601.
func TestUPSPurchaseAsksForItsSurcharges(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	bought(t, set.Buy(t.Context(), "ups", plain("ups")))
	require.Equal(t, "1601", gjson.GetBytes(lastRequest(set), "ShipmentRequest.Request.SubVersion").Str)
}

func TestUPSRecordedPurchases(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("ups")
	s.Service = "93"
	set.Respond("/ship", http.StatusOK, vendorFile(t, "ups/ship-200-ground-saver.json"))
	label := bought(t, set.Adapter("ups").Buy(t.Context(), carrier.Purchase{Reference: "request-id-12345", Shipment: s}))
	require.EqualValues(t, 18_23, label.Cost.Cents)
}

func TestUPSSettings(t *testing.T) {
	t.Parallel()
	load := func(text string) error {
		path := testfile.Temp(t, "carriers.yaml", text)
		_, err := catalog.Load(path, func(string) string { return "secret" })
		return err
	}
	const file = `default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Galway, country: IE}
carriers: [{name: ups, kind: ups, base_url: "http://127.0.0.1:1", account: A12345, currency: EUR, class: blind, secret_env: S,
  extra_services: ["70"], options: {client_id: id}}]`
	require.NoError(t, load(file), "a warehouse without a county still starts")
	require.ErrorContains(t, load(strings.Replace(file, `"70"`, "ground", 1)), "extra_services")
}
