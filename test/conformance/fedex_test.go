package conformance

import (
	"cmp"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/test/accounts"
)

// fedexPlace reads "country|state|postal code|city".
func fedexPlace(text string) carrier.Address {
	f := strings.Split(text+"|||", "|")
	phone := "+44 20 7946 0100"
	if f[0] == "US" || f[0] == "CA" {
		phone = "775 555 0100"
	}
	return carrier.Address{
		Name: "Ada Jones", Street1: "1 Main St", Country: f[0], State: f[1], PostalCode: f[2], City: cmp.Or(f[3], "Town"),
		Phone: phone, Email: "ada@example.org",
	}
}

const (
	fedexReno    = "US|NV|89501"
	fedexToronto = "CA|ON|M5V 2T6"
	fedexLondon  = "GB||SW1A 1AA"
	fedexMunich  = "DE||80331"
	fedexLyon    = "FR||69001"
)

// fedexOrder is 820 g from Reno to London with a declaration, unless its fields say otherwise.
type fedexOrder struct {
	from, to, service string
	change            func(*carrier.Shipment)

	// refused holds the pointers of the problems. Otherwise sent and quoted map paths below
	// requestedShipment to their values, where "" means absent.
	refused      string
	sent, quoted map[string]string
}

func fedexNoCustoms(s *carrier.Shipment) { s.Customs = nil }

func fedexFiling(f carrier.ExportFiling) func(*carrier.Shipment) {
	return func(s *carrier.Shipment) { s.Customs.ExportFiling = f }
}

func fedexRecipientID(buyer, number, country string) func(*carrier.Shipment) {
	return func(s *carrier.Shipment) {
		s.Customs.Buyer, s.Customs.TaxIDs = buyer, []carrier.TaxID{{Party: "recipient", Type: "other", Number: number, Country: country}}
	}
}

func fedexInsured(cents int64, goodsCurrency string) func(*carrier.Shipment) {
	return func(s *carrier.Shipment) {
		s.InsuredValue, s.Customs.Currency = &carrier.Amount{Cents: cents, Currency: "USD"}, goodsCurrency
	}
}

const (
	fedexParcel  = "requestedPackageLineItems.0."
	fedexCustoms = "customsClearanceDetail."
	fedexItem    = fedexCustoms + "commodities.0."
	fedexExport  = fedexCustoms + "exportDetail."
	fedexState   = "recipients.0.address.stateOrProvinceCode"
	fedexZIP     = "recipients.0.address.postalCode"
	fedexTIN     = "recipients.0.tins.0.tinType"
)

