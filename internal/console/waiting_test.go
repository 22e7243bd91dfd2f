package console

import (
	"html/template"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/caller"
	"waybill/outbox"
)

func TestWaitingNotice(t *testing.T) {
	t.Parallel()
	now := time.Now()
	page := parsePages(func() time.Time { return now })["order"]
	for want, waiting := range map[string]outbox.Waiting{
		"are all in use. It was ordered 3 min ago. It is behind 1,412 requests. Its turn is expected in about 5 min. </p>": {
			Reason: "request_limit", Carrier: "ups", Ahead: 1412, Estimate: 287 * time.Second,
		},
		"waiting for ups.</strong> The account is paused until an operator resumes it. It was ordered 3 min ago. </p>": {
			Reason: "paused", Carrier: "ups",
		},
	} {
		var notice strings.Builder
		require.NoError(t, page.ExecuteTemplate(&notice, "waiting", outbox.Intent{CreatedAt: now.Add(-3 * time.Minute), Waiting: waiting}))
		require.Contains(t, strings.Join(strings.Fields(notice.String()), " "), want)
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

	for outcome, codes := range map[string][]string{
		"unquoted": {"no_rates", "quote_failed", "other_currency", "not_configured"},
		"skipped":  {"refused", "attempts_spent", "failing", "paused", "spend_limit", "out_of_funds", "bad_credentials", "carrier_down", "throttled"},
		"returned": {"returned"},
	} {
		v.exec(`
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, choice_carrier, choice_service)
			SELECT $1, 'settle', $2, unnest($3::text[]), 'sim', 'ground'`, id, outcome, codes)
		body := v.get("/orders/" + id).body
		require.Contains(t, body, "<strong>"+events["settle."+outcome]+"</strong>")
		for _, code := range codes {
			require.Contains(t, body, "<p>"+template.HTMLEscapeString(reasons[code])+"</p>", code)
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
	totals, err := f.Records.Totals(t.Context(), from, from.Add(2*time.Hour))
	require.NoError(t, err)
	labels := map[time.Duration]float64{}
	for _, total := range totals {
		labels[total.Hour.Sub(from)] = total.Purchased
	}
	require.Equal(t, map[time.Duration]float64{0: 4, time.Hour: 1}, labels)
}

func TestOverviewNamesTheLimitsTimeZone(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	require.Contains(t, v.get("/").body, "since 00:00 UTC")
	v.exec(`INSERT INTO carrier_accounts (carrier, limit_time_zone) VALUES ('sim', 'Asia/Kolkata')`)
	require.Contains(t, v.get("/").body, "since 00:00 Asia/Kolkata")
}
