package conformance

import (
	"cmp"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/test/accounts"
)

// aggregatorOrder is an export to France. Want is a part of the request, or the pointer of the refusal.
type aggregatorOrder struct {
	kind, service string
	change        func(*carrier.Shipment)
	want          string
}

func comingBack(s *carrier.Shipment) { s.Return, s.ShipFrom, s.ShipTo = true, s.ShipTo, s.ShipFrom }

func withoutPhone(s *carrier.Shipment) { s.ShipTo.Phone = "" }

func toMexico(s *carrier.Shipment) {
	s.ShipTo.Country, s.ShipTo.State, s.ShipTo.PostalCode, s.ShipTo.Phone = "MX", "Jalisco", "44100", "+52 33 1234 5678"
	s.Customs.Items[0].Description = "Knitted cotton jumper with long sleeves"
}

func toConsumer(s *carrier.Shipment) {
	s.Customs.Buyer, s.Customs.Items[0].ProductIDs = "consumer", carrier.ProductIDs{Merchant: "JMP-7", Manufacturer: "AC-19"}
}

func toReunionConsumer(s *carrier.Shipment) {
	toConsumer(s)
	s.ShipTo.Country, s.ShipTo.PostalCode, s.ShipTo.Phone = "RE", "97400", "+262 262 40 12 34"
}

const byPost = "usps_priority_mail_international"

var aggregatorOrders = map[string]aggregatorOrder{
	"Email":            {"shipengine", "ups_ground", func(*carrier.Shipment) {}, `"email":"z@example.org"`},
	"InvoiceNumber":    {"shipengine", "ups_ground", func(*carrier.Shipment) {}, `"invoice_additional_details":{"invoice_number":"#1001"}`},
	"Return":           {"shipengine", "ups_ground", comingBack, "/return"},
	"CourierPhone":     {"shipengine", "ups_ground", withoutPhone, "/ship_to/phone"},
	"PostalPhone":      {"shipengine", byPost, withoutPhone, `"country_code":"FR"`},
	"PostalDutiesPaid": {"shipengine", byPost, func(s *carrier.Shipment) { s.Customs.DutiesPaidBy = "sender" }, "/customs/duties_paid_by"},
	"Mexico":           {"shipengine", "ups_ground", toMexico, `"content_description":"Knitted cotton jumper with long sle"`},
	"WithinMexico":     {"shipengine", "ups_ground", func(s *carrier.Shipment) { toMexico(s); s.ShipFrom, s.Customs = s.ShipTo, nil }, `"content_description":"Merchandise"`},
	"NoPostalCode":     {"shipengine", "ups_ground", func(s *carrier.Shipment) { s.ShipTo.Country, s.ShipTo.PostalCode = "HK", "" }, `"postal_code":"00000"`},
	"PackageCase":      {"shipengine", "ups_ground", func(s *carrier.Shipment) { s.Packaging = "UPS_TUBE" }, `"package_code":"ups_tube"`},
	"PackageCode":      {"shipengine", "ups_ground", func(s *carrier.Shipment) { s.Packaging = "ups-tube" }, "/packaging"},
	"PNG":              {"shipengine", "dhl_express_worldwide", func(s *carrier.Shipment) { s.Format = carrier.PNG }, "/label_format"},

	"EasyPostEmail":        {"easypost", "", func(*carrier.Shipment) {}, `"email":"z@example.org"`},
	"EasyPostPostalReturn": {"easypost", "", comingBack, "/return /ship_from/country"},
	"EasyPostPostalPhone":  {"easypost", "", withoutPhone, `"country":"FR"`},
	"EasyPostCourierPhone": {"easypost", "NextDayAir", withoutPhone, "/ship_to/phone"},

	// https://docs.easypost.com/guides/usps-ship-eu-regulatory-updates-guide lists Réunion among the destinations that need these fields.
	"EasyPostReunionBuyer": {"easypost", "", toReunionConsumer, `"commerce_type":"B2C"`},
	"EasyPostReunionIDs":   {"easypost", "", toReunionConsumer, `"manufacturer_product_id":"AC-19"`},
}

// place checks the order, and quotes and buys it if it is accepted.
func (o aggregatorOrder) place(t *testing.T) []accounts.Exchange {
	t.Helper()
	var edits []string
	if o.service != "" {
		edits = throughUPS
	}
	set, s := accounts.Start(t, edits...), plain(o.kind)
	toFrance(&s, o.kind)
	s.Service = cmp.Or(o.service, s.Service)
	o.change(&s)
	s, _, problems := set.Normalize(o.kind, s, "#1001", time.Now())
	if strings.HasPrefix(o.want, "/") {
		require.Equal(t, o.want, pointers(problems))
		return nil
	}
	require.Empty(t, problems)
	_, err := set.Adapter(o.kind).Rates(t.Context(), s)
	require.NoError(t, err)
	bought(t, set.Buy(t.Context(), o.kind, s))
	exchanges := set.Exchanges()
	for _, quoteOrOrder := range exchanges[:2] {
		require.Contains(t, string(quoteOrOrder.Request), o.want)
	}
	return exchanges
}

