package order

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
	"github.com/tidwall/sjson"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/strictjson"
	"waybill/test/accounts"
)

// shopOrder returns an order that every carrier buys, with the fields of the JSON object changes set.
// Its keys are paths such as to.name.
func shopOrder(t *testing.T, kind, changes string) string {
	t.Helper()
	body := fmt.Sprintf(`{"order_id": 1001, "parcel_no": 1, "carrier": %q, "service": %q, "weight_g": 1450, "label_format": "zpl",
		"dimensions_mm": {"length": 300, "width": 200, "height": 120},
		"ship_to": {"name": "Ada Jones", "street1": "12 Elm Street", "city": "Portland", "state": "OR",
			"postal_code": "97205", "country": "US", "phone": "5035550142", "email": "ada@example.org"}}`, kind, accounts.Ground[kind])
	require.True(t, gjson.Valid("{"+changes+"}"), changes)
	for path, value := range gjson.Parse("{" + changes + "}").ForEach {
		var err error
		body, err = sjson.SetRaw(body, strings.Replace(path.Str, "to.", "ship_to.", 1), value.Raw)
		require.NoError(t, err)
	}
	return body
}

// tryOrder validates an order and, if it is valid, buys the shipment as it would be stored.
func tryOrder(t *testing.T, set *accounts.Set, kind, changes string) (stored string, found strictjson.Errors) {
	t.Helper()
	var r labelRequest
	found, err := decoder.Decode([]byte(shopOrder(t, kind, changes)), &r)
	require.NoError(t, err)
	shipment := r.validate(&found, set.Catalog, time.Now())
	if len(found) > 0 {
		return "", found
	}
	encoded, err := json.Marshal(shipment)
	require.NoError(t, err)
	var decoded carrier.Shipment
	require.NoError(t, json.Unmarshal(encoded, &decoded))
	result := set.Buy(t.Context(), kind, decoded)
	require.Equal(t, carrier.Bought, result.Outcome, "%s %s: %s", kind, changes, result.Message)
	return string(encoded), nil
}

// An order that was stored without the default size must still match its retry.
func TestTheDefaultLabelSizeIsNotInTheFingerprint(t *testing.T) {
	t.Parallel()
	s := &Service{Carriers: accounts.Start(t).Catalog, Now: time.Now}
	body := shopOrder(t, "easypost", `"label_version": 2, "failover": {"alternatives": [{"carrier": "easypost", "service": "Priority"}]}`)
	submission, _, err := s.prepare(Request{Body: []byte(body)}, s.Carriers, rules{})
	require.NoError(t, err)
	require.Equal(t, "4x6", submission.Shipment.LabelSize)
	require.Equal(t, "4x6", submission.Fallbacks.Choices[0].Shipment.LabelSize)

	sent := mustDecode(t, body)
	require.NotContains(t, string(sent.canonical()), "label_size")
	require.Equal(t, sent.fingerprint(), submission.Fingerprint)
}

// byKind maps a space-separated list of kinds to what they do differently.
type byKind map[string]string

func within(country, state, postalCode, phone string) string {
	return fmt.Sprintf(`"ship_from": %[1]s, "ship_to": %[1]s`, fmt.Sprintf(`{"name": "Ada Jones", "street1": "1 High Street", "city": "Town",
		"country": %q, "state": %q, "postal_code": %q, "phone": %q, "email": "ada@example.org"}`, country, state, postalCode, phone))
}

