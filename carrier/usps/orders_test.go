package usps

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/carriertest"
	"waybill/simulator"
	"waybill/test/adapterinput"
	"waybill/test/testsim"
)

func simulated(t *testing.T, change func(*Config)) (*Adapter, *simulator.Server) {
	t.Helper()
	cfg := goodConfig()
	sim, url := testsim.Start(t, simulator.Config{Now: cfg.Now})
	cfg.BaseURL = url + "/usps"
	lookup(&cfg)
	change(&cfg)
	return adapterinput.Open(t, New, cfg), sim
}

type edit = func(*carrier.Shipment)

func purchaseOf(key string, edits ...edit) carrier.Purchase {
	p := goodPurchase()
	p.CarrierKey, p.Shipment = key, parcelToIllinois()
	p.Shipment.Revision = carrier.CurrentRevision
	for _, change := range edits {
		change(&p.Shipment)
	}
	return p
}

func service(code string) edit   { return func(s *carrier.Shipment) { s.Service = code } }
func packaging(code string) edit { return func(s *carrier.Shipment) { s.Packaging = code } }
func signed(kind string) edit    { return func(s *carrier.Shipment) { s.Signature = kind } }
func weighing(grams int64) edit  { return func(s *carrier.Shipment) { s.WeightG = grams } }

func insured(cents int64) edit {
	return func(s *carrier.Shipment) { s.InsuredValue = &carrier.Amount{Cents: cents, Currency: "USD"} }
}

func valued(cents int64) edit {
	return func(s *carrier.Shipment) {
		s.Customs.Items[0].UnitValueCents, s.Customs.ExportFiling = cents, carrier.ExportFiling{ITN: "X20261201123456"}
	}
}

func identified(merchant, manufacturer, gtin string) edit {
	return func(s *carrier.Shipment) {
		s.Customs.Items[0].ProductIDs = carrier.ProductIDs{Merchant: merchant, Manufacturer: manufacturer, GTIN: gtin}
	}
}

func taxID(party string) edit {
	return func(s *carrier.Shipment) {
		s.Customs.TaxIDs = []carrier.TaxID{{Party: party, Type: "vat", Number: "DE1", Country: "DE"}}
	}
}

func prepay(s *carrier.Shipment)   { s.Customs.DutiesPaidBy = carrier.Sender }
func consumer(s *carrier.Shipment) { s.Customs.Buyer = "consumer" }
func asReturn(s *carrier.Shipment) { s.Return = true }

func contents(kind string) edit { return func(s *carrier.Shipment) { s.Customs.Contents = kind } }

func toReunion(s *carrier.Shipment) {
	toGermany(s)
	s.ShipTo.City, s.ShipTo.PostalCode, s.ShipTo.Country, s.ShipTo.Phone = "Saint-Denis", "97400", "RE", "+262262401234"
}

func toPalau(s *carrier.Shipment) {
	declare(s)
	s.ShipTo.State, s.ShipTo.PostalCode = "PW", "96940"
}

