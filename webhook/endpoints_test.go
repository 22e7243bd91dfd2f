package webhook

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"waybill/outbox/events"
	"waybill/storage/audit"
	"waybill/test/testfile"
)

var itsPort = regexp.MustCompile(`:(\d+)/`)

func TestEndpoints(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	const url = "https://orders.example.com/waybill"
	id, secret, err := w.endpoints.Create(ctx, "fulfilment", url, []events.Type{events.LabelVoided})
	require.NoError(t, err)
	require.Regexp(t, `^whsec_[A-Za-z0-9+/]{43}=$`, secret)
	_, _, err = w.endpoints.Create(ctx, "fulfilment", url, nil)
	require.ErrorIs(t, err, ErrTaken, "everything would come twice")
	_, _, err = w.endpoints.Create(ctx, "nobody", url, nil)
	require.ErrorIs(t, err, ErrUnknownCaller)
	_, _, err = w.endpoints.Create(ctx, "returns", url, []events.Type{"label.lost"})
	require.ErrorContains(t, err, "label.lost")
	again, err := w.endpoints.Rotate(ctx, id)
	require.NoError(t, err)
	require.NotEqual(t, secret, again)
	require.NoError(t, w.endpoints.Disable(ctx, id))
	require.NoError(t, w.endpoints.Disable(ctx, id))
	second, _, err := w.endpoints.Create(ctx, "fulfilment", url, nil)
	require.NoError(t, err)
	require.ErrorIs(t, w.endpoints.Enable(ctx, id), ErrTaken)
	require.ErrorIs(t, w.endpoints.Disable(ctx, uuid.New()), ErrUnknownEndpoint)
	all, err := w.endpoints.List(ctx)
	require.NoError(t, err)
	require.Len(t, all, 2)
	require.Equal(t, id, all[0].ID)
	require.NotNil(t, all[0].DisabledAt)
	require.Equal(t, []events.Type{events.LabelVoided}, all[0].Types)
	require.Equal(t, second, all[1].ID)
	require.Nil(t, all[1].DisabledAt)
}

func TestCheckURL(t *testing.T) {
	t.Parallel()
	for url, ok := range map[string]bool{
		"https://orders.example.com/waybill?x=1":           true,
		"https://10.20.0.1:8443/":                          true, // whether it may be called is decided then
		"http://127.0.0.1:8000/":                           true,
		"http://localhost/":                                true,
		"http://[::1]:80/":                                 true,
		"http://orders.example.com/":                       false,
		"http://localhost.example.com/":                    false,
		"https://user:pass@example.com/":                   false,
		"https://example.com/#here":                        false,
		"ftp://example.com/":                               false,
		"orders.example.com":                               false,
		"https:///path":                                    false,
		"":                                                 false,
		"https://example.com/" + strings.Repeat("x", 2000): false,
	} {
		require.Equal(t, ok, CheckURL(url) == nil, url)
	}
}

func TestTestTellsWhatTheEndpointAnswers(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	id, secret := w.endpoint(r.url)
	w.exec(`UPDATE webhook_endpoints SET failures = 7, rests_until = now() + interval '1 hour'`)
	r.will(status(http.StatusTeapot))
	done := make(chan Try, 1)
	go func() {
		try, err := w.endpoints.Test(t.Context(), id)
		if err != nil {
			t.Errorf("testing: %v", err)
		}
		done <- try
	}()
	require.Eventually(t, func() bool {
		w.ring(id)
		return len(r.all()) == 1
	}, 10*time.Second, 5*time.Millisecond)
	try := <-done
	require.Equal(t, http.StatusTeapot, try.Status)
	require.False(t, try.Delivered())
	require.NoError(t, r.all()[0].verify(secret))
	require.Regexp(t, `^\{"type":"test","timestamp":"[^"]+","data":\{\}\}$`, string(r.all()[0].body))
}

