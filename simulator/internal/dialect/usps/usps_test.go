package usps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

const (
	validOrder = `{"imageInfo": {"imageType": "ZPL203DPI", "labelType": "4X6LABEL", "receiptOption": "NONE"},
		"toAddress": {"firstName": "F", "lastName": "L", "streetAddress": "S", "city": "C", "state": "MO", "ZIPCode": "63104"},
		"fromAddress": {"firm": "D", "streetAddress": "S", "city": "C", "state": "NV", "ZIPCode": "89501"},
		"packageDescription": {"mailClass": "USPS_GROUND_ADVANTAGE", "rateIndicator": "SP", "weightUOM": "lb", "weight": 3.2,
			"dimensionsUOM": "in", "length": 12, "height": 6, "width": 4.8, "processingCategory": "MACHINABLE",
			"mailingDate": "2026-12-01", "destinationEntryFacilityType": "NONE",
			"customerReference": [{"referenceNumber": "REF1", "printReferenceNumber": true}]}}`
	roles = `{"roles": [{"roleName": "PAYER", "CRID": "12345678", "accountType": "EPS", "accountNumber": "1234"},
		{"roleName": "LABEL_OWNER", "CRID": "12345678", "MID": "123456", "manifestMID": "123456"}]}`
	keyHeader = "X-Idempotency-Key"
	key1      = "8be4df61-93ca-11d2-aa0d-00e098032b8c"
)

// newRequest builds a request with both tokens.
func newRequest(t *testing.T, s *simtest.Server, method, path, body string, header ...string) *http.Request {
	t.Helper()
	_, _, resp := s.Do(t, "POST", "/usps/oauth2/v3/token",
		`{"grant_type": "client_credentials", "client_id": "i", "client_secret": "s"}`)
	access := "Bearer " + resp["access_token"].(string)
	_, _, resp = s.Do(t, "POST", "/usps/payments/v3/payment-authorization", roles, "Authorization", access)
	return s.Request(t, method, "/usps/labels/v3"+path, body, append([]string{
		"Accept", "application/vnd.usps.labels+json",
		"Authorization", access,
		"X-Payment-Authorization-Token", resp["paymentAuthorizationToken"].(string),
	}, header...)...)
}

func buy(t *testing.T, s *simtest.Server, header ...string) map[string]any {
	t.Helper()
	status, _, resp := s.Send(t, newRequest(t, s, "POST", "/label", validOrder, header...))
	require.Equal(t, 200, status, "%v", resp)
	return resp
}

func TestFaults(t *testing.T) {
	t.Parallel()
	simtest.RunFaults(t, simulator.Keyed, simtest.Dialect{
		Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
			t.Helper()
			return newRequest(t, s, "POST", "/label", strings.Replace(validOrder, "REF1", reference, 1), keyHeader, key1)
		},
		Tracking: func(a map[string]any) any { return a["trackingNumber"] },
		Status:   200, Refused: 400, Late: 503,
	})
}

func TestPriceIsTheSum(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	label := buy(t, s)
	charge := s.Entries()[0]
	require.EqualValues(t, 645, charge.AmountCents)
	require.Equal(t, "REF1", charge.Reference)
	require.Equal(t, label["trackingNumber"], charge.LabelID)
	sum := label["postage"].(float64) + simtest.At(label, "fees", 0, "price").(float64) + simtest.At(label, "extraServices", 0, "price").(float64)
	require.InDelta(t, 6.45, sum, 0.001)
	require.InDelta(t, 3.2, label["weight"], 0)
	require.NotContains(t, label, "customerReference")
}

func TestKey(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	first := buy(t, s, keyHeader, key1)
	require.Equal(t, first, buy(t, s, keyHeader, key1))
	require.Len(t, s.Entries(), 1)
	require.Equal(t, key1, s.Entries()[0].CarrierKey)

	other := strings.Replace(validOrder, "3.2", "4", 1)
	status, _, resp := s.Send(t, newRequest(t, s, "POST", "/label", other, keyHeader, key1))
	require.Equal(t, 400, status)
	require.Equal(t, keyHeader, simtest.At(resp, "error", "errors", 0, "source", "parameter"))
	status, _, _ = s.Send(t, newRequest(t, s, "POST", "/label", validOrder, keyHeader, "carrier:c:k"))
	require.Equal(t, 400, status, "a key is a UUID")

	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Blind}))
	buy(t, s, keyHeader, key1)
	require.Len(t, s.Entries(), 2, "an older version knows no key")
	requireReprintRefused(t, s, "160412")

	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Lookup}))
	third := buy(t, s, keyHeader, key1)
	require.Len(t, s.Entries(), 3, "a repeated key sells another label")
	_, _, resp = s.Send(t, newRequest(t, s, "POST", "/label-reprint", `{}`, keyHeader, key1))
	require.Equal(t, third["trackingNumber"], simtest.At(resp, "labelMetadata", "trackingNumber"))
}