// TestRefusesWhatUSPSRefuses also sends each order to the simulator, which must agree with Check.
func TestRefusesWhatUSPSRefuses(t *testing.T) {
	t.Parallel()
	a, _ := simulated(t, blind)
	firstClass := service(firstClassAbroad)
	for name, tt := range map[string]struct {
		edits   []edit
		pointer string
	}{
		"MilitarySignature":     {[]edit{toMilitary, signed("standard")}, "/signature"},
		"MilitaryAdult":         {[]edit{toMilitary, signed("adult")}, "/signature"},
		"MilitaryInsurance":     {[]edit{toMilitary, insured(500_00)}, ""},
		"MilitaryOverInsured":   {[]edit{toMilitary, insured(500_01)}, "/insured_value/amount_cents"},
		"PalauSignature":        {[]edit{toPalau, signed("standard")}, "/signature"},
		"PalauAdult":            {[]edit{toPalau, signed("adult")}, "/signature"},
		"PalauAsACountry":       {[]edit{toGermany, func(s *carrier.Shipment) { s.ShipTo.Country = "PW" }}, "/ship_to/country"},
		"MostInsurance":         {[]edit{insured(5000_00)}, ""},
		"OverInsured":           {[]edit{insured(5000_01)}, "/insured_value/amount_cents"},
		"ExpressEnvelope":       {[]edit{service(express), packaging("PADDED_FLAT_RATE_ENVELOPE")}, ""},
		"ExpressBox":            {[]edit{service(express), packaging("MD_FLAT_RATE_BOX")}, "/packaging"},
		"GroundBox":             {[]edit{service(groundAdvantage), packaging("MD_FLAT_RATE_BOX")}, "/packaging"},
		"SmallBoxAbroad":        {[]edit{toGermany, packaging("SM_FLAT_RATE_BOX"), weighing(1814)}, ""},
		"HeavySmallBoxAbroad":   {[]edit{toGermany, packaging("SM_FLAT_RATE_BOX"), weighing(1815)}, "/weight_g"},
		"HeavyLargeBoxAbroad":   {[]edit{toGermany, packaging("LG_FLAT_RATE_BOX"), weighing(9072)}, "/weight_g"},
		"FirstClass":            {[]edit{toGermany, firstClass, valued(200_00)}, ""},
		"FirstClassValuable":    {[]edit{toGermany, firstClass, valued(200_01)}, "/customs/items"},
		"FirstClassInsured":     {[]edit{toGermany, firstClass, insured(50_00)}, "/insured_value"},
		"FirstClassLong":        {[]edit{toGermany, firstClass, func(s *carrier.Shipment) { s.Dimensions = &carrier.Dimensions{Length: 610, Width: 90, Height: 90} }}, "/dimensions_mm/length"},
		"FirstClassBulky":       {[]edit{toGermany, firstClass, func(s *carrier.Shipment) { s.Dimensions.Height = 420 }}, "/dimensions_mm"},
		"MillionDollarLine":     {[]edit{toGermany, valued(500_000_00)}, "/customs/items/0/unit_value_cents"},
		"CanadianCodeOfDigits":  {[]edit{toCanada, func(s *carrier.Shipment) { s.ShipTo.PostalCode = "12345" }}, "/ship_to/postal_code"},
		"CanadaPrepaid":         {[]edit{toCanada, prepay}, ""},
		"SenderTooLongForAFirm": {[]edit{toGermany, func(s *carrier.Shipment) { s.ShipFrom.Name = strings.Repeat("Dock ", 10) + "Master" }}, "/ship_from/company"},
		"UnusualEmail":          {[]edit{toGermany, func(s *carrier.Shipment) { s.ShipTo.Email = "o'quill@example.org" }}, ""},
		"LongMilitaryEmail":     {[]edit{toMilitary, func(s *carrier.Shipment) { s.ShipTo.Email = strings.Repeat("a", 19) + "@example.org" }}, ""},
		"ConsumerWithoutIDs":    {[]edit{toGermany, consumer}, "/customs/items/0/product_ids"},
		"SampleWithoutIDs":      {[]edit{toGermany, consumer, contents("sample")}, "/customs/items/0/product_ids"},
		"GiftWithoutIDs":        {[]edit{toGermany, consumer, contents("gift")}, ""},
		"GiftWithIDs":           {[]edit{toGermany, consumer, contents("gift"), identified("SKU1", "M7", "")}, ""},
		"GiftWithOneID":         {[]edit{toGermany, contents("gift"), identified("SKU1", "", "")}, ""},
		"ReunionConsumer":       {[]edit{toReunion, consumer, identified("SKU1", "M7", "")}, ""},
		"ReunionBusiness":       {[]edit{toReunion}, ""},
		"ReunionWithoutIDs":     {[]edit{toReunion, consumer}, "/customs/items/0/product_ids"},
		"ReunionWithoutBuyer":   {[]edit{toReunion, func(s *carrier.Shipment) { s.Customs.Buyer = "" }}, "/customs/buyer"},
		"ReunionWithOneID":      {[]edit{toReunion, identified("SKU1", "", "")}, "/customs/items/0/product_ids/merchant"},
		"ConsumerWithIDs":       {[]edit{toGermany, consumer, identified("SKU-1/A", "M 7", "12345670")}, ""},
		"IDsOutsideTheEU":       {[]edit{toCanada, identified("SKU1", "", "")}, ""},
		"OnlyMerchantID":        {[]edit{toGermany, identified("SKU1", "", "")}, "/customs/items/0/product_ids/merchant"},
		"PunctuationID":         {[]edit{toGermany, identified("SKU1", "--", "")}, "/customs/items/0/product_ids/manufacturer"},
		"LongMerchantID":        {[]edit{toGermany, identified(strings.Repeat("A", 51), "M7", "")}, "/customs/items/0/product_ids/merchant"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := purchaseOf(name, tt.edits...)
			want, pointers := carrier.Bought, []string(nil)
			if tt.pointer != "" {
				want, pointers = carrier.Rejected, []string{tt.pointer}
			}
			r := a.Buy(t.Context(), p)
			require.Equal(t, want, r.Outcome, r.Message)
			carriertest.RequirePointers(t, pointers, a.Check(p.Shipment))
		})
	}
}