func TestAggregatorOrders(t *testing.T) {
	t.Parallel()
	for name, o := range aggregatorOrders {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o.place(t)
		})
	}
}

// The sources are https://docs.easypost.com/guides/ups-eu-regulatory-updates-guide and ShipmentOptions in EasyPost/easypost-go.
func TestUPSThroughEasyPostIsToldWhoBuys(t *testing.T) {
	t.Parallel()
	gift := func(s *carrier.Shipment) { s.Customs.Contents, s.Customs.Buyer = "gift", "" }
	toNorway := func(s *carrier.Shipment) {
		s.ShipTo.Country, s.ShipTo.PostalCode, s.ShipTo.Phone = "NO", "0150", "+47 22 00 00 00"
	}
	for name, tt := range map[string]struct {
		carrier string
		change  func(*carrier.Shipment)
		want    string
	}{
		"Consumer":        {"UPS", toConsumer, "consumer"},
		"Business":        {"UPS", func(*carrier.Shipment) {}, "business"},
		"Gift":            {"UPS", gift, "not_applicable"},
		"Wallet":          {"UPSDAP", toConsumer, "consumer"},
		"MailInnovations": {"UPSMailInnovations", toConsumer, "consumer"},
		"OutsideTheEU":    {"UPS", toNorway, "business"},
		"GiftElsewhere":   {"UPS", func(s *carrier.Shipment) { gift(s); toNorway(s) }, ""},
		"ReturnIntoTheEU": {"UPS", func(s *carrier.Shipment) { gift(s); s.Return = true }, "business"},
		"ConsumerReturn":  {"UPS", func(s *carrier.Shipment) { toConsumer(s); comingBack(s) }, "business"},
		"GiftToReunion":   {"UPS", func(s *carrier.Shipment) { toReunionConsumer(s); gift(s) }, "not_applicable"},
		"ReturnFromTheEU": {"UPS", func(s *carrier.Shipment) { gift(s); comingBack(s) }, ""},
		"USPS":            {"USPS", toConsumer, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set, s := accounts.Start(t, "carrier: USPS", "carrier: "+tt.carrier), plain("easypost")
			toFrance(&s, "easypost")
			tt.change(&s)
			set.Buy(t.Context(), "easypost", s)
			created, want := set.Exchanges()[0], ""
			require.Equal(t, http.StatusCreated, created.Status, "%s", created.Response)
			if tt.want != "" {
				want = `{"ups":{"consignee_type":"` + tt.want + `","shipper_type":"business"}}`
			}
			require.Equal(t, want, gjson.GetBytes(created.Request, "shipment.options.carrier_options").Raw)
		})
	}
}

func TestShipEngineOrdersMatchTheSchema(t *testing.T) {
	t.Parallel()
	s := loadSpec(t, "shipengine/openapi.yaml")
	for name, o := range aggregatorOrders {
		for _, e := range o.place(t) {
			if route := s.route(e.Method, strings.TrimPrefix(e.Path, "/shipengine")); route != "" {
				require.NoError(t, s.validate(t, e.Request, route, e.Method, "requestBody"), name)
			}
		}
	}
}

func TestAccountFaultsLeaveAggregatorVoidsOpen(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		kind, path, body string
		want             carrier.AccountFault
	}{
		{"shipengine", "/void", `{"errors": [{"error_code": "carrier_disconnected"}]}`, carrier.BadCredentials},
		{"easypost", "/refund", `{"error": {"code": "CARRIER_ACCOUNT.INVALID_CREDENTIALS"}}`, carrier.BadCredentials},
		{"easypost", "/refund", `{"error": {"code": "PAYMENT_REQUIRED"}}`, carrier.OutOfFunds},
		{"easyship", "/cancel", `{"error": {"code": "invalid_content", "message": "Insufficient balance"}}`, carrier.OutOfFunds},
	} {
		set := accounts.Start(t)
		label := bought(t, set.Buy(t.Context(), tt.kind, plain(tt.kind)))
		set.Respond(tt.path, http.StatusUnprocessableEntity, []byte(tt.body))
		r := set.Adapter(tt.kind).Void(t.Context(), carrier.VoidRequest{LabelID: label.ID})
		require.Equal(t, carrier.VoidUnknown, r.State, tt.body)
		require.Equal(t, tt.want, r.AccountFault, tt.body)
	}
}
