package easypost_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

const validOrder = `{"shipment": {"reference": "REF1",
	"to_address": {"name": "N", "street1": "S", "city": "C", "state": "NV", "zip": "89501", "country": "US"},
	"from_address": {"company": "D", "street1": "S", "city": "C", "zip": "89501", "country": "US"},
	"parcel": {"length": 11.8, "width": "7.9", "height": 4.8, "weight": 51.2},
	"options": {"label_format": "ZPL"}}}`

func orderWith(reference string) string { return strings.Replace(validOrder, "REF1", reference, 1) }

// create creates a shipment and returns its id and the id of a service's rate.
func create(t *testing.T, s *simtest.Server, reference, service string) (id, rate string) {
	t.Helper()
	status, _, made := s.Do(t, "POST", "/easypost/v2/shipments", orderWith(reference))
	require.Equal(t, 201, status, "%v", made)
	for _, offer := range made["rates"].([]any) {
		if simtest.At(offer, "service") == service {
			return made["id"].(string), simtest.At(offer, "id").(string)
		}
	}
	t.Fatal("the service is not offered")
	return "", ""
}

func buyRequest(t *testing.T, s *simtest.Server, id, rate string) *http.Request {
	t.Helper()
	return s.Request(t, "POST", "/easypost/v2/shipments/"+id+"/buy", `{"rate": {"id": "`+rate+`"}}`)
}

func buy(t *testing.T, s *simtest.Server, reference string) (id string) {
	t.Helper()
	id, rate := create(t, s, reference, "GroundAdvantage")
	status, _, resp := s.Send(t, buyRequest(t, s, id, rate))
	require.Equal(t, 200, status, "%v", resp)
	return id
}

func TestFaults(t *testing.T) {
	t.Parallel()
	simtest.RunFaults(t, simulator.Lookup, simtest.Dialect{
		Order: func(t *testing.T, s *simtest.Server, reference string) *http.Request {
			t.Helper()
			id, rate := create(t, s, reference, "GroundAdvantage")
			return buyRequest(t, s, id, rate)
		},
		Reference: func(a map[string]any) any { return a["reference"] },
		Tracking:  func(a map[string]any) any { return a["tracking_code"] },
		Status:    200, Refused: 422, Late: 422,
		Lookup: func(t *testing.T, s *simtest.Server, reference string) int {
			t.Helper()
			_, _, byReference := s.Do(t, "GET", "/easypost/v2/shipments/"+reference, "")
			_, _, list := s.Do(t, "GET", "/easypost/v2/shipments?purchased=true", "")
			require.Equal(t, byReference["postage_label"] != nil, len(list["shipments"].([]any)) == 1)
			return len(list["shipments"].([]any))
		},
	})
}

func TestTwoSteps(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Faults.Mode = simulator.Lookup })
	_, _, made := s.Do(t, "POST", "/easypost/v2/shipments", validOrder)
	require.Nil(t, made["postage_label"])
	require.Nil(t, made["tracking_code"])
	require.Empty(t, s.Entries(), "a shipment costs nothing")

	id, rate := create(t, s, "REF1", "Priority")
	_, _, bought := s.Send(t, buyRequest(t, s, id, rate))
	charge := s.Entries()[0]
	require.EqualValues(t, 1500+90, charge.AmountCents, "51.2 ounces are more than a kilogram")
	require.Equal(t, id, bought["id"])
	require.Equal(t, "15.90", simtest.At(bought, "selected_rate", "rate"))
	require.Equal(t, "15.90000", simtest.At(bought, "fees", 1, "amount"))
	require.Equal(t, "Priority", simtest.At(bought, "selected_rate", "service"))
	require.InDelta(t, 51.2, simtest.At(bought, "parcel", "weight"), 0)

	status, _, again := s.Send(t, buyRequest(t, s, id, rate))
	require.Equal(t, 422, status)
	require.Equal(t, "SHIPMENT.POSTAGE.EXISTS", simtest.At(again, "error", "code"))
	other, _ := create(t, s, "REF1", "Priority")
	status, _, _ = s.Send(t, buyRequest(t, s, other, rate))
	require.Equal(t, 404, status, "the rate is of another shipment")
	require.Len(t, s.Entries(), 1)

	_, _, found := s.Do(t, "GET", "/easypost/v2/shipments/"+id, "")
	require.Equal(t, bought, found)
	_, _, newest := s.Do(t, "GET", "/easypost/v2/shipments/REF1", "")
	require.Equal(t, other, newest["id"], "a reference is not unique")
}

