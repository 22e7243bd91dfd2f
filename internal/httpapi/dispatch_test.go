package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/internal/problem"
	"waybill/outbox"
)

func TestPriorityIsFingerprintedOnlyIfStated(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.stop() // Requests that ask to wait return at once.
	b.accepted(t, orderWith("k"), header("Prefer", "wait=1"))
	b.post(t, orderWith("k")).requireProblem(t, problem.RequestInProgress)
	b.post(t, orderWith("k", "priority", "null")).requireProblem(t, problem.RequestInProgress)
	b.post(t, orderWith("k", "priority", `"high"`)).requireProblem(t, problem.IdempotencyKeyReused)
	require.Equal(t, []string{"/priority"}, pointers(b.post(t, orderWith("new", "priority", `"urgent"`)).requireProblem(t, problem.InvalidRequest)))
}

func TestWaitingBody(t *testing.T) {
	t.Parallel()
	for want, waiting := range map[string]outbox.Waiting{
		``:                                    {},
		`{"reason":"paused","carrier":"ups"}`: {Reason: "paused", Carrier: "ups"},
		`{"reason":"request_limit","carrier":"ups","ahead":1,"estimated_seconds":1}`: {
			Reason: "request_limit", Carrier: "ups", Ahead: 1, Estimate: 200 * time.Millisecond,
		},
	} {
		body, err := json.Marshal(newIntentBody(outbox.Intent{Waiting: waiting}))
		require.NoError(t, err)
		require.Equal(t, want, gjson.GetBytes(body, "waiting").Raw)
	}
}

func TestCallersSeeTheirQuotes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	id := b.accepted(t, b.order())
	b.sql(t, `INSERT INTO carrier_calls (intent_id, kind, outcome, reason, choice_carrier, choice_service, cost_cents, currency)
		VALUES ($1, 'settle', 'quoted', 'quoted', 'sim', 'ground', 600, 'USD'),
			($1, 'settle', 'skipped', 'paused', 'sim', 'express', NULL, NULL),
			($1, 'buy', 'unknown', '', NULL, NULL, 900, 'USD')`, id)
	prices := func(query string) string {
		return gjson.Get(b.get(t, intentsPath+"/"+id.String()+query).body, "timeline.#.[outcome,carrier,service,cost_cents,currency]").Raw
	}
	const choices = `["quoted","sim","ground",600,"USD"],["skipped","sim","express"]`
	require.JSONEq(t, `[`+choices+`,["unknown"]]`, prices(""))
	require.JSONEq(t, `[`+choices+`,["unknown",900,"USD"]]`, prices("?callers=all"))
}

func TestPriceLimitNeedsOneCurrency(t *testing.T) {
	t.Parallel()
	withSecondAccount := func(currency string) func(*api) {
		return func(a *api) {
			a.carriers = loadCatalog(t, carriersYAML+
				`  - {name: mx, kind: sim, base_url: "http://127.0.0.1:1", account: A-2, class: keyed, currency: `+currency+"}\n")
		}
	}
	failover := func(strategy string, carriers ...string) string {
		return fmt.Sprintf(`{"strategy": %q, "alternatives": [{"service": "express", "carrier": "%s"}]}`,
			strategy, strings.Join(carriers, `"}, {"service": "express", "carrier": "`))
	}
	limited := func(key string, carriers ...string) testOrder {
		return orderWith(key, "max_cost_cents", "15000", "failover", failover("in_order", carriers...))
	}

	// The order is accepted while both accounts charge in USD.
	b := setup(t, withSecondAccount("USD"))
	earlier := limited("earlier", "sim", "mx")
	id := b.accepted(t, earlier)
	saved, _ := b.purchase(t, id, "%PDF")
	withSecondAccount("MXN")(b.api)
	b.api.orders = b.api.newOrders()

	replay := b.post(t, earlier)
	require.Equal(t, http.StatusCreated, replay.status)
	require.Equal(t, saved, replay.body)

	refused := b.post(t, limited("new", "sim", "mx")).requireProblem(t, problem.InvalidRequest)
	require.Equal(t, []string{"/max_cost_cents"}, pointers(refused))
	require.Contains(t, refused.Errors[0].Detail, "sim charges in USD and mx in MXN")
	require.Equal(t, []string{"/failover/alternatives/0/carrier"},
		pointers(b.post(t, limited("new", "dove")).requireProblem(t, problem.InvalidRequest)))
	b.accepted(t, orderWith("unlimited", "order_id", "2", "failover", failover("cheapest", "mx")))
}

func TestAccountShowsItsLimitTimeZone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Contains(t, b.get(t, accountsPath).body, `"reserved_cents":0,"limit_time_zone":"UTC"`)
	require.NoError(t, b.api.outbox.Accounts().Register(t.Context(), "sim", 5000))
	require.NoError(t, b.api.outbox.Accounts().SetLimitTimeZone(t.Context(), "sim", "Asia/Kolkata"))
	require.Contains(t, b.get(t, accountsPath).body, `"limit_time_zone":"Asia/Kolkata"`)
}
