package easyship_test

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
	party      = `{"contact_name": "N", "line_1": "S", "city": "C", "state": "NV", "postal_code": "89501", "country_alpha2": "US"}`
	validOrder = `{"origin_address": ` + party + `, "destination_address": ` + party + `,
		"courier_selection": {"selected_courier_id": "01563646-58c1-4607-8fe0-cae3e33c0001", "allow_courier_fallback": false},
		"order_data": {"platform_name": "P", "platform_order_number": "REF1"},
		"shipping_settings": {"buy_label": true, "buy_label_synchronous": true,
			"printing_options": {"format": "zpl", "label": "4x6"}, "units": {"weight": "kg", "dimensions": "cm"}},
		"parcels": [{"total_actual_weight": 1.45, "box": {"length": 30, "width": 20, "height": 12},
			"items": [{"description": "Goods", "category": "fashion", "quantity": 1, "declared_currency": "USD", "declared_customs_value": 1}]}]}`
	keyHeader = "Idempotency-Key"
)

func buyRequest(t *testing.T, s *simtest.Server, body string, header ...string) *http.Request {
	t.Helper()
	return s.Request(t, "POST", "/easyship/2023-01/shipments", body, header...)
}

func buy(t *testing.T, s *simtest.Server, header ...string) map[string]any {
	t.Helper()
	status, _, resp := s.Send(t, buyRequest(t, s, validOrder, header...))
	require.Equal(t, 201, status, "%v", resp)
	return resp["shipment"].(map[string]any)
}

func listPage(t *testing.T, s *simtest.Server, query string) (int, map[string]any) {
	t.Helper()
	status, _, resp := s.Do(t, "GET", "/easyship/2023-01/shipments?"+query, "")
	return status, resp
}

func TestFaults(t *testing.T) {
	t.Parallel()
	simtest.RunFaults(t, simulator.Keyed, simtest.Dialect{
		Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
			t.Helper()
			return buyRequest(t, s, strings.Replace(validOrder, "REF1", reference, 1), keyHeader, "k1")
		},
		Reference: func(a map[string]any) any { return simtest.At(a, "shipment", "order_data", "platform_order_number") },
		Tracking:  func(a map[string]any) any { return simtest.At(a, "shipment", "trackings", 0, "tracking_number") },
		Status:    201, Refused: 422, Late: 504,
		Lookup: func(t *testing.T, s *simtest.Server, reference string) int {
			t.Helper()
			_, resp := listPage(t, s, "platform_order_number="+reference)
			return len(resp["shipments"].([]any))
		},
	})
}

func TestPriceAndDocuments(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	shipment := buy(t, s)
	require.Equal(t, shipment["easyship_shipment_id"], s.Entries()[0].LabelID)
	for _, rate := range shipment["rates"].([]any) {
		ours := simtest.At(rate, "courier_id") == simtest.At(shipment, "courier", "id")
		price := simtest.At(rate, "total_charge").(float64)
		require.Equal(t, ours, price > 6.449 && price < 6.451)
	}
	require.InDelta(t, 1.45, simtest.At(shipment, "parcels", 0, "total_actual_weight"), 0)
	require.Equal(t, "label", simtest.At(shipment, "shipping_documents", 1, "category"), "the first is another document")
	require.NotEmpty(t, simtest.At(shipment, "shipping_documents", 1, "base64_encoded_strings", 0))

	_, _, resp := s.Send(t, buyRequest(t, s, strings.Replace(validOrder, "zpl", "url", 1)))
	document := simtest.At(resp, "shipment", "shipping_documents", 1)
	require.Empty(t, simtest.At(document, "base64_encoded_strings"))
	path, ours := strings.CutPrefix(simtest.At(document, "url").(string), s.URL)
	require.True(t, ours)
	_, file := s.CallRaw(t, "GET", path, "")
	require.True(t, strings.HasPrefix(string(file), "%PDF"))
}

func TestKey(t *testing.T) {
	t.Parallel()

	t.Run("SuccessIsReplayedWhateverTheBody", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		first := buy(t, s, keyHeader, "k1")
		require.Equal(t, first, buy(t, s, keyHeader, "k1"))
		other := strings.Replace(validOrder, "1.45", "2.45", 1)
		_, _, resp := s.Send(t, buyRequest(t, s, other, keyHeader, "k1"))
		require.Equal(t, first, resp["shipment"], "it is for the first body's weight")
		require.Len(t, s.Entries(), 1)
	})
	t.Run("SuccessIsReplayedAfterCancellation", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		first := buy(t, s, keyHeader, "k1")
		status, _ := s.Call(t, "POST", "/easyship/2023-01/shipments/"+s.Entries()[0].LabelID+"/cancel", "")
		require.Equal(t, 200, status)
		require.Equal(t, first, buy(t, s, keyHeader, "k1"))
	})
	t.Run("FailureIsReplayedForItsWindow", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, func(c *simulator.Config) { c.Faults.KeyWindowMS = 1000 })
		for _, fault := range []simulator.Fault{simulator.Refuse, simulator.ErrorBeforeCharge, simulator.ErrorAfterCharge, simulator.ChargeLate} {
			key := string(fault)
			require.NoError(t, s.SetFaults(simulator.Faults{KeyWindowMS: 1000, Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
			first, _, resp := s.Send(t, buyRequest(t, s, validOrder, keyHeader, key))
			again, _, replayed := s.Send(t, buyRequest(t, s, validOrder, keyHeader, key))
			require.GreaterOrEqual(t, first, 400)
			require.Equal(t, first, again)
			require.Equal(t, resp, replayed, "with the request id of the first")
		}
		buy(t, s, keyHeader, "another")
		s.Advance(time.Second)
		buy(t, s, keyHeader, string(simulator.Refuse))
	})
	t.Run("RateLimitComesBeforeTheKey", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, func(c *simulator.Config) { c.Faults.Rules = []simulator.Rule{{Fault: simulator.RateLimited, Count: 1}} })
		status, header, _ := s.Send(t, buyRequest(t, s, validOrder, keyHeader, "k1"))
		require.Equal(t, 429, status)
		require.Equal(t, "0", header.Get("X-Ratelimit-Remaining"))
		buy(t, s, keyHeader, "k1")
	})
	t.Run("OtherModesIgnoreIt", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, func(c *simulator.Config) { c.Faults.Mode = simulator.Lookup })
		require.NoError(t, s.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.Refuse, Count: 1}}}))
		status, _, _ := s.Send(t, buyRequest(t, s, validOrder, keyHeader, "k1"))
		require.Equal(t, 422, status)
		buy(t, s, keyHeader, "k1")
		buy(t, s, keyHeader, "k1")
		require.Len(t, s.Entries(), 2)
	})
}