func TestSellsAShipmentOnce(t *testing.T) {
	t.Parallel()

	t.Run("ToManyAtOnce", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, nil)
		id, rate := create(t, s, "REF1", "Priority")
		var wg sync.WaitGroup
		var bought, refused atomic.Int64
		for range 16 {
			req := buyRequest(t, s, id, rate)
			wg.Go(func() {
				switch status, _, _ := s.Send(t, req); status {
				case 200:
					bought.Add(1)
				case 422:
					refused.Add(1)
				}
			})
		}
		wg.Wait()
		require.Len(t, s.Entries(), 1)
		require.EqualValues(t, 1, bought.Load())
		require.EqualValues(t, 15, refused.Load())
	})
	t.Run("ToALateCharge", func(t *testing.T) {
		t.Parallel()
		s := simtest.New(t, func(c *simulator.Config) {
			c.Faults = simulator.Faults{LateMS: 3_600_000, Rules: []simulator.Rule{{Fault: simulator.ChargeLate, Count: 1}}}
		})
		id, rate := create(t, s, "REF1", "Priority")
		for _, want := range []int{422, 200} {
			status, _, _ := s.Send(t, buyRequest(t, s, id, rate))
			require.Equal(t, want, status)
		}
		s.Stop() // Completes the late charge.
		require.Len(t, s.Entries(), 1, "the late charge finds the shipment sold")
	})
}

func TestOneCall(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	body := strings.Replace(validOrder, `"options"`, `"service": "Express", "carrier_accounts": ["ca_1"], "options"`, 1)
	status, _, bought := s.Do(t, "POST", "/easypost/v2/shipments", body)
	require.Equal(t, 201, status)
	require.Equal(t, "ca_1", simtest.At(bought, "selected_rate", "carrier_account_id"))
	require.Len(t, s.Entries(), 1)
}

func TestLabel(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := buy(t, s, "REF1")
	_, _, shown := s.Do(t, "GET", "/easypost/v2/shipments/"+id+"/label?file_format=PDF", "")
	for url, prefix := range map[any]string{
		simtest.At(shown, "postage_label", "label_url"):     "^XA",
		simtest.At(shown, "postage_label", "label_pdf_url"): "%PDF",
	} {
		path, ours := strings.CutPrefix(url.(string), s.URL)
		require.True(t, ours)
		status, file := s.CallRaw(t, "GET", path, "")
		require.Equal(t, 200, status)
		require.True(t, strings.HasPrefix(string(file), prefix))
		status, _ = s.CallRaw(t, "GET", path, "", "Authorization", "Basic abc")
		require.Equal(t, 400, status, "credentials do not go to the files")
	}
}

func TestListPages(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	var bought []string
	for _, reference := range []string{"REF1", "REF2", "REF3"} {
		bought = append(bought, buy(t, s, reference))
		s.Advance(time.Minute)
	}
	create(t, s, "REF4", "Priority")
	list := func(query string) (ids []any, more any) {
		_, _, page := s.Do(t, "GET", "/easypost/v2/shipments?"+query, "")
		for _, shipment := range page["shipments"].([]any) {
			ids = append(ids, simtest.At(shipment, "id"))
		}
		return ids, page["has_more"]
	}
	ids, more := list("purchased=true&page_size=2")
	require.Equal(t, []any{bought[2], bought[1]}, ids, "newest first")
	require.Equal(t, true, more)
	ids, more = list("page_size=2&before_id=" + bought[1])
	require.Equal(t, []any{bought[0]}, ids)
	require.Equal(t, false, more)
	ids, _ = list("purchased=false")
	require.Len(t, ids, 4)
	ids, _ = list("start_datetime=" + simtest.Epoch().Add(time.Minute).Format(time.RFC3339))
	require.Len(t, ids, 2)
	days := func(n int) string { return simtest.Epoch().AddDate(0, 0, n).Format(time.RFC3339) }
	ids, _ = list("start_datetime=" + days(-40))
	require.Empty(t, ids, "without an end the list covers a month from its start")
	ids, _ = list("end_datetime=" + days(40))
	require.Empty(t, ids, "without a start the list covers a month before its end")
	ids, _ = list("start_datetime=" + days(-40) + "&end_datetime=" + days(40))
	require.Len(t, ids, 3)
	s.Advance(60 * 24 * time.Hour)
	ids, _ = list("")
	require.Empty(t, ids, "without a start the list looks back a month")

	status, _, _ := s.Do(t, "GET", "/easypost/v2/shipments?page_size=101", "")
	require.Equal(t, 422, status)
	require.NoError(t, s.SetFaults(simulator.Faults{Mode: simulator.Blind}))
	for _, path := range []string{"", "/REF1", "/" + bought[0]} {
		status, _, resp := s.Do(t, "GET", "/easypost/v2/shipments"+path, "")
		require.Equal(t, 404, status)
		require.Equal(t, "NOT_FOUND", simtest.At(resp, "error", "code"))
	}
}

