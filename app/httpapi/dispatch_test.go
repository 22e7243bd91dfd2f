package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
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

func TestDefaultPriority(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.stop() // Requests that ask to wait return at once.
	priority := func(o testOrder) string {
		return gjson.Get(b.get(t, intentsPath+"?idempotency_key="+o.key).body, "priority").Str
	}
	for _, tt := range []struct{ prefer, stated, single, batched string }{
		{"", "", "normal", "normal"},
		{"wait=20", "", "high", "normal"},
		{"wait=0", "", "normal", "normal"},
		{"wait=soon", "", "normal", "normal"},
		{"wait=20", `"LOW"`, "low", "low"},
		{"wait=20", `"normal"`, "normal", "normal"},
		{"", `"high"`, "high", "high"},
	} {
		single, batched := b.order(), b.order()
		for _, o := range []*testOrder{&single, &batched} {
			o.body = edit(someRequest(), "order_id", fmt.Sprint(o.id), "priority", tt.stated)
		}
		b.accepted(t, single, header("Prefer", tt.prefer))
		b.batch(t, []string{batched.item()}, header("Prefer", tt.prefer))
		b.post(t, single, header("Prefer", "wait=1")).requireProblem(t, problem.RequestInProgress) // A retry changes nothing.
		require.Equal(t, []string{tt.single, tt.batched}, []string{priority(single), priority(batched)}, tt)
	}
}

func TestIntentSaysWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	b := setup(t)
	first, second := b.accepted(t, b.order()), b.accepted(t, b.order())
	waiting := func(id uuid.UUID) string { return gjson.Get(b.get(t, intentsPath+"/"+id.String()).body, "waiting").Raw }
	require.Empty(t, waiting(first))

	b.sql(t, `
		INSERT INTO dispatch_accounts (carrier, bottleneck, pace_seconds) VALUES ('sim', 'request_limit', 0.7);
		INSERT INTO dispatch_tickets (kind, work_id, carrier, need, class, caller_id, since, idem_key, price_class, quote_cents, retries)
		SELECT 'buy_label', intent_id, carrier, 1, priority, caller_id, created_at, idem_key, 'ground', 0, 0 FROM label_intents`)
	const limited = `{"reason":"request_limit","carrier":"sim"`
	require.Equal(t, limited+`,"ahead":0,"estimated_seconds":1}`, waiting(first))
	require.Equal(t, limited+`,"ahead":1,"estimated_seconds":2}`, waiting(second))
	require.Equal(t, limited+`}`, gjson.Get(b.get(t, intentsPath+"?state=pending").body, "intents.1.waiting").Raw)

	require.NoError(t, b.api.core.Orders.Outbox.Accounts.Pause(t.Context(), "sim", "jane", "test"))
	require.Equal(t, `{"reason":"paused","carrier":"sim"}`, waiting(second))
	require.NotContains(t, b.ask(t, "DELETE /v1/intents/"+second.String(), "").body, "waiting")
}

func TestIntentAndRetryHaveTheCarriersLastMessage(t *testing.T) {
	t.Parallel()
	b := setup(t)
	o := b.order()
	id := b.accepted(t, o)
	b.sql(t, `
		UPDATE label_intents SET calls = 1, first_called_at = now();
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
		SELECT intent_id, 'buy', 'not_bought', 'proved_not_bought', 'E1', 'No phone' FROM label_intents`)
	check := func(code problem.Code, reason string) {
		t.Helper()
		want := `{"reason":"` + reason + `","carrier":"sim","carrier_code":"E1","carrier_message":"No phone"}`
		require.JSONEq(t, want, gjson.Get(b.get(t, intentsPath+"/"+id.String()).body, "waiting").Raw)
		require.JSONEq(t, want, gjson.Get(b.get(t, fmt.Sprint(intentsPath, "?order_id=", o.id)).body, "intents.0.waiting").Raw)
		doc := b.post(t, o).requireProblem(t, code)
		require.Equal(t, []string{reason, "E1", "No phone"}, []string{doc.Reason, doc.CarrierCode, doc.CarrierMessage})
		require.NotContains(t, doc.Detail, "No phone", "the detail is part of the error's text, which may be logged")
	}
	check(problem.RequestInProgress, "retrying")
	b.sql(t, `INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', '{"health": {"state": "down", "in_outage": true}}')`)
	check(problem.RequestInProgress, "carrier_down")
	b.sql(t, `UPDATE label_intents SET state = 'in_doubt', settled_by = 'lookup', open_calls = 1`)
	check(problem.PurchaseInDoubt, "looking_up")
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
	b.api.shareChanges()

	replay := b.post(t, earlier)
	require.Equal(t, http.StatusCreated, replay.status)
	require.Equal(t, saved, replay.body)

	later := orderWith("later", "order_id", "3", "max_cost_cents", "15000", "failover", failover("in_order", "sim", "mx"))
	intent := intentsPath + "/" + b.accepted(t, later).String()
	require.Contains(t, b.get(t, intent).body, "/max_cost_cents is in USD, but this account charges in MXN")
	require.NotContains(t, b.get(t, intent+"/order").body, "mx")
	require.Equal(t, []string{"/failover/alternatives/0/carrier"},
		pointers(b.post(t, limited("new", "dove")).requireProblem(t, problem.InvalidRequest)))
	b.accepted(t, orderWith("unlimited", "order_id", "2", "failover", failover("cheapest", "mx")))
}

func TestAccountShowsReservationsAndTimeZone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.NotRegexp(t, `reserved_cents|limit_time_zone`, b.get(t, accountsPath).body)
	require.NoError(t, b.api.core.Orders.Outbox.Accounts.Register(t.Context(), "sim", 5000))
	require.NoError(t, b.api.core.Orders.Outbox.Accounts.SetLimitTimeZone(t.Context(), "sim", "Asia/Kolkata"))
	b.sql(t, `INSERT INTO spend_reservations (intent_id, carrier, cents, doubt_cents) VALUES ($1, 'sim', 600, 600)`,
		b.accepted(t, b.order()))
	require.Contains(t, b.get(t, accountsPath).body, `"reserved_cents":600,"limit_time_zone":"Asia/Kolkata"`)
}

func TestAccountSpendKeepsCurrenciesApart(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.NoError(t, b.api.core.Orders.Outbox.Accounts.Register(t.Context(), "sim", 3000))
	require.NotContains(t, b.get(t, accountsPath).body, "other_currencies")
	// The rows are dated tomorrow, so that they still count if midnight passes during the test.
	b.sql(t, `
		INSERT INTO purchase_stats
		SELECT now() + interval '1 day', 'sim', currency, 0, 1, 0, cents, 0 FROM (VALUES ('USD', 825), ('EUR', 1650)) AS v (currency, cents)`)
	require.Contains(t, b.get(t, accountsPath).body, `"carrier":"sim","state":"active","spent_today_cents":825,"daily_limit_cents":3000,`+
		`"spent_today_other_currencies":[{"amount_cents":1650,"currency":"EUR"}]`)
}
