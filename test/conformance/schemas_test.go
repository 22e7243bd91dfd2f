package conformance

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

// specs maps each vendor file to the path under which the simulator serves it. EasyPost and Easyship
// publish none.
var specs = map[string]string{
	"usps/domestic-labels.yaml": "/usps/labels/v3", "usps/international-labels.yaml": "/usps/international-labels/v3",
	"usps/payments.yaml": "/usps/payments/v3", "usps/shipping-options.yaml": "/usps/shipments/v3",
	upsShipping: "/ups/api", "ups/Rating.yaml": "/ups/api",
	"fedex/ship-api.json": "/fedex", "fedex/rate-api.json": "/fedex", "shipengine/openapi.yaml": "/shipengine",
}

// traffic quotes, buys, finds, fetches and voids a label with every option that the account offers.
func traffic(t *testing.T, kind string) []accounts.Exchange {
	t.Helper()
	set := accounts.Start(t, "A12345, COMMON, class: blind", "A12345, COMMON, class: lookup, lookup_processing: 1s", withHub[0], withHub[1])
	c, inPNG, unnamed := set.Adapter(kind), plain(kind), plain(kind)
	inPNG.Format, unnamed.Service = carrier.PNG, ""
	_, err := c.Rates(t.Context(), unnamed)
	require.NoError(t, err)
	shipments := []carrier.Shipment{inPNG, plain(kind)}
	confirmed(&shipments[1])
	for _, o := range options {
		if s, problems := o.normalized(set, kind); len(problems) == 0 {
			shipments = append(shipments, s)
		}
	}
	cases := slices.Concat(declaredGoods, lowCost, returnAddresses, revisedPlaces, otherPlaces, fitted)
	for _, o := range revision4 {
		cases = append(cases, o.orderCase)
	}
	for _, o := range cases {
		if o.account == kind && !o.refused() {
			s, _ := o.normalized(set)
			shipments = append(shipments, s)
		}
	}
	for _, s := range shipments {
		unnamed = s
		unnamed.Service = ""
		_, err := c.Rates(t.Context(), unnamed)
		require.NoError(t, err)
		_, err = c.Rates(t.Context(), s)
		require.NoError(t, err)
		label := bought(t, set.Buy(t.Context(), kind, s))
		_, _ = c.Find(t.Context(), carrier.Query{Reference: label.Reference, Shipment: s})
		document(t, c, label, s.Format)
		c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID})
	}
	for _, fault := range []simulator.Fault{simulator.Refuse, simulator.OutOfFunds, simulator.AccountRefused} {
		buyWith(t, set, kind, fault)
	}
	return set.Exchanges()
}

func TestVendorSchemas(t *testing.T) {
	t.Parallel()
	for file, prefix := range specs {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			s, requests, responses := loadSpec(t, file), 0, 0
			violations := map[string]error{}
			for _, e := range traffic(t, vendorOf(file)) {
				route := s.route(e.Method, strings.TrimPrefix(e.Path, prefix))
				if route == "" {
					continue
				}
				check := func(body []byte, part ...string) {
					if err := s.validate(t, body, route, e.Method, part...); err != nil {
						violations[fmt.Sprint(e.Method, " ", route, part)] = err
					}
				}
				if len(e.Request) > 0 {
					requests++
					check(e.Request, "requestBody")
					misspelt := append([]byte(`{"misspelt": 1,`), e.Request[1:]...)
					require.Error(t, s.validate(t, misspelt, route, e.Method, "requestBody"), "the schema of %s accepts anything", route)
				}
				responses++
				check(e.Response, "responses", strconv.Itoa(e.Status))
			}
			for where, err := range violations {
				t.Errorf("%s: %v", where, err)
			}
			require.Positive(t, requests)
			t.Logf("validated %d requests and %d responses", requests, responses)
		})
	}
}
