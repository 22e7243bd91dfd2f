package httpapi

import (
	"context"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/order"
	"waybill/outbox/problem"
	"waybill/test/testdb"
)

func orderWith(key string, changes ...string) testOrder {
	return testOrder{key: key, body: edit(someRequest(), changes...)}
}

func TestTextOrderIDsAndShops(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, id := range []string{
		"#1001", "gid://shopify/Order/5550142000123", "113-5550142-7654321", "12-05550-14242", "000000123", "123", "S00042", "s00042",
		"WH/OUT/00012", "order_01JB2Z4K7Q8R9S0T1V2W3X4Y5Z", "0", "+123", "9223372036854775808", `'"%_\`, strings.Repeat("é", order.MaxName),
	} {
		for shop, filter := range map[string]string{"": "", "eu": "&shop=eu", "us": "&shop=us"} {
			got := b.post(t, orderWith(uuid.New().String(), "order_id", strconv.Quote(id), "shop", strconv.Quote(shop)))
			require.Contains(t, got.body, `"state":"pending","order_id":`+strconv.Quote(id))
			listed := b.get(t, intentsPath+"?order_id="+url.QueryEscape(id)+filter).listed(t).Intents
			require.Len(t, listed, 1, id)
			require.Equal(t, got.intentID(t), listed[0].ID)
		}
	}
	for _, shop := range []string{`""`, `"eu"`} {
		key := uuid.New().String()
		require.Contains(t, b.post(t, orderWith(key, "shop", shop, "order_id", "7")).body, `"order_id":7,`)
		b.post(t, orderWith(key, "shop", shop, "order_id", `"7"`)).requireProblem(t, problem.RequestInProgress)
		b.post(t, orderWith(key, "shop", `"us"`, "order_id", "7")).requireProblem(t, problem.IdempotencyKeyReused)
		b.post(t, orderWith("other", "shop", shop, "order_id", `"7"`, "weight_g", "1")).requireProblem(t, problem.ParcelAlreadyLabelled)
	}
}

func TestDeadline(t *testing.T) {
	t.Parallel()
	b := setup(t, func(a *api) {
		a.carriers = loadCatalog(t, strings.Replace(carriersYAML, "class: keyed", "class: keyed, buy_within: 4h", 1))
	})
	stored := func(o testOrder) time.Time {
		intent, err := b.api.outbox.AnyIntent(t.Context(), b.accepted(t, o))
		require.NoError(t, err)
		return intent.BuyBy.UTC()
	}
	before := time.Now().Truncate(time.Microsecond)
	buyBy := stored(orderWith("default", "order_id", "2"))
	require.WithinRange(t, buyBy.Add(-4*time.Hour), before, time.Now())
	require.Equal(t, time.Date(2100, 1, 1, 8, 0, 0, 0, time.UTC), stored(orderWith("k", "buy_by", `"2100-01-01T00:00:00-08:00"`)))
	b.post(t, orderWith("k", "buy_by", `"2100-01-02T00:00:00Z"`)).requireProblem(t, problem.IdempotencyKeyReused)

	// A retry after the deadline is still a retry.
	later := setup(t, func(a *api) {
		a.core.Orders.Outbox, a.core.Now = b.api.core.Orders.Outbox, func() time.Time { return time.Now().AddDate(100, 0, 0) }
	})
	later.post(t, orderWith("k", "buy_by", `"2100-01-01T08:00:00.000Z"`)).requireProblem(t, problem.RequestInProgress)
}

func TestFailoverChoices(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const alternatives = `{"alternatives": [{"carrier": "sim", "service": "express"}]`
	b.accepted(t, orderWith("k", "failover", alternatives+`}`))
	b.post(t, orderWith("k", "failover", alternatives+`, "strategy": "IN_ORDER"}`)).requireProblem(t, problem.RequestInProgress)
	b.post(t, orderWith("k", "failover", alternatives+`, "strategy": "cheapest"}`)).requireProblem(t, problem.IdempotencyKeyReused)
	choices := testdb.Value[string](t, b.pool, `SELECT choices::text FROM label_intents`)
	require.Regexp(t, "ground.*express", choices)
}

func TestInvalidOrderTerms(t *testing.T) {
	t.Parallel()
	b := setup(t)
	long := strconv.Quote(strings.Repeat("x", order.MaxName+1))
	for pointer, values := range map[string][]string{
		"/order_id":                        {`" "`, `"a\u0000"`, `"a\n"`, long, `true`, `[1]`},
		"/shop":                            {`"a\u0000"`, long, `1`},
		"/buy_by":                          {`"2100-01-01"`, `"2001-01-01T00:00:00Z"`, `"9999-12-31T23:00:00-08:00"`, `1`},
		"/failover":                        {`[]`},
		"/failover/strategy":               {`{"strategy": "fastest"}`},
		"/failover/alternatives":           {`{}`, `{"alternatives": 1}`, `{"alternatives": [{}, {}, {}, {}, {}]}`},
		"/failover/alternatives/0/carrier": {`{"alternatives": [{"carrier": "other", "service": "ground"}]}`},
		"/failover/alternatives/0/service": {`{"alternatives": [{"carrier": "sim"}]}`},
		"/failover/alternatives/0/x":       {`{"alternatives": [{"x": 1}]}`},
	} {
		for _, value := range values {
			refused := b.post(t, orderWith("k", strings.Split(pointer, "/")[1], value)).requireProblem(t, problem.InvalidRequest)
			require.Equal(t, pointer, refused.Errors[0].Pointer, value)
		}
	}
}

func TestOrderIDWithoutAShopFindsTheOrdersOfShops(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, id := range []string{"42", "S42"} {
		buy := func(shop string, changes ...change) {
			b.accepted(t, orderWith(uuid.New().String(), "order_id", strconv.Quote(id), "shop", strconv.Quote(shop)), changes...)
		}
		shops := func() (found []string) {
			for query := "&limit=1"; len(found) < 10; {
				page := gjson.Parse(b.get(t, intentsPath+"?order_id="+id+query).body)
				found = append(found, page.Get("intents.0.shop").Str)
				if !page.Get("next_cursor").Exists() {
					break
				}
				query = "&limit=1&cursor=" + page.Get("next_cursor").Str
			}
			return found
		}
		buy("us")
		buy("eu")
		buy("another caller's", as(b.other))
		require.Equal(t, []string{"eu", "us"}, shops())

		// An order without a shop is still found alone.
		buy("")
		require.Equal(t, []string{""}, shops())
	}

	_, label := b.purchase(t, b.accepted(t, orderWith("k", "order_id", "7")), "")
	b.inTx(t, func(ctx context.Context, tx pgx.Tx) {
		for _, table := range []string{"label_intents", "labels"} {
			exec(ctx, t, tx, `UPDATE `+table+` SET order_id = NULL, order_text = '7', shop = 'eu' WHERE order_id = 7`)
		}
	})
	require.Contains(t, b.get(t, labelsPath+"?order_id=7").body, label.String())
	require.NotContains(t, b.get(t, labelsPath+"?order_id=7&shop=us").body, label.String())
}