var fedexOrders = map[string]fedexOrder{
	"Export": {sent: map[string]string{
		fedexParcel + "weight": `{"units":"KG","value":0.82}`, fedexItem + "weight": `{"units":"KG","value":0.56}`, "totalWeight": "0.9",
		fedexParcel + "dimensions":          `{"length":30,"width":20,"height":12,"units":"CM"}`,
		"recipients.0.contact.emailAddress": "ada@example.org", fedexExport + "exportComplianceStatement": "NO_EEI_30_37_A",
	}, quoted: map[string]string{fedexCustoms + "commercialInvoice.shipmentPurpose": "SOLD", fedexCustoms + "dutiesPayment": ""}},
	"Domestic": {to: fedexReno, service: "FEDEX_GROUND", change: fedexNoCustoms, sent: map[string]string{fedexParcel + "weight.units": "LB"}},
	"MalformedEmail": {
		change: func(s *carrier.Shipment) { s.ShipTo.Email = "none" }, sent: map[string]string{"recipients.0.contact.emailAddress": ""},
	},
	"DutiesPaid": {
		change: func(s *carrier.Shipment) { s.Customs.DutiesPaidBy = "sender" },
		sent:   map[string]string{fedexCustoms + "dutiesPayment.payor.responsibleParty.accountNumber.value": "012345670"},
		quoted: map[string]string{fedexCustoms + "dutiesPayment.paymentType": "SENDER"},
	},
	"Documents": {
		from: fedexToronto, change: func(s *carrier.Shipment) { s.Customs.Contents = "documents" },
		sent: map[string]string{fedexCustoms + "isDocumentOnly": "true"}, quoted: map[string]string{"documentShipment": "true"},
	},
	"DocumentsByGround": {
		to: fedexToronto, service: "FEDEX_GROUND", change: func(s *carrier.Shipment) { s.Customs.Contents = "documents" },
		sent: map[string]string{fedexCustoms + "isDocumentOnly": "", fedexParcel + "subPackagingType": "PACKAGE"},
	},
	"Return": {
		from: fedexToronto, to: fedexReno, change: func(s *carrier.Shipment) { s.Return = true },
		sent: map[string]string{fedexCustoms + "customsOption.type": "OTHER", fedexCustoms + "exportDetail": ""},
	},

	"Mexico":         {to: "MX|Jalisco|44100", sent: map[string]string{fedexState: "JA"}},
	"MexicoFedExs":   {to: "MX|EM|50000", sent: map[string]string{fedexState: "EM"}},
	"MexicoUnknown":  {to: "MX|Atlantis|44100", refused: "/ship_to/state"},
	"India":          {to: "IN|Uttarakhand|248 001", sent: map[string]string{fedexState: "UA", fedexZIP: "248001"}},
	"Emirate":        {to: "AE|||Abu Dhabi", sent: map[string]string{fedexState: "AB"}},
	"EmirateUnknown": {to: "AE|||Jebel Ali", sent: map[string]string{fedexState: ""}},
	"Kuwait":         {to: "KW", sent: map[string]string{fedexZIP: ""}},
	"Argentina":      {to: "AR", sent: map[string]string{fedexZIP: ""}},
	"Colombia":       {to: "CO", refused: "/ship_to/postal_code"},
	"Latvia":         {to: "LV||LV-1050", sent: map[string]string{fedexZIP: "1050"}},

	"Germany": {
		from: fedexMunich, to: fedexMunich, service: "FEDEX_PRIORITY", change: fedexNoCustoms,
		sent: map[string]string{fedexParcel + "weight.units": "KG"},
	},
	"Britain":          {from: fedexLondon, service: "FEDEX_ECONOMY_SELECT", change: fedexNoCustoms},
	"BritishInGermany": {from: fedexMunich, to: fedexMunich, service: "FEDEX_ECONOMY_SELECT", change: fedexNoCustoms, refused: "/service"},
	"Regional":         {from: fedexMunich, to: fedexLyon, service: "FEDEX_REGIONAL_ECONOMY"},
	"RegionalWithoutHSCode": {
		from: fedexMunich, to: fedexLyon, service: "FEDEX_REGIONAL_ECONOMY", change: func(s *carrier.Shipment) { s.Customs.Items[0].HSCode = "" },
	},
	"RegionalFromUS": {service: "FEDEX_REGIONAL_ECONOMY", refused: "/service"},
	"ExtraService":   {service: "FEDEX_NEW", sent: map[string]string{"serviceType": "FEDEX_NEW"}},

	"BareInEU":         {from: fedexMunich, to: fedexLyon, change: fedexNoCustoms, refused: "/customs"},
	"BareInIndia":      {from: "IN|MH|400001", to: "IN|DL|110001", change: fedexNoCustoms, refused: "/customs"},
	"BareToPuertoRico": {to: "US|PR|00901", change: fedexNoCustoms, refused: "/customs"},
	"BareToBelfast":    {from: fedexLondon, to: "GB||BT1 1AA", service: "FEDEX_PRIORITY", change: fedexNoCustoms, refused: "/customs"},
	"BareFromBelfast":  {from: "GB||BT1 1AA", service: "FEDEX_PRIORITY", change: fedexNoCustoms},
	"PuertoRico":       {to: "US|PR|00901", sent: map[string]string{"recipients.0.address.countryCode": "PR"}},
	"WithinIndia": {
		from: "IN|MH|400001", to: "IN|DL|110001", service: "STANDARD_OVERNIGHT", sent: map[string]string{fedexCustoms + "freightOnValue": "OWN_RISK"},
	},
	"WithinUAE": {
		from: "AE|Dubai", to: "AE|Sharjah", service: "PRIORITY_OVERNIGHT",
		sent: map[string]string{fedexParcel + "itemDescriptionForClearance": "Cotton jumper"},
	},

	"B13AMissing": {from: fedexToronto, refused: "/customs/export_filing/b13a"},
	"B13ANotRequired": {
		from: fedexToronto, change: fedexFiling(carrier.ExportFiling{B13A: "not_required"}),
		sent: map[string]string{fedexExport + "b13AFilingOption": "NOT_REQUIRED"},
	},
	"B13AFiled": {
		from: fedexToronto, change: fedexFiling(carrier.ExportFiling{B13A: "filed_electronically", B13ANumber: "AB1234202612000001"}),
		sent: map[string]string{fedexExport + "exportComplianceStatement": "AB1234202612000001"},
	},
	"B13ANoProof":   {from: fedexToronto, change: fedexFiling(carrier.ExportFiling{B13A: "filed_electronically"}), refused: "/customs/export_filing/b13a_number"},
	"B13AFromUS":    {change: fedexFiling(carrier.ExportFiling{B13A: "manually_attached"}), refused: "/customs/export_filing/b13a"},
	"CanadaOnlyEEI": {change: fedexFiling(carrier.ExportFiling{Exemption: "30.36"}), refused: "/customs/export_filing/exemption"},

	"ConsumerWithoutProductIDs": {to: fedexLyon, change: func(s *carrier.Shipment) { s.Customs.Buyer = "consumer" }},
	"ProductIDs": {
		to: fedexLyon, change: func(s *carrier.Shipment) {
			s.Customs.Buyer, s.Customs.Items[0].ProductIDs = "consumer", carrier.ProductIDs{Merchant: "J7", Manufacturer: "M7"}
		},
		sent: map[string]string{
			fedexItem + "regulatoryDetails.0.details": `{"merchantProductId":"J7","nonStandardManufacturerProductId":"M7","standardManufacturerProductId":"NA"}`,
		},
	},
	"CPF": {
		to: "BR|SP|01310-100", change: fedexRecipientID("", "123.456.789-09", "BR"),
		sent: map[string]string{fedexTIN: "PERSONAL_NATIONAL", fedexCustoms + "recipientCustomsId": `{"type":"INDIVIDUAL","value":"12345678909"}`},
	},
	"CNPJ":      {to: "BR|SP|01310-100", change: fedexRecipientID("consumer", "12.345.678/0001-95", "BR"), sent: map[string]string{fedexTIN: "BUSINESS_NATIONAL"}},
	"Korea":     {to: "KR||04524", change: fedexRecipientID("consumer", "P123456789012", "KR"), sent: map[string]string{fedexTIN: "PERSONAL_NATIONAL"}},
	"LongTaxID": {change: fedexRecipientID("business", strings.Repeat("1", 19), "GB"), refused: "/customs/tax_ids/0/number"},

	"InsuredInFull":        {change: fedexInsured(80_50, "USD"), sent: map[string]string{fedexParcel + "declaredValue.amount": "80.5"}},
	"InsuredAboveTheGoods": {change: fedexInsured(80_51, "USD"), refused: "/insured_value/amount_cents"},
	"InsuredInAnother":     {change: fedexInsured(10_00, "EUR"), sent: map[string]string{fedexParcel + "declaredValue.amount": "10"}},
	"PriceInYen": {
		change: func(s *carrier.Shipment) { s.Customs.Currency, s.Customs.Items[0].UnitValueCents = "JPY", 120_000 },
		sent:   map[string]string{fedexItem + "customsValue.amount": "240000", fedexItem + "unitPrice": ""},
	},
	"HeavyPak": {change: func(s *carrier.Shipment) { s.Packaging, s.WeightG = "FEDEX_PAK", 9001 }, refused: "/weight_g"},
	"LongPayer": {
		change: func(s *carrier.Shipment) {
			s.Billing = &carrier.Billing{Payer: "recipient", Account: "1234567890", PostalCode: "97205", Country: "US"}
		},
		refused: "/billing/account",
	},
}

