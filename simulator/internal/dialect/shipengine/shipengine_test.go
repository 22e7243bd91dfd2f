package shipengine_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

const (
	party      = `{"name": "N", "address_line1": "S", "city_locality": "C", "state_province": "NV", "postal_code": "89501", "country_code": "US"}`
	validOrder = `{"shipments": [{"external_shipment_id": "REF1", "carrier_id": "se-123890", "service_code": "usps_ground_advantage",
		"ship_to": ` + party + `, "ship_from": ` + party + `,
		"packages": [{"weight": {"value": 51.2, "unit": "ounce"}, "dimensions": {"unit": "inch", "length": 11.9, "width": 7.9, "height": 4.8}}]}]}`
)

func create(t *testing.T, s *simtest.Server, reference string) (id string) {
	t.Helper()
	body := strings.Replace(validOrder, "REF1", reference, 1)
	status, _, resp := s.Do(t, "POST", "/shipengine/v1/shipments", body)
	require.Equal(t, 200, status, "%v", resp)
	require.Equal(t, false, resp["has_errors"])
	require.Empty(t, simtest.At(resp, "shipments", 0, "errors"))
	return simtest.At(resp, "shipments", 0, "shipment_id").(string)
}

func buyRequest(t *testing.T, s *simtest.Server, id, body string) *http.Request {
	t.Helper()
	return s.Request(t, "POST", "/shipengine/v1/labels/shipment/"+id, body)
}

func buy(t *testing.T, s *simtest.Server, id string) map[string]any {
	t.Helper()
	status, _, resp := s.Send(t, buyRequest(t, s, id, `{"label_format": "zpl", "label_layout": "4x6"}`))
	require.Equal(t, 200, status, "%v", resp)
	return resp
}

func TestFaults(t *testing.T) {
	t.Parallel()
	simtest.RunFaults(t, simulator.Lookup, simtest.Dialect{
		Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
			t.Helper()
			return buyRequest(t, s, create(t, s, reference), `{}`)
		},
		Reference: func(a map[string]any) any { return a["external_shipment_id"] },
		Tracking:  func(a map[string]any) any { return a["tracking_number"] },
		Status:    200, Refused: 400, Late: 504,
		Lookup: func(t *testing.T, s *simtest.Server, reference string) int {
			t.Helper()
			_, _, list := s.Do(t, "GET", "/shipengine/v1/labels", "")
			status, _, _ := s.Do(t, "GET", "/shipengine/v1/labels/external_shipment_id/"+reference, "")
			require.Equal(t, len(list["labels"].([]any)) == 1, status == 200)
			return len(list["labels"].([]any))
		},
	})
}

func TestExternalIDIsUnique(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := create(t, s, "REF1")
	again := func() {
		status, _, resp := s.Do(t, "POST", "/shipengine/v1/shipments", validOrder)
		require.Equal(t, 400, status)
		require.Equal(t, "identifier_conflict", simtest.At(resp, "errors", 0, "error_code"))
		_, _, found := s.Do(t, "GET", "/shipengine/v1/shipments/external_shipment_id/REF1", "")
		require.Equal(t, id, found["shipment_id"])
	}
	again()
	require.Empty(t, s.Entries(), "a shipment costs nothing")
	buy(t, s, id)
	unsold := create(t, s, "REF2")
	s.Restart(t)
	again()
	status, _, _ := s.Send(t, buyRequest(t, s, unsold, `{}`))
	require.Equal(t, 200, status, "prepared shipments survive a restart")
	require.Equal(t, strings.Repeat("R", 50), func() any {
		made := create(t, s, strings.Repeat("R", 60))
		_, _, found := s.Do(t, "GET", "/shipengine/v1/shipments/"+made, "")
		return found["external_shipment_id"]
	}(), "a long id is truncated")
}

func TestLabel(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := create(t, s, "REF1")
	label := buy(t, s, id)
	require.Equal(t, label["label_id"], s.Entries()[0].LabelID)
	require.InDelta(t, 6.45, simtest.At(label, "shipment_cost", "amount"), 0.0001)
	require.Equal(t, "usd", simtest.At(label, "shipment_cost", "currency"))
	require.Equal(t, "completed", label["status"])
	for _, path := range []string{label["label_id"].(string), "external_shipment_id/REF1"} {
		_, _, found := s.Do(t, "GET", "/shipengine/v1/labels/"+path, "")
		require.Equal(t, label, found)
	}
	_, _, shipment := s.Do(t, "GET", "/shipengine/v1/shipments/"+id, "")
	require.Equal(t, "label_purchased", shipment["shipment_status"])

	for field, prefix := range map[string]string{"href": "^XA", "pdf": "%PDF", "png": "\x89PNG"} {
		path, ours := strings.CutPrefix(simtest.At(label, "label_download", field).(string), s.URL)
		require.True(t, ours)
		status, file := s.CallRaw(t, "GET", path, "")
		require.Equal(t, 200, status)
		require.True(t, strings.HasPrefix(string(file), prefix))
	}
	_, _, inline := s.Send(t, buyRequest(t, s, id, `{"label_download_type": "inline"}`))
	require.Contains(t, simtest.At(inline, "label_download", "href"), "data:application/pdf;base64,")
	require.Len(t, s.Entries(), 2, "a shipment can be bought again")
}

