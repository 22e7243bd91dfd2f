package fedex_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

const (
	party = `{"contact": {"personName": "N", "phoneNumber": "7755550100"},
		"address": {"streetLines": ["S", "T"], "city": "C", "stateOrProvinceCode": "NV", "postalCode": "89501", "countryCode": "US"}}`
	validOrder = `{"accountNumber": {"value": "740561073"}, "labelResponseOptions": "LABEL", "requestedShipment": {
		"shipper": ` + party + `, "recipients": [` + party + `],
		"serviceType": "FEDEX_GROUND", "packagingType": "YOUR_PACKAGING", "pickupType": "USE_SCHEDULED_PICKUP", "totalWeight": 3.2,
		"shippingChargesPayment": {"paymentType": "SENDER"},
		"labelSpecification": {"imageType": "ZPLII", "labelStockType": "STOCK_4X6"},
		"requestedPackageLineItems": [{"weight": {"units": "LB", "value": 3.2},
			"dimensions": {"length": 12, "width": 8, "height": 5, "units": "IN"},
			"customerReferences": [{"customerReferenceType": "CUSTOMER_REFERENCE", "value": "REF1"}]}]}}`
	tokenForm = "grant_type=client_credentials&client_id=i&client_secret=s"
)

func token(t *testing.T, s *simtest.Server) string {
	t.Helper()
	status, _, resp := s.Do(t, "POST", "/fedex/oauth/token", tokenForm, "Content-Type", "application/x-www-form-urlencoded")
	require.Equal(t, 200, status, "%v", resp)
	return "Bearer " + resp["access_token"].(string)
}

func newRequest(t *testing.T, s *simtest.Server, method, path, body string) *http.Request {
	t.Helper()
	return s.Request(t, method, "/fedex/ship/v1/shipments"+path, body, "Authorization", token(t, s), "x-customer-transaction-id", "REF1")
}

func pieceOf(resp map[string]any) any {
	return simtest.At(resp, "output", "transactionShipments", 0, "pieceResponses", 0)
}

func TestFaults(t *testing.T) {
	t.Parallel()
	for _, reference := range []func(map[string]any) any{
		func(a map[string]any) any { return a["customerTransactionId"] },
		func(a map[string]any) any { return simtest.At(pieceOf(a), "customerReferences", 0, "value") },
	} {
		simtest.RunFaults(t, simulator.Blind, simtest.Dialect{
			Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
				t.Helper()
				return newRequest(t, s, "POST", "", strings.Replace(validOrder, "REF1", reference, 1))
			},
			Reference: reference,
			Tracking:  func(a map[string]any) any { return simtest.At(pieceOf(a), "trackingNumber") },
			Status:    200, Refused: 400, Late: 503,
		})
	}
}

func TestPrice(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, _, resp := s.Send(t, newRequest(t, s, "POST", "", validOrder))
	charge := s.Entries()[0]
	require.EqualValues(t, 645, charge.AmountCents)
	require.Equal(t, charge.TrackingNo, charge.LabelID)
	piece := pieceOf(resp)
	require.InDelta(t, 6.45, simtest.At(piece, "netRateAmount"), 0.0001)
	require.InDelta(t, 8.06, simtest.At(piece, "netListRateAmount"), 0.0001)
	rating := simtest.At(resp, "output", "transactionShipments", 0, "completedShipmentDetail", "shipmentRating")
	require.Equal(t, simtest.At(rating, "actualRateType"), simtest.At(rating, "shipmentRateDetails", 1, "rateType"))
	require.Equal(t, "USD", simtest.At(rating, "shipmentRateDetails", 1, "currency"))
	require.NotEmpty(t, simtest.At(piece, "packageDocuments", 0, "encodedLabel"))

	s.Send(t, newRequest(t, s, "POST", "", validOrder))
	require.Len(t, s.Entries(), 2, "the transaction id is not an idempotency key")
}