func requireReprintRefused(t *testing.T, s *simtest.Server, code string) {
	t.Helper()
	status, _, resp := s.Send(t, newRequest(t, s, "POST", "/label-reprint", `{}`, keyHeader, key1))
	require.Equal(t, 400, status)
	require.Equal(t, code, simtest.At(resp, "error", "errors", 0, "code"))
}

func TestReprintByKeyOverTime(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Lookup, LookupLagMS: 1000}))
	buy(t, s, keyHeader, key1)
	requireReprintRefused(t, s, "160412")
	s.Advance(time.Second)
	for n := 1; n <= 3; n++ {
		_, _, resp := s.Send(t, newRequest(t, s, "POST", "/label-reprint", `{}`, keyHeader, key1))
		require.EqualValues(t, n, simtest.At(resp, "reprintInfo", "reprintNumber"))
	}
	requireReprintRefused(t, s, "160382")
	s.Advance(48 * time.Hour)
	requireReprintRefused(t, s, "160381")
	s.Send(t, newRequest(t, s, "DELETE", "/label", "", keyHeader, key1))
	requireReprintRefused(t, s, "160979")
	s.Advance(7 * 24 * time.Hour)
	requireReprintRefused(t, s, "160412")
}

func TestMeasuresTheLongestSide(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for sides, want := range map[string]int{
		`"length": 40, "height": 30, "width": 15`: 200,
		`"length": 15, "height": 30, "width": 40`: 200, // 40 + 2*(30+15)
		`"length": 30, "height": 40, "width": 16`: 400,
	} {
		body := strings.Replace(validOrder, `"length": 12, "height": 6, "width": 4.8`, sides, 1)
		status, _, _ := s.Send(t, newRequest(t, s, "POST", "/label", body))
		require.Equal(t, want, status, sides)
	}
}

func TestReprint(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	label := buy(t, s, keyHeader, key1)
	const body = `{"imageInfo": {"imageType": "ZPL203DPI"}}`
	for range 2 {
		status, header, again := s.Send(t, newRequest(t, s, "POST", "/label-reprint", body, keyHeader, key1))
		require.Equal(t, 200, status)
		require.Equal(t, label["labelImage"], again["labelImage"])
		require.Equal(t, label["trackingNumber"], simtest.At(again, "labelMetadata", "trackingNumber"))
		require.NotContains(t, again, "trackingNumber")
		require.Equal(t, key1, header.Get(keyHeader))
	}
	path := "/label-reprint/" + label["trackingNumber"].(string)
	for _, want := range []int{200, 400} {
		status, _, _ := s.Send(t, newRequest(t, s, "POST", path, body))
		require.Equal(t, want, status, "three times at most")
	}
	status, _, _ := s.Send(t, newRequest(t, s, "POST", "/label-reprint", body, keyHeader, strings.Replace(key1, "8", "9", 1)))
	require.Equal(t, 400, status, "unknown key")
	require.Len(t, s.Entries(), 1)

	later := buy(t, s)
	s.Advance(48 * time.Hour)
	status, _, _ = s.Send(t, newRequest(t, s, "POST", "/label-reprint/"+later["trackingNumber"].(string), body))
	require.Equal(t, 400, status, "the mailing date is over")
}

func TestCancel(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	byNumber := buy(t, s)["trackingNumber"].(string)
	status, _, resp := s.Send(t, newRequest(t, s, "DELETE", "/label/"+byNumber, ""))
	require.Equal(t, 200, status)
	require.Equal(t, "CANCELED", resp["status"])
	status, _, resp = s.Send(t, newRequest(t, s, "DELETE", "/label/"+byNumber, ""))
	require.Equal(t, 400, status)
	require.Contains(t, simtest.At(resp, "error", "errors", 0, "detail"), "already been submitted")
	status, _, _ = s.Send(t, newRequest(t, s, "POST", "/label-reprint/"+byNumber, `{}`))
	require.Equal(t, 400, status)
	status, _, resp = s.Send(t, newRequest(t, s, "DELETE", "/label/NONE", ""))
	require.Equal(t, 400, status)
	require.Contains(t, simtest.At(resp, "error", "errors", 0, "detail"), "not found")

	buy(t, s, keyHeader, key1)
	s.Advance(48 * time.Hour)
	_, _, resp = s.Send(t, newRequest(t, s, "DELETE", "/label", "", keyHeader, key1))
	require.Equal(t, "DISPUTED", resp["status"], "it is in the manifest")
	require.NotEmpty(t, resp["disputeId"])
	require.Len(t, s.Entries(), 4)
}