func TestRefund(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	id := buy(t, s, "REF1")
	for _, want := range []string{"submitted", "refunded"} {
		status, _, resp := s.Do(t, "POST", "/easypost/v2/shipments/"+id+"/refund", "null")
		require.Equal(t, 200, status)
		require.Equal(t, want, resp["refund_status"])
	}
	require.Len(t, s.Entries(), 2)
	_, _, found := s.Do(t, "GET", "/easypost/v2/shipments/"+id, "")
	require.Equal(t, "refunded", found["refund_status"])

	unbought, _ := create(t, s, "REF2", "Priority")
	for path, want := range map[string]int{unbought: 422, "shp_none": 404} {
		status, _, _ := s.Do(t, "POST", "/easypost/v2/shipments/"+path+"/refund", "")
		require.Equal(t, want, status)
	}
}

func TestPreparedShipmentsSurviveRestart(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	sold := buy(t, s, "REF1")
	unsold, rate := create(t, s, "REF2", "Priority")
	s.Restart(t)
	_, _, found := s.Do(t, "GET", "/easypost/v2/shipments/"+sold, "")
	require.Equal(t, s.Entries()[0].TrackingNo, found["tracking_code"])
	status, _, _ := s.Send(t, buyRequest(t, s, unsold, rate))
	require.Equal(t, 200, status)
}

func TestRejectsInvalidOrders(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, body := range map[string]string{
		"NotJSON":       "{",
		"NoShipment":    "{}",
		"UnknownField":  strings.Replace(validOrder, `"parcel"`, `"weight_g": 1450, "parcel"`, 1),
		"Grams":         strings.Replace(validOrder, "51.2", "14500", 1),
		"NoWeight":      strings.Replace(validOrder, `, "weight": 51.2`, "", 1),
		"ZeroWeight":    strings.Replace(validOrder, "51.2", "0", 1),
		"ManyDecimals":  strings.Replace(validOrder, "51.2", "51.147", 1),
		"TwoSides":      strings.Replace(validOrder, `"length": 11.8, `, "", 1),
		"UnknownFormat": strings.Replace(validOrder, "ZPL", "GIF", 1),
		"NoName":        strings.Replace(validOrder, `"name": "N", `, "", 1),
		"NoZip":         strings.Replace(validOrder, `"zip": "89501", `, "", 1),
		"NoSender":      strings.Replace(validOrder, "from_address", "buyer_address", 1),
		"NoAccounts":    strings.Replace(validOrder, `"options"`, `"service": "Express", "options"`, 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, _, resp := s.Do(t, "POST", "/easypost/v2/shipments", body)
			require.Equal(t, 422, status)
			require.NotEmpty(t, simtest.At(resp, "error", "errors", 0, "field"))
		})
	}
	t.Cleanup(func() { require.Empty(t, s.Entries()) })
}

func TestAPIKey(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Secret = "EZTK" })
	for _, credentials := range [][2]string{{"", ""}, {"wrong", ""}, {"EZTK", "password"}} {
		req := s.Request(t, "GET", "/easypost/v2/shipments", "")
		req.SetBasicAuth(credentials[0], credentials[1])
		status, _, resp := s.Send(t, req)
		require.Equal(t, 401, status)
		require.NotEmpty(t, simtest.At(resp, "error", "code"))
	}
	req := s.Request(t, "GET", "/easypost/v2/shipments", "")
	req.SetBasicAuth("EZTK", "")
	status, _, _ := s.Send(t, req)
	require.Equal(t, 200, status)
}