// traffic checks the order, and returns the exchanges of its quote and purchase if it is accepted.
func (o fedexOrder) traffic(t *testing.T, set *accounts.Set) (quote, purchase accounts.Exchange) {
	t.Helper()
	s := plain("fedex")
	s.Service, s.WeightG, s.Customs = cmp.Or(o.service, "INTERNATIONAL_ECONOMY"), 820, declaration()
	s.ShipFrom, s.ShipTo = fedexPlace(cmp.Or(o.from, fedexReno)), fedexPlace(cmp.Or(o.to, fedexLondon))
	if o.change != nil {
		o.change(&s)
	}
	s, _, problems := set.Normalize("fedex", s, "#1001", time.Now())
	require.Equal(t, o.refused, pointers(problems), problems)
	if o.refused != "" {
		return quote, purchase
	}
	rates, err := set.Adapter("fedex").Rates(t.Context(), s)
	require.NoError(t, err)
	require.Len(t, rates, 1)
	require.Equal(t, rates[0].Cost, bought(t, set.Buy(t.Context(), "fedex", s)).Cost)
	exchanges := set.Exchanges()
	return exchanges[len(exchanges)-2], exchanges[len(exchanges)-1]
}

func startFedExWithExtraService(t *testing.T) *accounts.Set {
	t.Helper()
	return accounts.Start(t, "kind: fedex,", "kind: fedex, extra_services: [FEDEX_NEW],")
}