func TestOrdersAsShopsSendThem(t *testing.T) {
	t.Parallel()
	const (
		phone    = `"phone":"5035550142"`
		sanJuan  = `"state":"PR","postal_code":"00901","country":"US"`
		twoLines = `"street1":"12 Elm Street","street2":"Apt 4"`
	)
	usOnly, undeclared := byKind{"usps easypost shipengine": "/ship_from/country"}, byKind{"sim": "ship_to", "easyship": "/ship_to/country"}
	longEmail := strings.Repeat("a", 38) + "@marketplace.example.org"
	// want is part of the stored shipment, or the pointer of a refusal.
	cases := []struct {
		changes, want string
		except        byKind
	}{
		{`"to.name": "Siobhan O’Neill"`, `"Siobhan O'Neill"`, nil},
		{`"to.street2": "Suite 4 – rear"`, `"Suite 4 - rear"`, nil},
		{`"to.name": "Jose\u0301 Mun\u0303oz"`, `"José Muñoz"`, byKind{"usps easypost shipengine": `"Jose Munoz"`}},
		{`"to.name": "Nguyễn Thị Lan"`, `"Nguyen Thi Lan"`, nil},
		{`"to.name": "Łukasz Dvořák"`, `"Lukasz Dvorák"`, byKind{"usps easypost shipengine": `"Lukasz Dvorak"`}},
		{`"to.name": "Ada Jones\u200b"`, `"Ada Jones"`, nil},
		{`"to.name": "Ada Jones 🎁"`, `"Ada Jones"`, nil},
		{`"to.name": "Ａｄａ ❤️ 👍🏽 Jones"`, `"Ada Jones"`, nil},
		{`"to.name": "Ada 東京"`, "/ship_to/name must be printable Latin-1 text; character 5", nil},
		{`"to.name": "🎁"`, "/ship_to/name", nil},
		{`"to.street1": "12 Elm Street\n"`, `"12 Elm Street","city"`, nil},
		{`"to.street1": "12\tElm Street"`, `"12 Elm Street"`, nil},
		{`"to.street1": "12 Elm Street\nApt 4"`, twoLines, nil},
		{`"to.street1": "12 Elm\r\nStreet", "to.street2": "Apt 4"`, twoLines, nil},
		{`"to.name": null, "to.company": "Acme Tools"`, `"name":"Acme Tools"`, nil},
		{`"to.name": "", "to.company": "Acme Tools"`, `"name":"Acme Tools"`, nil},

		{`"to.country": "CA", "to.state": "ON", "to.postal_code": "K1A 0B1"`, "/customs", undeclared},
		{`"to.country": "UK", "to.state": "", "to.postal_code": "SW1A 1AA"`, "/customs", undeclared},
		{`"to.street1": "PSC 555 Box 142", "to.city": "APO", "to.state": "AE", "to.postal_code": "09012"`, "/customs", byKind{
			"sim": "ship_to", "easyship": "/ship_to/country", "fedex ups": "/ship_to/state is a military address",
		}},
		{`"to.state": "Guam", "to.postal_code": "96910"`, "/customs", undeclared},
		{`"to.street1": "PO Box 142"`, `"PO Box 142"`, byKind{"fedex ups": "/ship_to/street1 is a PO box, which this service does not deliver to; use USPS"}},
		{`"to.state": "ZZ"`, "/ship_to/state", nil},
		{`"to.postal_code": "2134"`, "/ship_to/postal_code", nil},
		{`"to.state": null`, "/ship_to/state", byKind{"sim": "ship_to"}},
		{`"to.country": "XX"`, "/ship_to/country", nil},

		{`"to.phone": "+1 503-555-0142 ext. 48213"`, `"phone_extension":"48213"`, nil},
		{`"to.phone": "503-555-0142 x12"`, phone, nil},
		{`"to.phone": "503\u00a0555\u00a00142"`, phone, nil},
		{`"to.phone": "503\u2011555\u20110142"`, phone, nil},
		{`"to.phone": "\u202d(503) 555-0142\u202c"`, phone, nil},
		{`"to.phone": ""`, `"US","email":"ada`, byKind{"fedex easyship": "/ship_to/phone"}},
		{`"to.phone": "-"`, `"US","email":"ada`, byKind{"fedex easyship": "/ship_to/phone"}},

		{`"to.country": "us"`, `"97205","country":"US"`, nil},
		{`"to.country": "USA"`, `"97205","country":"US"`, nil},
		{`"to.country": "United States"`, `"97205","country":"US"`, nil},
		{`"to.state": "or"`, `"OR"`, nil},
		{`"to.state": "Oregon"`, `"OR"`, nil},
		{`"to.state": "US-OR"`, `"OR"`, nil},
		{`"to.postal_code": "97205–1234"`, `"97205-1234"`, nil},
		{`"to.postal_code": "97205 1234"`, `"97205-1234"`, nil},
		{`"to.postal_code": "97205 - 1234"`, `"97205-1234"`, nil},
		{`"to.country": "PR", "to.state": "", "to.postal_code": "00901"`, sanJuan, byKind{"fedex ups": "/customs"}},
		{`"to.country": "PR", "to.state": "PR", "to.postal_code": "00901"`, sanJuan, byKind{"fedex ups": "/customs"}},
		{within("HK", "", "", "2123 4567"), `"+85221234567"`, usOnly},
		{within("GB", "West Yorkshire", "ls11aa", "0113 496 0000"), `"LS1 1AA"`, usOnly},
		{within("AU", "NSW", "2000", "02 5550 1234"), `"NSW"`, byKind{"usps easypost shipengine": "/ship_from/country", "fedex": `"Town","postal_code"`}},
		{within("XK", "", "10000", "+383 44 123 456"), `"XK"`, usOnly},

		{`"to.street1": "4500 Northeast Martin Luther King Jr Blvd"`, `King","street2":"Jr Blvd"`, byKind{"usps": `King Jr Blvd"`}},
		{`"to.street1": "` + strings.Repeat("Long Road ", 11) + `"`, "/ship_to/street1", nil},
		{`"to.email": "` + longEmail + `"`, longEmail, byKind{"easypost": phone + "}"}},
		{`"to.name": "Christopher Montgomery Jr", "to.company": "Cascade Industrial Supply"`, `"Cascade Industrial Supply"`, nil},

		{`"references": ["PO 7"]`, `["PO 7",""]`, nil},
		{`"order_id": "gid://shopify/Order/5550142000123"`, `["5550142000123",""]`, nil},
		{`"references": ["a", "b", "c"]`, "/references", nil},
		{`"ship_date": "2020-01-01"`, "/ship_date", nil},
		{`"return": true`, "/ship_from", nil},
		{`"weight": {"value": 1, "unit": "lb"}`, "/weight cannot", nil},
		{`"weight_g": null, "weight": {"value": 1, "unit": "st"}`, "/weight/unit", nil},
		{`"weight_g": null, "weight": {"value": 400, "unit": "lb"}`, "/weight/value", byKind{"easypost shipengine easyship": ""}},
		{`"weight_g": null, "weight": {"value": 70, "unit": "lb"}`, `"weight_g":31752`, nil},
		{`"weight_g": 1e400`, "/weight_g", nil},
		{`"customs": {"items": [null, 1, {"colour": "red"}]}`, "/customs/items/2/colour", nil},
	}
	for _, kind := range accounts.Kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t)
			for _, tt := range cases {
				for kinds, want := range tt.except {
					if slices.Contains(strings.Fields(kinds), kind) {
						tt.want = want
					}
				}
				if tt.want == "" { // The carrier decides.
					continue
				}
				if stored, found := tryOrder(t, set, kind, tt.changes); tt.want[0] == '/' {
					require.Contains(t, fmt.Sprint(found), "{"+tt.want, tt.changes)
				} else {
					require.Contains(t, stored, tt.want, "%s: %v", tt.changes, found)
				}
			}
		})
	}
}