func TestRefusesWhatUSPSIgnores(t *testing.T) {
	t.Parallel()
	for pointer, edits := range map[string][]edit{
		"/customs/tax_ids/0":     {toGermany, prepay, taxID(carrier.Sender)},
		"/customs/undeliverable": {toMilitary, func(s *carrier.Shipment) { s.Customs.Undeliverable = "abandon" }},
	} {
		carriertest.RequirePointers(t, []string{pointer}, (&Adapter{}).Check(purchaseOf("", edits...).Shipment))
	}
}

func TestCustomsDetailsAreSent(t *testing.T) {
	t.Parallel()
	for want, edits := range map[string][]edit{
		`"importersReference":{"contact":{"email":"zoe@example.org"}}`:  {toGermany},
		`{"contact":{"email":"zoe@example.org"},"reference":"DE1",`:     {toGermany, taxID(carrier.Recipient)},
		`"importersContact":"zoe@example.org"`:                          {toMilitary},
		`"provinceISOAlpha2Code":"QC"`:                                  {toCanada, prepay},
		`"shape":"RECTANGLE"`:                                           {toCanada},
		`[{"referenceNumber":"REF1"},{"referenceNumber":"#1001 PO 7"}]`: {toCanada},
		`"europeanUnionProductID":{"merchantProductIdentifier":"SKU1A","nonstandardizedManufacturerProductIdentifier":"M7",` +
			`"standardizedManufacturerProductIdentifier":"12345670"}`: {toGermany, identified("SKU-1/A", "M 7", "12345670")},
	} {
		body, err := encodeOrder(purchaseOf("", edits...))
		require.NoError(t, err)
		require.Contains(t, string(body), want)
	}
}

// An order that was stored before revision 5 may repeat its key, so it keeps the fields that it had.
func TestProductIDsAreSentWithTheKindOfSale(t *testing.T) {
	t.Parallel()
	ids := identified("A", "B", "")
	for name, tt := range map[string]struct {
		edits         []edit
		before, since string
	}{
		"Business":        {[]edit{toGermany}, `["2"]`, `["2"]`},
		"BusinessWithIDs": {[]edit{toGermany, ids}, `["2","A"]`, `["2","A"]`},
		"Consumer":        {[]edit{toGermany, consumer, ids}, `["1","A"]`, `["1","A"]`},
		"Sample":          {[]edit{toGermany, consumer, contents("sample"), ids}, `["1","A"]`, `["1","A"]`},
		"Gift":            {[]edit{toGermany, consumer, contents("gift"), ids}, `["A"]`, `[]`},
		"ReturnedGoods":   {[]edit{toGermany, contents("return"), ids}, `["A"]`, `[]`},
		"ReunionConsumer": {[]edit{toReunion, consumer, ids}, `[]`, `["1","A"]`},
		"ReunionBusiness": {[]edit{toReunion}, `[]`, `["2"]`},
		"ReunionGift":     {[]edit{toReunion, contents("gift"), ids}, `[]`, `[]`},
		"Canada":          {[]edit{toCanada, consumer, ids}, `[]`, `[]`},
	} {
		for revision, want := range map[int]string{carrier.Revision4: tt.before, carrier.Revision5: tt.since} {
			p := purchaseOf("", tt.edits...)
			p.Shipment.Revision = revision
			body, err := encodeOrder(p)
			require.NoError(t, err)
			got := gjson.GetBytes(body, "customsForm.[incoterm,contents.0.europeanUnionProductID.merchantProductIdentifier]")
			require.Equal(t, want, got.Raw, "%s in revision %d", name, revision)
		}
	}
}

func TestQuotePurchaseAndLookupAgree(t *testing.T) {
	t.Parallel()
	contract := func(c *Config) { c.Account, c.MID, c.PriceType = "9900000001", "990001", "contract" }
	extra := func(c *Config) { c.ExtraServices = carrier.NewServiceList("BOUND_PRINTED_MATTER") }
	for name, tt := range map[string]struct {
		config func(*Config)
		edits  []edit
		cents  int64
	}{
		"Plain":            {blind, nil, 1590},
		"Contract":         {contract, nil, 1350},
		"Return":           {blind, []edit{asReturn}, 645},
		"ContractReturn":   {contract, []edit{asReturn}, 405},
		"ExpressSignature": {blind, []edit{service(express), signed("standard")}, 3050},
		"Prepaid":          {blind, []edit{toGermany, prepay, taxID(carrier.Recipient)}, 645 + 614 + 322 + 1610},
		"PrepaidToCanada":  {blind, []edit{toCanada, prepay}, 645 + 614 + 322 + 1610},
		"ExtraService":     {extra, []edit{service("BOUND_PRINTED_MATTER")}, 645},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, sim := simulated(t, tt.config)
			p, want := purchaseOf(name, tt.edits...), carrier.Money{Cents: tt.cents, Currency: "USD"}
			require.Empty(t, a.Check(p.Shipment))
			for _, asked := range []string{p.Shipment.Service, ""} {
				s := p.Shipment
				s.Service = asked
				rates, err := a.Rates(t.Context(), s)
				require.NoError(t, err)
				costs := map[string]carrier.Money{}
				for _, r := range rates {
					costs[r.Service] = r.Cost
				}
				if asked == "" && name == "ExtraService" {
					require.NotContains(t, costs, p.Shipment.Service, "the service restricts its contents")
					continue
				}
				require.Equal(t, want, costs[p.Shipment.Service], "quote for %q", asked)
			}

			r := a.Buy(t.Context(), p)
			require.Equal(t, carrier.Bought, r.Outcome, r.Message)
			require.Equal(t, tt.cents, sim.Entries()[0].AmountCents)
			found, err := a.Find(t.Context(), carrier.Query{CarrierKey: p.CarrierKey, Shipment: p.Shipment})
			require.NoError(t, err)
			for _, label := range []carrier.Label{*r.Label, found[0]} {
				require.Equal(t, want, label.Cost)
				require.Equal(t, r.Label.ID, label.ID)
				require.NotEmpty(t, label.Document.Content)
				require.Empty(t, label.Warning)
			}
		})
	}
}

