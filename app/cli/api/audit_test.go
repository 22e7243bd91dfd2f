package api

import (
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/app/console/session"
	"waybill/internal/command"
	"waybill/test/testdb"
)

func auditLog(t *testing.T, pool *pgxpool.Pool) []string {
	t.Helper()
	return testdb.Value[[]string](t, pool, `
		SELECT array_agg(concat_ws('|', actor, action, subject, reason) ORDER BY entry_id) FROM audit_log`)
}

func TestEndSessions(t *testing.T) {
	t.Parallel()
	env := map[string]string{"DATABASE_URL": testdb.URL(t)}
	pool := testdb.Pool(t, env["DATABASE_URL"])
	for _, user := range []session.Session{
		{Actor: "Ada@example.com"},
		{Actor: "ada@example.com"},
		{Actor: "ada@example.com (17)"},
		{Actor: "ada@example.com.au"},
		{Actor: "bob/key:AAAAAAAA", KeyID: "AAAAAAAA"},
		{Actor: "bobby/key:BBBBBBBB", KeyID: "BBBBBBBB"},
	} {
		_, err := session.Store{DB: pool}.Create(t.Context(), user)
		require.NoError(t, err)
	}
	for _, tt := range [][2]string{{"ada@example.com", "3."}, {"ada@example.com", "0."}, {"%", "0."}, {"", "0."}, {"bob", "1."}} {
		code, _, stderr := execute(t.Context(), env, "sessions", "end", tt[0], "--actor=eve", "--why=left")
		require.Equal(t, command.OK, code, stderr)
		require.Contains(t, stderr, "Sessions ended: "+tt[1])
	}
	require.Equal(t, []string{"eve|session.end|ada@example.com|left (3 sessions)", "eve|session.end|bob|left (1 session)"}, auditLog(t, pool))
	_, table, _ := execute(t.Context(), env, "sessions", "list")
	require.Regexp(t, `^NAME.*\nada@example.com.au +1 .*\nbobby/key:BBBBBBBB +1 .*\n$`, table)
}

func TestRedeliveryNamesItsActor(t *testing.T) {
	t.Parallel()
	env := map[string]string{"DATABASE_URL": testdb.URL(t)}
	pool := testdb.Pool(t, env["DATABASE_URL"])
	execute(t.Context(), env, "keys", "create", "--caller=shop", "--scopes=labels:read")
	execute(t.Context(), env, "webhooks", "create", "--caller=shop", "--url=http://127.0.0.1:1/")
	var endpoint string
	event := uuid.New().String()
	require.NoError(t, pool.QueryRow(t.Context(), `
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, state, ended_at)
		SELECT endpoint_id, $1, 'test', 'delivered', now() FROM webhook_endpoints
		RETURNING endpoint_id::text`, event).Scan(&endpoint))
	for range 2 {
		code, _, stderr := execute(t.Context(), env, "webhooks", "redeliver", endpoint, "--event", event, "--actor=ada")
		require.Equal(t, command.OK, code, stderr)
	}
	entries := auditLog(t, pool)
	require.Len(t, entries, 3)
	require.Regexp(t, `^[^:|]+\|key.create\|`, entries[0], "the actor is the operating system's user")
	require.Regexp(t, `^[^:|]+\|webhook.create\|`, entries[1])
	require.Equal(t, "ada|webhook.redeliver|"+endpoint+"|Event "+event, entries[2])
}
