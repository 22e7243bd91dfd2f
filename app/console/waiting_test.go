package console

import (
	"html/template"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestOrderPageSaysWhatItWaitsFor(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	var id string
	for _, order := range []string{"1", "2", "3"} {
		id = v.doubtful(order, "")
		v.post("/doubt/settle", "item", id+":1", "verdict", "not_bought_try_again", "why", "Checked")
	}
	page := func() string { return strings.Join(strings.Fields(v.get("/orders/"+id).body), " ") }
	require.Contains(t, page(), "because no worker is running")
	v.connectWorker()
	require.NotContains(t, page(), "is waiting")
	require.Contains(t, page(), "Priority<dd>Normal")

	v.exec(`
		UPDATE label_intents SET created_at = created_at - interval '3 hours';
		INSERT INTO dispatch_accounts (carrier, bottleneck, pace_seconds) VALUES ('sim', 'request_limit', 60);
		INSERT INTO dispatch_tickets (kind, work_id, carrier, need, class, caller_id, since, idem_key, price_class, quote_cents, retries)
		SELECT 'buy_label', intent_id, carrier, 1, priority, caller_id, created_at, idem_key, 'ground', 0, 0 FROM label_intents`)
	require.Contains(t, page(), "are all in use. It was ordered 3 h ago. It is behind 2 requests. Its turn is expected in about 3 min. </p>")

	require.NoError(t, v.Orders.Outbox.Accounts.Pause(t.Context(), "sim", "jane", "test"))
	require.Contains(t, page(), "waiting for sim.</strong> The account is paused until an operator resumes it. It was ordered 3 h ago. </p>")
}

func TestOrderPageShowsTheLastErrorToThoseWhoSeeAddresses(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	v := f.signIn(caller.Operator)
	id := v.doubtful("1", "")
	v.post("/doubt/settle", "item", id+":1", "verdict", "not_bought_try_again", "why", "Checked")
	v.exec(`
		UPDATE label_intents SET calls = 1, first_called_at = now();
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
		SELECT intent_id, 'buy', 'not_bought', 'proved_not_bought', 'E1', '<b>No phone' FROM label_intents`)
	for scope, want := range map[caller.Scope]string{caller.Operator: "&lt;b&gt;No phone", caller.Support: "&lt;b&gt;No phone", caller.FinanceRead: "E1"} {
		body := f.signIn(scope).get("/orders/" + id).body
		require.Contains(t, body, waits["retrying"], scope)
		require.Contains(t, body, "Last error: <q>"+want+"</q>", scope)
	}
}

func TestTimelineExplainsChoices(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.FinanceRead)
	id := v.doubtful("1", "")
	v.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, choice_carrier, choice_service, cost_cents, currency)
		VALUES ($1, 'settle', 'quoted', 'quoted', 'backup', 'express', 1500, 'USD')`, id)
	require.Contains(t, v.get("/orders/"+id).requireStatus(t, http.StatusOK).body, "backup, express: 15.00\u00a0USD")

	titles := map[string]string{"unquoted": "sim gave no price to compare", "skipped": "Skipped sim", "returned": "Returned from sim to sim, ground"}
	for outcome, codes := range map[string][]string{
		"unquoted": {"no_rates", "quote_failed", "other_currency", "other_carrier", "not_configured"},
		"skipped":  {"refused", "attempts_spent", "failing", "paused", "spend_limit", "out_of_funds", "bad_credentials", "carrier_down", "throttled", "unsuitable_shipment", "unsuitable_billing", "unsuitable_packaging"},
		"returned": {"returned"},
	} {
		v.exec(`
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, choice_carrier, choice_service)
			SELECT $1, 'settle', $2, unnest($3::text[]), 'sim', 'ground'`, id, outcome, codes)
		body := v.get("/orders/" + id).body
		require.Contains(t, body, "<strong>"+titles[outcome]+"</strong>")
		for _, code := range codes {
			require.Contains(t, body, template.HTMLEscapeString(reasons[code])+"</p>", code)
		}
	}
}

func TestTotalsAreHourly(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	from := time.Date(2026, 3, 4, 5, 0, 0, 0, time.UTC)
	f.exec(`
		INSERT INTO purchase_stats (hour, carrier, currency, backend, purchased, unsuccessful, cost_cents, seconds_to_label)
		SELECT $1::timestamptz + n * interval '15 minutes', 'sim', 'USD', 1, 1, 0, 600, 1 FROM generate_series(0, 4) AS n`, from)
	totals, err := f.Records.Totals(t.Context(), []time.Time{from, from.Add(time.Hour), from.Add(2 * time.Hour)})
	require.NoError(t, err)
	labels := map[int]float64{}
	for _, total := range totals {
		labels[total.Interval] = total.Purchased
	}
	require.Equal(t, map[int]float64{0: 4, 1: 1}, labels)
}

func TestOverviewShowsReservationsAndTimeZone(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	require.Contains(t, v.get("/").body, "since 00:00 UTC")
	v.exec(`INSERT INTO carrier_accounts (carrier, daily_limit_cents, limit_time_zone) VALUES ('sim', 5000, 'Asia/Kolkata')`)
	v.exec(`INSERT INTO spend_reservations (intent_id, carrier, cents, doubt_cents, in_doubt) VALUES ($1, 'sim', 600, 600, true)`, v.doubtful("1", ""))
	require.Regexp(t, `and 6\.00.USD reserved</small>\s*<small>since 00:00 Asia/Kolkata`, v.get("/").body)
}
