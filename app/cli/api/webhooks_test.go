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
}
