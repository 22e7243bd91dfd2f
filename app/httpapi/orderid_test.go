package httpapi

import (
	"context"
	"fmt"
	"net/http"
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
	"waybill/storage/archive/archivetest"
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

func TestNewOrdersWithPaddedNamesAreRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, field := range []string{"order_id", "shop"} {
		for _, r := range " \u00a0\u1680\u2007\u2028\u202f\u3000\u00ad\u200b\u200e\u2060\u3164\ufeff" {
			for side, name := range map[string]string{"begins": string(r) + "1101", "ends": "1101" + string(r)} {
				got := b.post(t, orderWith("padded", field, `"`+name+`"`))
				require.Equal(t, []string{"/" + field}, pointers(got.requireProblem(t, problem.InvalidRequest)))
				require.Contains(t, got.body, fmt.Sprintf("%s with %U", side, r))
			}
		}
	}
	both := orderWith("padded", "order_id", `"#1101 "`, "shop", `" "`, "label_version", "2")
	require.Equal(t, []string{"/order_id", "/shop"}, pointers(b.post(t, both).requireProblem(t, problem.InvalidRequest)))
	b.requireNothingStored(t)

	statuses, _ := b.batch(t, []string{orderWith("a", "order_id", `"#1101"`).item(), orderWith("b", "order_id", `"#1101 "`).item()})
	require.Equal(t, []int{http.StatusAccepted, http.StatusBadRequest}, statuses)
	for _, name := range []string{"SO 1101", "a\u00a0b", "\u0645\u06cc\u200c\u0631", "cafe\u0301", "I \u2764\ufe0f", "\ufffd"} {
		b.accepted(t, orderWith(uuid.New().String(), "order_id", `"`+name+`"`, "shop", `"`+name+`"`))
	}
}

func TestStoredOrdersWithPaddedNamesKeepWorking(t *testing.T) {
	t.Parallel()
	for name, archived := range map[string]bool{"Live": false, "Archived": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			padded := func(key string, changes ...string) testOrder {
				return orderWith(key, append([]string{"order_id", `"#1101 "`, "shop", `" web"`}, changes...)...)
			}
			// Only a recovery still stores such an order.
			b.beginRecovery(t)
			id := b.accepted(t, padded("first"))
			b.sql(t, `DELETE FROM recoveries`)
			saved, _ := b.purchase(t, id, "%PDF")
			if archived {
				b.sql(t, archivetest.Backdate)
				require.Equal(t, 1, archivetest.Run(t, archivetest.New(t, b.pool, t.TempDir())))
			}

			require.Equal(t, saved, b.post(t, padded("first")).body)
			require.Equal(t, saved, b.post(t, padded("another-key")).body)
			b.post(t, padded("first", "weight_g", "1")).requireProblem(t, problem.IdempotencyKeyReused)
			require.Len(t, b.get(t, intentsPath+"?order_id=%231101%20&shop=%20web").listed(t).Intents, 1)

			for _, next := range []testOrder{padded("version", "label_version", "2"), padded("parcel", "parcel_no", "2")} {
				id := b.accepted(t, next)
				intent, err := b.api.outbox.AnyIntent(t.Context(), id)
				require.NoError(t, err)
				require.Nil(t, intent.BuyBy, "it may be bought")
				require.Less(t, b.ask(t, "DELETE "+intentsPath+"/"+id.String(), "").status, 300)
			}
			b.accepted(t, padded("parcel", "parcel_no", "3"), as(b.other))
			b.post(t, padded("new", "order_id", `"#1102"`)).requireProblem(t, problem.InvalidRequest)
			b.post(t, padded("new", "shop", `"web"`)).requireProblem(t, problem.InvalidRequest)
		})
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
