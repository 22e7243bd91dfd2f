package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/test/accounts"
)

func TestNormalisationIsShownAndNotFingerprinted(t *testing.T) {
	t.Parallel()
	b := setup(t)
	to := func(changes ...string) string {
		return edit(someAddress(), append([]string{"state", `"Nevada"`, "name", `"Ada  Jones"`}, changes...)...)
	}
	id := b.accepted(t, orderWith("k", "ship_to", to()))
	require.Contains(t, b.get(t, intentsPath+"/"+id.String()).body, `"normalized":["/ship_to/name","/ship_to/state"]`)
	b.post(t, orderWith("k", "ship_to", to())).requireProblem(t, problem.RequestInProgress)
	for _, field := range [][2]string{
		{"ship_to", to("state", `"NV"`)},
		{"ship_to", to("residential", "false")},
		{"signature", `"adult"`},
		{"references", `["a"]`},
		{"weight_g", "1450.5"},
	} {
		b.post(t, orderWith("k", "ship_to", to(), field[0], field[1])).requireProblem(t, problem.IdempotencyKeyReused)
	}
}

func TestRates(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	b := setup(t, func(a *api) { a.carriers = set.Catalog })
	quote := func(changes ...string) answer {
		body := edit(map[string]string{
			"weight_g": "1450", "dimensions_mm": edit(someDimensions()),
			"ship_to": edit(someAddress(), "phone", `"5035550142"`, "email", `"ada@example.org"`),
		}, changes...)
		return b.do(t, http.MethodPost, "/v1/rates", body, header("Content-Type", "application/json"))
	}
	set.Respond("/fedex/rate", http.StatusInternalServerError, nil)
	set.Respond("/ups/api/rating", http.StatusTooManyRequests, nil)
	set.Respond("/usps/shipments", http.StatusForbidden, nil)
	got := gjson.Parse(quote("signature", `"adult"`).body)
	require.JSONEq(t, `[["easyship","invalid_shipment"],["fedex","carrier_error"],["ups","throttled"],["usps","not_supported"]]`, got.Get("errors.#.[carrier,code]").Raw)
	require.JSONEq(t, `{"carrier":"easypost","service":"GroundAdvantage","service_name":"GroundAdvantage","cost_cents":645,"currency":"USD","delivery_days":4}`, got.Get("rates.0").Raw)
	require.JSONEq(t, `[645,1590,3050]`, gjson.Get(quote("carriers", `["sim", "sim"]`).body, "rates.#.cost_cents").Raw)
	require.Equal(t, []string{"/weight_g", "/carriers/0"}, pointers(quote("carriers", `["dove"]`, "weight_g", "0").requireProblem(t, problem.InvalidRequest)))
	require.Empty(t, set.Sim.Entries())

	listed := gjson.Get(b.get(t, "/v1/carriers").body, `carriers.#(name=="easyship").[services,options]`)
	require.JSONEq(t, `[["ground"],["residential","insured_value"]]`, listed.Raw)
}