func TestFallbackContact(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t, "COMMON", "COMMON, fallback_phone: +1 775 555 0199, fallback_email: help@example.org")
	for _, kind := range accounts.Kinds {
		stored, _ := tryOrder(t, set, kind, `"to.phone": "-", "to.email": ""`)
		require.Contains(t, stored, `"phone":"7755550199","email":"help@example.org"`, kind)
	}
}

func TestAPoundInATwelveInchCubeIsSentExactly(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for kind, want := range map[string]string{
		"sim":        `"weight_g":454,.*"length":305,`,
		"usps":       `"weight":1,.*"length":12,"height":12,"width":12,`,
		"ups":        `"Height":"12","Length":"12".*"Weight":"1"`,
		"fedex":      `"value":1},"dimensions":{"length":12,"width":12,"height":12,`,
		"easypost":   `"length":12,"width":12,"height":12,"weight":16}`,
		"shipengine": `"value":16,.*"length":12,"width":12,"height":12}`,
		"easyship":   `"total_actual_weight":0.45359\d+,.*"length":30.48,`,
	} {
		for _, changes := range []string{
			`"weight_g": 454, "dimensions_mm": {"length": 305, "width": 305, "height": 305}`,
			`"weight_g": 453.592, "dimensions_mm": {"length": 304.8, "width": 304.8, "height": 304.79999999999995}`,
			`"weight_g": null, "dimensions_mm": null, "weight": {"value": 1, "unit": "lb"}, "dimensions": {"length": 12, "width": 12, "height": 12, "unit": "in"}`,
			`"weight_g": null, "dimensions_mm": null, "weight": {"value": 16, "unit": "OZ"}, "dimensions": {"length": 30.48, "width": 30.48, "height": 30.48, "unit": "cm"}`,
		} {
			tryOrder(t, set, kind, changes)
			require.Regexp(t, want, set.Sent(), changes)
		}
	}
	for changes, want := range map[string]string{
		`"weight_g": 227`: "8", `"weight_g": 455`: "16.1", `"weight_g": null, "weight": {"value": 16.01, "unit": "oz"}`: "16.1",
	} {
		tryOrder(t, set, "easypost", changes)
		require.Contains(t, set.Sent(), `"weight":`+want+"}")
	}
}

func BenchmarkReadOrder(b *testing.B) {
	carriers, err := catalog.Load("../carriers.yaml", os.Getenv)
	require.NoError(b, err)
	body, now := []byte(`{"order_id": 1, "parcel_no": 1, "service": "ground", "weight_g": 1450,
		"ship_to": {"name": "Bob", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`), time.Now()
	for b.Loop() {
		var r labelRequest
		found, _ := decoder.Decode(body, &r)
		r.fingerprint()
		if r.validate(&found, carriers, now); len(found) > 0 {
			b.Fatal(found)
		}
	}
}