func TestCancel(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, _, resp := s.Send(t, newRequest(t, s, "POST", "", validOrder))
	cancel := func(account, number string) (int, map[string]any) {
		status, _, resp := s.Send(t, newRequest(t, s, "PUT", "/cancel", `{"accountNumber": {"value": "`+account+
			`"}, "deletionControl": "DELETE_ALL_PACKAGES", "trackingNumber": "`+number+`"}`))
		return status, resp
	}
	number := simtest.At(pieceOf(resp), "trackingNumber").(string)
	status, resp := cancel("1", number)
	require.Equal(t, 400, status)
	require.Equal(t, "SHIPMENT.USER.UNAUTHORIZED", simtest.At(resp, "errors", 0, "code"))
	status, resp = cancel("740561073", number)
	require.Equal(t, 200, status)
	require.Equal(t, true, simtest.At(resp, "output", "cancelledShipment"))
	require.Equal(t, true, simtest.At(resp, "output", "cancelledHistory"))
	require.NotEmpty(t, simtest.At(resp, "output", "message"))
	status, resp = cancel("740561073", number)
	require.Equal(t, 400, status)
	require.Equal(t, "MASTERTRACKINGID.TRACKINGNUMBER.CANCELLED", simtest.At(resp, "errors", 0, "code"))
	status, _ = cancel("740561073", "none")
	require.Equal(t, 404, status)
	require.Len(t, s.Entries(), 2)
}

func TestToken(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "s" })
	for form, want := range map[string]int{
		strings.Replace(tokenForm, "secret=s", "secret=t", 1): 401,
		strings.Replace(tokenForm, "client_id", "id", 1):      400,
		"": 400,
	} {
		status, _, resp := s.Do(t, "POST", "/fedex/oauth/token", form, "Content-Type", "application/x-www-form-urlencoded")
		require.Equal(t, want, status)
		require.NotEmpty(t, simtest.At(resp, "errors", 0, "code"))
	}
	req := newRequest(t, s, "POST", "", validOrder)
	s.Advance(time.Hour)
	status, _, resp := s.Send(t, req)
	require.Equal(t, 401, status, "the token has expired")
	require.Equal(t, "NOT.AUTHORIZED.ERROR", simtest.At(resp, "errors", 0, "code"))
	require.Equal(t, "REF1", resp["customerTransactionId"])
	require.Empty(t, s.Entries())
}

// FedEx's specification says that it ignores street lines after the third.
func TestIgnoresAFourthStreetLine(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for _, lines := range []string{`["S", "T", "U"]`, `["S", "T", "U", "V"]`} {
		status, _, _ := s.Send(t, newRequest(t, s, "POST", "", strings.ReplaceAll(validOrder, `["S", "T"]`, lines)))
		require.Equal(t, 200, status, lines)
	}
}

func TestRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, change := range map[string][2]string{
		"NotJSON":        {`{"accountNumber"`, `{{"accountNumber"`},
		"UnknownField":   {`"pickupType"`, `"weight_g": 1450, "pickupType"`},
		"NoAccount":      {"740561073", ""},
		"URLWanted":      {`"LABEL"`, `"URL_ONLY"`},
		"NoRecipient":    {`"recipients": [` + party + `]`, `"recipients": []`},
		"NoPhone":        {`"phoneNumber": "7755550100"`, `"phoneNumber": ""`},
		"LongLine":       {`["S", "T"]`, `["` + strings.Repeat("S", 36) + `"]`},
		"LongState":      {`"NV"`, `"Nevada"`},
		"UnknownService": {"FEDEX_GROUND", "ground"},
		"NoTotal":        {`"totalWeight": 3.2,`, ""},
		"NoPayer":        {`"paymentType": "SENDER"`, ""},
		"UnknownImage":   {"ZPLII", "GIF"},
		"Ounces":         {`"LB"`, `"OZ"`},
		"Grams":          {`"value": 3.2`, `"value": 1450`},
		"HalfAnInch":     {`"length": 12`, `"length": 11.5`},
		"Millimetres":    {`"length": 12`, `"length": 300`},
		"LongReference":  {`"REF1"`, `"` + strings.Repeat("R", 41) + `"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, _, resp := s.Send(t, newRequest(t, s, "POST", "", strings.Replace(validOrder, change[0], change[1], 1)))
			require.Equal(t, 400, status)
			require.NotEmpty(t, simtest.At(resp, "errors", 0, "parameterList", 0, "key"))
		})
	}
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}