func TestFedExOrders(t *testing.T) {
	t.Parallel()
	for name, o := range fedexOrders {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			quote, purchase := o.traffic(t, startFedExWithExtraService(t))
			quoted, sent := gjson.GetBytes(quote.Request, "requestedShipment"), gjson.GetBytes(purchase.Request, "requestedShipment")
			for path, want := range o.sent {
				require.Equal(t, want, sent.Get(path).String(), path)
			}
			for path, want := range o.quoted {
				require.Equal(t, want, quoted.Get(path).String(), path)
			}
			for _, path := range []string{
				fedexParcel + "[weight,dimensions,declaredValue,subPackagingType]", fedexItem + "[weight,customsValue,quantity]",
				"[serviceType,packagingType,shipmentSpecialServices]", fedexCustoms + "freightOnValue",
			} {
				require.Equal(t, sent.Get(path).Raw, quoted.Get(path).Raw, path)
			}
			const place = ".address.[countryCode,stateOrProvinceCode]"
			require.Equal(t, sent.Get("recipients.0"+place).Raw, quoted.Get("recipient"+place).Raw)
		})
	}
}

func TestFedExOrdersMatchTheSchemas(t *testing.T) {
	t.Parallel()
	ship, rate, set := loadSpec(t, "fedex/ship-api.json"), loadSpec(t, "fedex/rate-api.json"), startFedExWithExtraService(t)
	ship.at(ship.root, "components", "schemas", "Commodity", "properties")["regulatoryDetails"] = node{"items": node{"properties": node{
		"regulationCode": node{}, "productId": node{}, "productIdType": node{}, "details": node{"properties": node{
			"merchantProductId": node{}, "nonStandardManufacturerProductId": node{}, "standardManufacturerProductId": node{},
		}},
	}}} // newer than this copy of the specification
	for name, o := range fedexOrders {
		if quote, purchase := o.traffic(t, set); o.refused == "" {
			require.NoError(t, rate.validate(t, quote.Request, "/rate/v1/rates/quotes", http.MethodPost, "requestBody"), name)
			require.NoError(t, ship.validate(t, purchase.Request, "/ship/v1/shipments", http.MethodPost, "requestBody"), name)
		}
	}
}

func TestFedExSimulatorRefusesMixedUnits(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("fedex")
	toFrance(&s, "fedex")
	rewriteRequests(set, func(body string) string { return strings.Replace(body, `"KG"`, `"LB"`, 1) })
	r := set.Buy(t.Context(), "fedex", s)
	require.Equal(t, carrier.Rejected, r.Outcome)
	require.Contains(t, r.Message, "the same as the package's")
}

func TestFedExRefusesBadExtraServices(t *testing.T) {
	t.Parallel()
	set := startFedExWithExtraService(t)
	require.Contains(t, set.Limits("fedex").Services, "FEDEX_NEW")
	good, err := os.ReadFile(set.Path)
	require.NoError(t, err)
	for _, code := range []string{"next day", "SMART_POST"} {
		require.NoError(t, os.WriteFile(set.Path, []byte(strings.Replace(string(good), "FEDEX_NEW", code, 1)), 0o600))
		_, err = catalog.Load(set.Path, os.Getenv)
		require.ErrorContains(t, err, "extra_services: ")
	}
}

func TestFedExAccountFaultLeavesAVoidOpen(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.Respond("/cancel", http.StatusBadRequest, []byte(`{"errors": [{"code": "SHIPMENT.USER.UNAUTHORIZED"}]}`))
	r := set.Adapter("fedex").Void(t.Context(), carrier.VoidRequest{LabelID: "794953535000"})
	require.Equal(t, carrier.VoidUnknown, r.State)
	require.Equal(t, carrier.BadCredentials, r.AccountFault)
}
