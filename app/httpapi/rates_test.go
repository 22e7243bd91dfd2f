package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/test/accounts"
)

func TestRatesByPostalCode(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	b := setup(t, func(a *api) { a.carriers = set.Catalog })
	quote := func(changes ...string) gjson.Result {
		got := b.do(t, http.MethodPost, "/v1/rates", edit(map[string]string{
			"weight_g": "1450", "dimensions_mm": edit(someDimensions()), "ship_to": `{"postal_code": "97205", "country": "US"}`,
		}, changes...), asJSON)
		require.Equal(t, http.StatusOK, got.status, got.body)
		return gjson.Parse(got.body)
	}
	const refusals = "errors.#.[carrier,errors.0.pointer]"

	got := quote()
	require.JSONEq(t, `[["easyship","/ship_to/name"],["shipengine","/ship_to/name"]]`, got.Get(refusals).Raw)
	require.Contains(t, got.Get("errors.0.detail").Str, "only with full addresses")
	for _, account := range gjson.Get(b.get(t, "/v1/carriers").body, "carriers").Array() {
		name := account.Get("name").Str
		rate := got.Get(`rates.#(carrier=="` + name + `")`)
		require.Equal(t, account.Get("capabilities.rates_by_postal_code").Bool(), rate.Exists(), name)
		require.Equal(t, rate.Exists(), rate.Get("delivery_days").Int() > 0, name)
	}
	for _, name := range []string{"ups", "usps", "fedex"} {
		require.NotEmpty(t, got.Get(`rates.#(carrier=="`+name+`").delivery_date`).Str, name)
	}

	got = quote("carriers", `["ups", "usps", "fedex", "easypost"]`, "ship_from", `{"postal_code": "89501", "country": "US"}`)
	require.JSONEq(t, `[["ups","/ship_from/state"]]`, got.Get(refusals).Raw)
	got = quote("carriers", `["fedex"]`, "ship_to", `{"country": "US"}`)
	require.JSONEq(t, `[["fedex","/ship_to/postal_code"]]`, got.Get(refusals).Raw)
	got = quote("carriers", `["ups", "sim"]`, "service", `"ground"`)
	require.ElementsMatch(t, []any{[]any{"ups", "03", "ground"}, []any{"sim", "ground", "ground"}}, got.Get("rates.#.[carrier,service,service_name]").Value())
	require.Empty(t, set.Sim.Entries(), "nothing was bought")

	refused := b.post(t, orderWith("k", "carrier", `"ups"`, "ship_to", `{"postal_code": "97205", "country": "US"}`))
	require.Contains(t, pointers(refused.requireProblem(t, problem.InvalidRequest)), "/ship_to/street1", "an order still needs its street")
}

func TestRatesForAnOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	set.DefaultCarrier = "sim"
	b := setup(t, func(a *api) { a.carriers = set.Catalog })
	quote := func(changes ...string) answer {
		return b.do(t, http.MethodPost, "/v1/rates", edit(someRequest(), changes...), asJSON)
	}
	choices := func(got answer) any { return gjson.Get(got.body, "rates.#.[carrier,service]").Value() }

	require.Equal(t, []any{[]any{"sim", "ground"}}, choices(quote()), "an order without a carrier goes to the default account")
	require.ElementsMatch(t, []any{[]any{"ups", "03"}, []any{"sim", "express"}}, choices(quote(
		"carrier", `"ups"`, "shop", `"eu"`, "label_version", "2", "void_previous", "true", "max_cost_cents", "1", "priority", `"low"`,
		"buy_by", `"2020-01-01T00:00:00Z"`, "metadata", `{"note": "Zebedee"}`,
		"failover", `{"alternatives": [{"carrier": "sim", "service": "express"}, {"carrier": "ups", "service": "03"}]}`)))
	require.Contains(t, set.Sent(), "89501")
	require.NotContains(t, set.Sent(), "Zebedee")

	for want, changes := range map[string][]string{
		"/carriers":                        {"carrier", `"ups"`, "carriers", `["sim"]`},
		"/carrier":                         {"carrier", `"dove"`},
		"/failover/alternatives":           {"failover", `{"alternatives": []}`},
		"/failover/alternatives/0/carrier": {"failover", `{"alternatives": [{"carrier": "dove", "service": "ground"}]}`},
	} {
		require.Equal(t, []string{want}, pointers(quote(changes...).requireProblem(t, problem.InvalidRequest)))
	}
}
