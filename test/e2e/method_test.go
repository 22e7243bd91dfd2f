package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func TestOneMethodServesEveryKindOfParcel(t *testing.T) {
	t.Parallel()
	boxes := map[string]*carrierBox{}
	var entries []string
	for _, name := range []string{"usps", "ups", "fedex"} {
		boxes[name] = startCarrier(t, simulator.Faults{Mode: realCarriers[name].mode}, hooks{})
		entries = append(entries, realCarriers[name].yaml(name, boxes[name].url, time.Second))
	}
	s := newStack(t, nil, settings{env: []string{"CARRIER_SECRET=s3cret"}, carriers: testfile.Temp(t, "methods.yaml", testfile.Read(t, writeEntries(t, "ups", entries...))+`
methods:
  standard:
    choices: &choices
      - {carrier: fedex, service: FEDEX_GROUND}
      - {carrier: ups, service: ground}
      - {carrier: usps, service: USPS_GROUND_ADVANTAGE}
      - {carrier: usps, service: PRIORITY_MAIL}
      - {carrier: usps, service: PRIORITY_MAIL_INTERNATIONAL}
  cheap: {strategy: cheapest, choices: *choices}
  quick: {strategy: cheapest, max_transit_days: 2, choices: *choices}
`)})
	s.startAPI()
	s.startPatientWorker()

	const shipment = `"weight_g": 2000, "dimensions_mm": {"length": 300, "width": 200, "height": 100}, "ship_to": {"name": "Ada Jones",
		"phone": "5035550142", "street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}`
	parcels := map[string][]string{
		"home":  {`"US"`, `"US", "residential": true`},
		"box":   {"12 Elm Street", "PO Box 12"},
		"heavy": {"2000", "40000"},
		"export": {`"Portland", "state": "OR", "postal_code": "97205", "country": "US"}`, `"Ottawa", "state": "ON", "postal_code": "K1A 0B1", "country": "CA"},
			"customs": {"contents": "merchandise", "currency": "USD", "export_filing": {"exemption": "30.36"}, "items": [
			{"description": "Cotton jumper", "quantity": 2, "unit_value_cents": 4000, "net_weight_g": 400, "hs_code": "6110.20", "origin": "PT"}]}`},
	}
	want := []string{
		"cheap box: usps USPS_GROUND_ADVANTAGE", "cheap export: fedex FEDEX_GROUND", "cheap heavy: fedex FEDEX_GROUND", "cheap home: ups 03",
		"quick box: usps PRIORITY_MAIL", "quick export: fedex FEDEX_GROUND", "quick heavy: fedex FEDEX_GROUND", "quick home: usps PRIORITY_MAIL",
		"standard box: usps USPS_GROUND_ADVANTAGE", "standard export: fedex FEDEX_GROUND", "standard heavy: fedex FEDEX_GROUND", "standard home: ups 03",
	}
	for i, outcome := range want {
		key, _, _ := strings.Cut(outcome, ":")
		method, parcel, _ := strings.Cut(key, " ")
		body := fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "method": %q, %s}`, i+1, method, strings.NewReplacer(parcels[parcel]...).Replace(shipment))
		a, err := s.submit(t.Context(), order{key: method + "-" + parcel, body: body})
		require.NoError(t, err)
		require.Equal(t, http.StatusAccepted, a.status, "%s: %s", key, a.body)
	}
	s.awaitSettled()
	require.Equal(t, want, testdb.Column[string](t, s.db, `
		SELECT replace(i.idem_key, '-', ' ') || ': ' || l.carrier || ' ' || l.service FROM label_intents AS i JOIN labels AS l USING (intent_id) ORDER BY i.order_id`))
	require.Equal(t, len(want), len(boxes["usps"].charges())+len(boxes["ups"].charges())+len(boxes["fedex"].charges()))
}