func TestListPages(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := create(t, s, "REF1")
	var ids []any
	for range 3 {
		ids = append(ids, buy(t, s, id)["label_id"])
	}
	buy(t, s, create(t, s, "REF2"))
	list := func(query string) (found []any, next any) {
		_, _, page := s.Do(t, "GET", "/shipengine/v1/labels?"+query, "")
		for _, label := range page["labels"].([]any) {
			found = append(found, simtest.At(label, "label_id"))
		}
		return found, simtest.At(page, "links", "next", "href")
	}
	found, next := list("shipment_id=" + id + "&page_size=2")
	require.Equal(t, []any{ids[2], ids[1]}, found, "newest first")
	_, query, _ := strings.Cut(next.(string), "?")
	found, next = list(query)
	require.Equal(t, []any{ids[0]}, found)
	require.Empty(t, next)
	found, _ = list("page=9")
	require.Empty(t, found)
	found, _ = list("sort_dir=asc&shipment_id=" + id)
	require.Equal(t, ids, found)

	status, _, _ := s.Do(t, "GET", "/shipengine/v1/labels?page=0", "")
	require.Equal(t, 400, status)
	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Blind}))
	for _, path := range []string{"labels", "labels/external_shipment_id/REF1", "shipments/external_shipment_id/REF1", "shipments/" + id} {
		status, _, _ = s.Do(t, "GET", "/shipengine/v1/"+path, "")
		require.Equal(t, 404, status, path)
	}
}

func TestVoid(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := buy(t, s, create(t, s, "REF1"))["label_id"].(string)
	void := func(id string) (int, map[string]any) {
		status, _, resp := s.Do(t, "PUT", "/shipengine/v1/labels/"+id+"/void", "")
		return status, resp
	}
	status, resp := void(id)
	require.Equal(t, 200, status)
	require.Equal(t, true, resp["approved"])
	status, resp = void(id)
	require.Equal(t, 200, status)
	require.Equal(t, false, resp["approved"])
	require.Equal(t, "label_already_voided", resp["reason_code"])
	status, _ = void("se-none")
	require.Equal(t, 404, status)
	_, _, label := s.Do(t, "GET", "/shipengine/v1/labels/"+id, "")
	require.Equal(t, "voided", label["status"])
	require.Equal(t, true, label["voided"])
}

func TestAPIKey(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "TEST_k" })
	for key, want := range map[string]int{"": 401, "wrong": 401, "TEST_k": 200} {
		status, _, resp := s.Do(t, "GET", "/shipengine/v1/carriers", "", "API-Key", key)
		require.Equal(t, want, status)
		require.NotEmpty(t, resp["request_id"])
	}
}

func TestRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, change := range map[string][2]string{
		"NotJSON":        {`{"shipments"`, `{{"shipments"`},
		"NoShipment":     {`"shipments": [`, `"shipments": [], "x": [`},
		"UnknownField":   {`"carrier_id"`, `"weight_g": 1450, "carrier_id"`},
		"NoCarrier":      {"se-123890", ""},
		"UnknownService": {"usps_ground_advantage", "GroundAdvantage"},
		"NoUnit":         {`, "unit": "ounce"`, ""},
		"PluralUnit":     {"ounce", "ounces"},
		"WeightIsText":   {"51.2", `"51.2"`},
		"NoWeight":       {"51.2", "0"},
		"TooHeavy":       {`51.2, "unit": "ounce"`, `151, "unit": "pound"`},
		"NoName":         {`"name": "N", `, ""},
		"NoState":        {`"state_province": "NV", `, ""},
		"LongCountry":    {`"US"`, `"USA"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			body := strings.Replace(validOrder, change[0], change[1], 1)
			status, _, resp := s.Do(t, "POST", "/shipengine/v1/shipments", body)
			require.Equal(t, 400, status)
			require.NotEmpty(t, simtest.At(resp, "errors", 0, "error_code"))
		})
	}
	t.Run("Purchase", func(t *testing.T) {
		t.Parallel()
		id := create(t, s, "REF9")
		for _, body := range []string{`{"label_format": "gif"}`, `{"label_download_type": "mail"}`, `{"x": 1}`, ``} {
			status, _, _ := s.Send(t, buyRequest(t, s, id, body))
			require.Equal(t, 400, status)
		}
	})
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}
