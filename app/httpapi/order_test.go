package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/outbox/problem"
	"waybill/test/accounts"
)

func (b *testBundle) storedOrder(t *testing.T, id uuid.UUID, changes ...change) answer {
	t.Helper()
	return b.get(t, intentsPath+"/"+id.String()+"/order", changes...)
}

func TestOrderIsReadBack(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("AsTheCarrierIsSentIt", func(t *testing.T) {
		t.Parallel()
		id := b.accepted(t, orderWith("whole", "order_id", `"#1"`, "shop", `"eu"`, "ship_to", edit(someAddress(), "state", `"Nevada"`),
			"signature", `"ADULT"`, "metadata", `{"wave": "7"}`, "max_cost_cents", "900",
			"failover", `{"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "cheapest"}`))
		got := gjson.Parse(b.storedOrder(t, id).body)
		require.JSONEq(t, fmt.Sprintf(`{"intent_id": %q, "service_name": "ground", "erased": false, "order": {
			"order_id": "#1", "shop": "eu", "parcel_no": 1, "label_version": 1, "carrier": "sim", "service": "ground",
			"failover": {"alternatives": [{"carrier": "sim", "service": "express"}], "strategy": "cheapest"},
			"max_cost_cents": 900, "priority": "normal", "ship_from": %s, "ship_to": %s, "weight_g": 1450, "label_format": "pdf",
			"references": ["#1"], "ship_date": %s, "signature": "adult", "metadata": {"wave": "7"}}}`,
			id, got.Get("order.ship_from").Raw, edit(someAddress()), got.Get("order.ship_date").Raw), got.Raw)
		require.NotEmpty(t, got.Get("order.ship_from.street1").Str, "the default sender")

		b.storedOrder(t, id, as(b.other)).requireProblem(t, problem.NotFound)
		b.storedOrder(t, id, as(b.newKey(t, "fulfilment", caller.LabelsWrite))).requireProblem(t, problem.Forbidden)
		b.storedOrder(t, id, without("Authorization")).requireProblem(t, problem.Unauthenticated)
	})

	t.Run("WithItsExactMeasures", func(t *testing.T) {
		t.Parallel()
		for i, tt := range []struct{ field, sent, want string }{
			{"weight", `{"value": 2, "unit": "kg"}`, `{"weight_g": 2000}`},
			{"weight", `{"value": 1.5, "unit": "lb"}`, `{"weight": {"value": 24, "unit": "oz"}}`},
			{"weight_g", `1450.5`, `{"weight": {"value": 1450.5, "unit": "g"}}`},
			{
				"pieces", `[{"weight_g": 454}, {"weight_g": 10, "dimensions": {"length": 6.5, "width": 4, "height": 1, "unit": "in"}}]`,
				`{"pieces": [{"weight_g": 454}, {"weight_g": 10, "dimensions": {"length": 6.5, "width": 4, "height": 1, "unit": "in"}}]}`,
			},
		} {
			id := b.accepted(t, orderWith(fmt.Sprint("measures-", i), "order_id", fmt.Sprint(100+i), "weight_g", "", tt.field, tt.sent))
			require.JSONEq(t, tt.want, gjson.Get(b.storedOrder(t, id).body, "order.{weight_g,weight,pieces}").Raw)
		}
	})

	t.Run("WithoutItsPersonalDataOnceErased", func(t *testing.T) {
		t.Parallel()
		id := b.accepted(t, orderWith("erased", "order_id", "7", "metadata", `{"to": "Bob"}`))
		b.purchase(t, id, "")
		require.Equal(t, http.StatusOK, b.do(t, http.MethodPut, erasuresPath, `{"order_id": 7, "actor": "ada", "why": "asked"}`, asJSON).status)
		require.JSONEq(t, fmt.Sprintf(`{"intent_id": %q, "service_name": "ground", "erased": true, "order": {"order_id": 7, "parcel_no": 1,
			"label_version": 1, "carrier": "sim", "service": "ground", "priority": "normal", "weight_g": 1450, "label_format": "pdf"}}`, id),
			b.storedOrder(t, id).body)
	})
}

var asJSON = header("Content-Type", "application/json")

