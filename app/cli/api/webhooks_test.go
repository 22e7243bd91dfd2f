package api

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/test/testdb"
)

func TestWebhooksCommands(t *testing.T) {
	t.Parallel()
	env := map[string]string{"DATABASE_URL": testdb.URL(t)}
	refused := func(says string, args ...string) {
		t.Helper()
		code, stdout, stderr := execute(t.Context(), env, append([]string{"webhooks"}, args...)...)
		require.NotEqual(t, command.OK, code)
		require.Empty(t, stdout)
		require.Contains(t, stderr, says)
	}
	refused("--url", "create", "--caller", "fulfilment")
	refused("https://", "create", "--caller", "fulfilment", "--url", "http://orders.example.com/")
	refused("label.lost", "create", "--caller", "fulfilment", "--url", "https://orders.example.com/", "--events", "label.lost")
	refused("no such caller", "create", "--caller", "fulfilment", "--url", "https://orders.example.com/")
	refused("no such endpoint", "rotate", uuid.New().String())
	refused("no such endpoint", "test", uuid.New().String())
	refused("no such endpoint", "redeliver", uuid.New().String(), "--event", uuid.New().String())
	refused("--event", "redeliver", uuid.New().String())

	code, _, _ := execute(t.Context(), env, "keys", "create", "--caller", "fulfilment", "--scopes", "labels:read")
	require.Equal(t, command.OK, code)
	code, secret, _ := execute(t.Context(), env, "webhooks", "create", "--caller", "fulfilment",
		"--url", "https://orders.example.com/", "--events", "intent.purchased,label.voided")
	require.Equal(t, command.OK, code)
	require.Regexp(t, `^whsec_\S+\n$`, secret, "the secret, alone")
	code, table, _ := execute(t.Context(), env, "webhooks", "list")
	require.Equal(t, command.OK, code)
	require.Contains(t, table, "[intent.purchased label.voided]")
	require.NotContains(t, table, "whsec_")

	pool := testdb.Pool(t, env["DATABASE_URL"])
	for _, step := range []struct{ sql, state string }{
		{`INSERT INTO webhook_deliveries (endpoint_id, event_id, type, failures)
			SELECT endpoint_id, gen_random_uuid(), 'label.voided', 1 FROM webhook_endpoints`, "enabled"},
		{`UPDATE webhook_deliveries SET due_since = now() - interval '4 minutes', timed_out = true`, "fails for some events"},
		{`UPDATE webhook_endpoints SET failures = 2`, "fails (2 in a row)"},
		{`UPDATE webhook_endpoints SET disabled_at = '2026-03-01T02:00:00Z'`, "disabled 2026-03-01T02:00:00Z"},
		{`UPDATE webhook_endpoints SET gone = true`, "disabled 2026-03-01T02:00:00Z by a 410 response"},
	} {
		testdb.Exec(t, pool, step.sql)
		_, table, _ = execute(t.Context(), env, "webhooks", "list")
		require.Contains(t, table, " "+step.state+"\n")
	}
}