// An order that was accepted by an older release can still combine a sender's tax id with prepaid duties.
func TestMissingPrepaymentIsFlagged(t *testing.T) {
	t.Parallel()
	a, _ := simulated(t, blind)
	p := purchaseOf("k", toGermany, contents("gift"), prepay, taxID(carrier.Sender))
	p.RequestFormat = carrier.RequestFormat2
	r := a.Buy(t.Context(), p)
	require.Equal(t, carrier.Bought, r.Outcome, r.Message)
	require.Equal(t, carrier.WarningDutiesNotPrepaid, r.Label.Warning)
	found, err := a.Find(t.Context(), carrier.Query{CarrierKey: p.CarrierKey, Shipment: p.Shipment})
	require.NoError(t, err)
	require.Equal(t, carrier.WarningDutiesNotPrepaid, found[0].Warning)
}

func TestDutiesAreCountedOnce(t *testing.T) {
	t.Parallel()
	const (
		label     = `{"internationalTrackingNumber": "N1", "postage": 79.61`
		total     = `, "extraServices": [{"serviceID": "371", "price": 31.16}]`
		breakdown = `{"packageFee": 6.14, "itemCosts": [{"dutyPrice": 3.37, "taxPrice": 21.65}]}`
		beside    = `, "prepaidDutiesTaxesFees": ` + breakdown + "}"
		part      = "--b\r\nContent-Disposition: form-data; name="
	)
	multipart := answer(201, part+"prepaidDutiesTaxesFees\r\n\r\n"+breakdown+"\r\n"+part+"labelMetadata\r\n\r\n"+label+"}\r\n--b--")
	multipart.Header.Set("Content-Type", "multipart/form-data; boundary=b")
	p := purchaseOf("", toGermany, prepay)
	for i, r := range []carrier.Result{
		judge(p, answer(201, label+total+beside)), judge(p, answer(201, label+total+"}")), judge(p, answer(201, label+beside)), judge(p, multipart),
	} {
		require.Equal(t, carrier.Bought, r.Outcome, i)
		require.EqualValues(t, 11077, r.Label.Cost.Cents, i)
		require.Empty(t, r.Label.Warning, i)
	}
}

func TestQuoteUsesTheRateOfTheLabel(t *testing.T) {
	t.Parallel()
	option := func(indicator, category, price string) string {
		return `{"totalBasePrice": ` + price + `, "commitment": {"expectedDeliveryDate": "2026-12-03"}, "rates": [{"mailClass": "PRIORITY_MAIL",
			"rateIndicator": "` + indicator + `", "processingCategory": "` + category + `"}]}`
	}
	a, _ := newStand(t, blind, respond(200, `{"pricingOptions": [{"shippingOptions": [{"rateOptions": [`+strings.Join([]string{
		option("SP", "MACHINABLE", "9"), option("SP", "NONSTANDARD", "13"), option("PL", "MACHINABLE", "26"), option("PM", "MACHINABLE", "25"),
	}, ",")+`]}]}]}`))
	large := packaging("LG_FLAT_RATE_BOX")
	for cents, edits := range map[int64][]edit{900: nil, 1300: {weighing(12_000)}, 2600: {large}, 2500: {large, toMilitary}} {
		rates, err := a.Rates(t.Context(), purchaseOf("", edits...).Shipment)
		require.NoError(t, err)
		require.Equal(t, []carrier.Rate{{Service: "PRIORITY_MAIL", Cost: carrier.Money{Cents: cents, Currency: "USD"}, DeliveryDate: "2026-12-03"}}, rates)
	}
}