func TestMetadata(t *testing.T) {
	t.Parallel()
	b := setup(t)

	t.Run("IsShownToItsCallerOnly", func(t *testing.T) {
		t.Parallel()
		const sent = `{"b":"<Zebedee> é","a":"","gone":null}`
		id := b.accepted(t, orderWith("shown", "metadata", sent))
		_, label := b.purchase(t, id, "")
		for path, at := range map[string]string{
			intentsPath + "/" + id.String(): "metadata", intentsPath + "?order_id=1": "intents.0.metadata",
			labelsPath + "/" + label.String(): "metadata", labelsPath + "?order_id=1": "labels.0.metadata",
		} {
			require.JSONEq(t, `{"a": "", "b": "<Zebedee> é"}`, gjson.Get(b.get(t, path).body, at).Raw, path)
		}
		require.NotContains(t, b.get(t, intentsPath+"/"+id.String()+"?callers=all").body, "metadata")
		require.NotContains(t, fmt.Sprint(b.logs.All()), "Zebedee")
	})

	t.Run("IsPartOfTheOrder", func(t *testing.T) {
		t.Parallel()
		with := func(key, id, metadata string) testOrder { return orderWith(key, "order_id", id, "metadata", metadata) }
		b.accepted(t, with("some", "2", `{"a": "1", "b": "2"}`))
		b.post(t, with("some", "2", `{"b": "2", "c": null, "a": "1"}`)).requireProblem(t, problem.RequestInProgress)
		b.post(t, with("some", "2", `{"a": "1"}`)).requireProblem(t, problem.IdempotencyKeyReused)
		b.accepted(t, with("none", "3", ""))
		b.post(t, with("none", "3", `{}`)).requireProblem(t, problem.RequestInProgress)
	})

	t.Run("HasLimits", func(t *testing.T) {
		t.Parallel()
		entries := func(n, length int) string {
			var all []string
			for i := range n {
				all = append(all, fmt.Sprintf(`"k%07d": %q`, i, strings.Repeat("x", length)))
			}
			return "{" + strings.Join(all, ",") + "}"
		}
		for i, within := range []string{entries(50, 1), entries(16, 248), `{"` + strings.Repeat("é", 40) + `": "` + strings.Repeat("é", 500) + `"}`} {
			b.accepted(t, orderWith(fmt.Sprint("within-", i), "order_id", fmt.Sprint(10+i), "metadata", within))
		}
		for sent, want := range map[string]string{
			entries(51, 1):    "must have at most 50 keys",
			entries(16, 249):  "must have at most 4096 bytes of keys and values in total",
			entries(1, 501):   `has a value for "k0000000" that must be at most 500 characters`,
			`{"n": 7}`:        `has a value for "n" that must be a string`,
			`{"n": {}}`:       `has a value for "n" that must be a string`,
			`{"n": "\u0000"}`: `has a value for "n" that must not contain control characters`,
			`{"": "x"}`:       "must have keys of 1 to 40 characters, without control characters",
			`{"` + strings.Repeat("k", 41) + `": "x"}`: "must have keys of 1 to 40 characters, without control characters",
			`"text"`: `must be an object whose values are strings, such as {"customer": "c_17"}`,
		} {
			got := b.post(t, orderWith("beyond", "order_id", "20", "metadata", sent)).requireProblem(t, problem.InvalidRequest)
			require.Equal(t, []carrier.FieldError{{Pointer: "/metadata", Detail: want}}, got.Errors)
		}
	})
}

func TestServiceNameAndCodeAreOneOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	b := setup(t, func(a *api) { a.carriers = set.Catalog })
	atUPS := func(key, id, service, alternative string) testOrder {
		return orderWith(key, "order_id", id, "carrier", `"ups"`, "service", `"`+service+`"`,
			"failover", `{"alternatives": [{"carrier": "sim", "service": "ground"}, {"carrier": "ups", "service": "`+alternative+`"}]}`)
	}

	byName := b.accepted(t, atUPS("by-name", "1", "ground", "Next Day Air"))
	byCode := b.accepted(t, atUPS("by-code", "2", "03", "01"))
	for _, spelling := range [][2]string{{"ground", "next_day_air"}, {"03", "01"}, {"GROUND", "01"}} {
		b.post(t, atUPS("by-name", "1", spelling[0], spelling[1])).requireProblem(t, problem.RequestInProgress)
		b.post(t, atUPS("by-code", "2", spelling[0], spelling[1])).requireProblem(t, problem.RequestInProgress)
	}
	b.post(t, atUPS("by-name", "1", "ground", "2nd_day_air")).requireProblem(t, problem.IdempotencyKeyReused)
	require.JSONEq(t, `["ground", "03", ["ground", "01"]]`,
		gjson.Get(b.storedOrder(t, byName).body, "[service_name,order.service,order.failover.alternatives.#.service]").Raw)

	_, label := b.purchase(t, byCode, "")
	b.inTx(t, func(ctx context.Context, tx pgx.Tx) {
		exec(ctx, t, tx, `UPDATE labels SET carrier = 'ups', service = '03'`)
	})
	require.Contains(t, b.get(t, labelsPath+"/"+label.String()).body, `"service_name":"ground"`)
	require.Equal(t, "worldwide_saver", gjson.Get(b.get(t, "/v1/carriers").body, `carriers.#(name=="ups").service_names.65`).Str)

	refused := b.post(t, orderWith("typo", "order_id", "3", "carrier", `"ups"`, "service", `"ups_ground"`)).requireProblem(t, problem.InvalidRequest)
	require.Contains(t, refused.Errors[0].Detail, "ground (03)")
	require.Contains(t, refused.Errors[0].Detail, `Did you mean "ground"?`)
}

// "ground" is a code at the simulator and a name at UPS, so the default account decides how it is fingerprinted.
func TestRetryIsRecognisedAfterTheDefaultAccountChanges(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	b := setup(t, func(a *api) { a.carriers = set.Catalog })
	for i, defaults := range [][2]string{{"sim", "ups"}, {"ups", "sim"}, {"ups", "fedex"}} {
		o := orderWith(fmt.Sprint("k", i), "order_id", fmt.Sprint(i+1))
		set.DefaultCarrier = defaults[0]
		id := b.accepted(t, o)
		set.DefaultCarrier = defaults[1]
		require.Equal(t, id.String(), b.post(t, o).requireProblem(t, problem.RequestInProgress).IntentID)
	}
}