func TestRedeliver(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	id, _ := w.endpoint(r.url)
	w.buy()
	w.ring(id)
	event := uuid.MustParse(r.all()[0].id())
	r.will(status(http.StatusInternalServerError))
	w.buy()
	w.ring(id)
	r.will(nil)

	n, err := w.endpoints.RedeliverSince(t.Context(), id, time.Now().Add(time.Minute))
	require.NoError(t, err)
	require.Zero(t, n)
	n, err = w.endpoints.RedeliverSince(t.Context(), id, time.Now().Add(-time.Hour))
	require.NoError(t, err)
	require.EqualValues(t, 1, n, "what was delivered, was")
	w.ring(id)
	require.Len(t, r.all(), 3, "at once, though it was to rest")

	require.NoError(t, w.endpoints.Redeliver(t.Context(), id, event))
	w.ring(id)
	require.Equal(t, event.String(), r.all()[3].id())
	require.Error(t, w.endpoints.Redeliver(t.Context(), id, uuid.New()))
	require.ErrorIs(t, w.endpoints.Redeliver(t.Context(), uuid.New(), event), ErrUnknownEndpoint)

	require.NoError(t, w.endpoints.Disable(t.Context(), id))
	require.ErrorIs(t, w.endpoints.Redeliver(t.Context(), id, event), ErrDisabled)
	_, err = w.endpoints.Test(t.Context(), id)
	require.ErrorIs(t, err, ErrDisabled)
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_deliveries WHERE state = 'due'`))
}

func TestSweep(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, _ := w.endpoint("https://example.com/")
	w.exec(`
		INSERT INTO webhook_deliveries (event_id, endpoint_id, type, state, due_since, occurred_at, ended_at)
		SELECT gen_random_uuid(), $1, 'test', state, now() - age, now() - interval '1 year',
			CASE WHEN state <> 'due' THEN now() - age END
		FROM generate_series(1, $2), (VALUES
			('due', interval '2 days'), ('due', interval '4 days'),
			('delivered', interval '29 days'), ('delivered', interval '31 days'),
			('given_up', interval '29 days'), ('given_up', interval '31 days')
		) AS d (state, age)`, id, sweepBatch+1)
	oldest := func() time.Duration {
		require.NoError(t, w.sender.Gauge(t.Context()))
		return time.Duration(testutil.ToFloat64(w.sender.metrics.oldest)) * time.Second
	}
	require.InDelta(t, 4*24, oldest().Hours(), 1)
	require.NoError(t, w.sender.Sweep(t.Context()))
	require.InDelta(t, 4*24, oldest().Hours(), 1, "no event is given up for its age")
	for state, times := range map[string]int{"due": 2, "delivered": 1, "given_up": 1} {
		require.Equal(t, times*(sweepBatch+1), w.count(`SELECT count(*) FROM webhook_deliveries WHERE state = $1`, state), state)
	}
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_deliveries WHERE ended_at < now() - interval '30 days'`))
}

func TestEndpointChangesAreAudited(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := audit.WithActor(t.Context(), "ada")
	id, _, err := w.endpoints.Create(ctx, "fulfilment", "https://orders.example.com/token?secret=1", nil)
	require.NoError(t, err)
	_, err = w.endpoints.Rotate(ctx, id)
	require.NoError(t, err)
	for _, change := range []func(context.Context, uuid.UUID) error{w.endpoints.Disable, w.endpoints.Enable} {
		require.NoError(t, change(ctx, id))
		require.NoError(t, change(ctx, id), "a repeat changes nothing")
	}
	var entries []string
	require.NoError(t, w.db.QueryRow(ctx, `
		SELECT array_agg(concat_ws('|', actor, action, subject, reason) ORDER BY entry_id) FROM audit_log`).Scan(&entries))
	rest := "|" + id.String() + "|Caller fulfilment, host orders.example.com"
	require.Equal(t, []string{"ada|webhook.create" + rest, "ada|webhook.rotate" + rest, "ada|webhook.disable" + rest, "ada|webhook.enable" + rest}, entries)
}

func TestURLLimitIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	require.Contains(t, testfile.Schema(t), fmt.Sprintf("(length(url) <= %d)", maxURL))
}