func TestTokens(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "s" })
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {"i"}, "client_secret": {"wrong"}}
	for secret, want := range map[string]int{"wrong": 401, "": 400, "s": 200} {
		form.Set("client_secret", secret)
		req := s.Request(t, "POST", "/usps/oauth2/v3/token", form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
		status, _, _ := s.Send(t, req)
		require.Equal(t, want, status)
	}
	for _, header := range []string{"Authorization", "X-Payment-Authorization-Token"} {
		req := newRequest(t, s, "POST", "/label", validOrder)
		req.Header.Set(header, "Bearer x")
		status, _, resp := s.Send(t, req)
		require.Equal(t, 401, status)
		require.Equal(t, "401", simtest.At(resp, "error", "code"))
	}
	old := newRequest(t, s, "POST", "/label", validOrder)
	s.Advance(8 * time.Hour)
	status, _, _ := s.Send(t, old)
	require.Equal(t, 401, status, "the tokens have expired")
	status, _, _ = s.Do(t, "POST", "/usps/payments/v3/payment-authorization", roles)
	require.Equal(t, 401, status)
	require.Empty(t, s.Entries())
}

func TestPaymentRoles(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, body := range map[string]string{
		"NoOwner":    strings.Replace(roles, "LABEL_OWNER", "SHIPPER", 1),
		"NoCRID":     strings.Replace(roles, "12345678", "", 1),
		"ShortMID":   strings.Replace(roles, `"MID": "123456"`, `"MID": "1"`, 1),
		"NoAccount":  strings.Replace(roles, `, "accountNumber": "1234"`, "", 1),
		"NotJSON":    "{",
		"NoManifest": strings.Replace(roles, `, "manifestMID": "123456"`, "", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, _, _ := s.Do(t, "POST", "/usps/payments/v3/payment-authorization", body)
			require.Equal(t, 400, status)
		})
	}
}

func TestRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, change := range map[string][2]string{
		"NotJSON":       {`{"imageInfo"`, `{{"imageInfo"`},
		"UnknownField":  {`"rateIndicator"`, `"weight_g": 1450, "rateIndicator"`},
		"NoPackage":     {"packageDescription", "senderAddress"},
		"Ounces":        {`"weightUOM": "lb"`, `"weightUOM": "oz"`},
		"Grams":         {`"weight": 3.2`, `"weight": 1450`},
		"WeightIsText":  {`"weight": 3.2`, `"weight": "3.2"`},
		"Millimetres":   {`"length": 12`, `"length": 300`},
		"NoSides":       {`"length": 12, `, ""},
		"UnknownClass":  {"USPS_GROUND_ADVANTAGE", "GroundAdvantage"},
		"NoLastName":    {`"lastName": "L", `, ""},
		"LongStreet":    {`"streetAddress": "S"`, `"streetAddress": "` + strings.Repeat("S", 51) + `"`},
		"ZIPPlus4InZIP": {`"63104"`, `"63104-2351"`},
		"LongState":     {`"MO"`, `"Missouri"`},
		"Punctuation":   {`"ZIPCode": "63104"`, `"ZIPCode": "63104", "phone": "+1 555 0100"`},
		"LateMailing":   {"2026-12-01", "2026-12-10"},
		"NoMailing":     {`"mailingDate": "2026-12-01", `, ""},
		"LongReference": {"REF1", strings.Repeat("R", 31)},
		"UnknownImage":  {"ZPL203DPI", "BMP"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, _, resp := s.Send(t, newRequest(t, s, "POST", "/label", strings.Replace(validOrder, change[0], change[1], 1)))
			require.Equal(t, 400, status)
			require.NotEmpty(t, simtest.At(resp, "error", "errors", 0, "source", "parameter"))
		})
	}
	t.Run("OtherMedia", func(t *testing.T) {
		t.Parallel()
		req := newRequest(t, s, "POST", "/label", validOrder)
		req.Header.Set("Accept", "application/json")
		status, _, _ := s.Send(t, req)
		require.Equal(t, 406, status)
	})
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}