func TestListPages(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	var ids []any
	for range 3 {
		ids = append(ids, buy(t, s)["easyship_shipment_id"])
	}
	s.Send(t, buyRequest(t, s, strings.Replace(validOrder, "REF1", "REF2", 1)))
	_, first := listPage(t, s, "platform_order_number=REF1&per_page=2")
	require.Equal(t, ids[2], simtest.At(first, "shipments", 0, "easyship_shipment_id"), "newest first")
	require.Empty(t, simtest.At(first, "shipments", 0, "shipping_documents"))
	_, query, _ := strings.Cut(simtest.At(first, "meta", "pagination", "next").(string), "?")
	_, second := listPage(t, s, query)
	require.Equal(t, ids[0], simtest.At(second, "shipments", 0, "easyship_shipment_id"))
	require.Nil(t, simtest.At(second, "meta", "pagination", "next"))
	status, _ := listPage(t, s, "platform_order_number=REF1&per_page=2&page=3")
	require.Equal(t, 400, status, "there is no third page")
	status, none := listPage(t, s, "platform_order_number=NONE")
	require.Equal(t, 200, status)
	require.Empty(t, none["shipments"])

	path := "/easyship/2023-01/shipments/" + ids[0].(string)
	_, _, one := s.Do(t, "GET", path, "")
	require.NotEmpty(t, simtest.At(one, "shipment", "shipping_documents", 1, "base64_encoded_strings"))
	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Blind}))
	for _, path := range []string{path, "/easyship/2023-01/shipments"} {
		status, _, resp := s.Do(t, "GET", path, "")
		require.Equal(t, 404, status)
		require.Equal(t, "resource_not_found", simtest.At(resp, "error", "code"))
	}
}

func TestCancel(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := buy(t, s)["easyship_shipment_id"].(string)
	for _, tt := range []struct {
		id   string
		want int
	}{{id, 200}, {id, 422}, {"ESUS0", 404}} {
		status, _, _ := s.Do(t, "POST", "/easyship/2023-01/shipments/"+tt.id+"/cancel", "")
		require.Equal(t, tt.want, status)
	}
	require.Len(t, s.Entries(), 2)
	_, _, shown := s.Do(t, "GET", "/easyship/2023-01/shipments/"+id, "")
	require.Equal(t, "voided", simtest.At(shown, "shipment", "label_state"))
}

func TestToken(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "sand_k" })
	for header, want := range map[string]int{"": 401, "Bearer wrong": 401, "Bearer sand_k": 200} {
		status, _, _ := s.Do(t, "GET", "/easyship/2023-01/account", "", "Authorization", header)
		require.Equal(t, want, status)
	}
	status, _, resp := s.Send(t, buyRequest(t, s, validOrder, keyHeader, "k1"))
	require.Equal(t, 401, status)
	require.Equal(t, "invalid_token", simtest.At(resp, "error", "code"))
	buy(t, s, keyHeader, "k1", "Authorization", "Bearer sand_k")
}

func TestRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, change := range map[string][2]string{
		"UnknownField":   {`"parcels"`, `"weight_g": 1450, "parcels"`},
		"NotBought":      {`"buy_label": true`, `"buy_label": false`},
		"Asynchronous":   {`"buy_label_synchronous": true`, `"buy_label_synchronous": false`},
		"NoCourier":      {"01563646-58c1-4607-8fe0-cae3e33c0001", "ground"},
		"UnknownFormat":  {"zpl", "gif"},
		"UnknownUnit":    {`"kg"`, `"KG"`},
		"NoItems":        {`"items": [`, `"items": [], "x": [`},
		"ZeroValue":      {`"declared_customs_value": 1`, `"declared_customs_value": 0`},
		"LongLine":       {`"line_1": "S"`, `"line_1": "` + strings.Repeat("S", 36) + `"`},
		"NoName":         {`"contact_name": "N"`, `"contact_name": ""`},
		"NoDestination":  {"destination_address", "sender_address"},
		"LongCountry":    {`"US"`, `"USA"`},
		"WeightIsText":   {"1.45", `"1.45"`},
		"EmptyBox":       {`"height": 12`, `"height": 0`},
		"NotJSON":        {`{"origin_address"`, `{{"origin_address"`},
		"NoDescription":  {`"description": "Goods"`, `"description": ""`},
		"ZeroQuantity":   {`"quantity": 1`, `"quantity": 0`},
		"NoCategory":     {`"category": "fashion", `, ""},
		"UnknownLengths": {`"cm"`, `"mm"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, _, resp := s.Send(t, buyRequest(t, s, strings.Replace(validOrder, change[0], change[1], 1)))
			require.Contains(t, []int{400, 422}, status)
			require.NotEmpty(t, simtest.At(resp, "error", "details", 0))
		})
	}
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}
