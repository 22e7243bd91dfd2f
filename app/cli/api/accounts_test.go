package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/osuser"
	"waybill/outbox/accountstate"
	"waybill/test/testdb"
)

func TestAccountsCommands(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	pool := testdb.Pool(t, url)
	require.NoError(t, accountstate.Store{DB: pool}.Register(t.Context(), "sim", 5000))
	testdb.Exec(t, pool, `INSERT INTO unreadable_responses (carrier, intent_id, code, status, content_type, excerpt)
		VALUES ('sim', gen_random_uuid(), 'malformed', 200, 'text/html', E'a\nb')`)
	for _, step := range []struct {
		args, want string
		status     int
	}{
		{"pause smi --actor=jane --why=test", `account named "smi"`, 1},
		{"list", `sim +active +0 +5000 +-\n`, 0},
		{"pause sim --actor=jane --why=test", `sim +paused .* jane: test`, 0},
		{"resume sim --actor=jane --why=test", `sim +active`, 0},
		{"responses sim", `HTTP 200 .*\n  "a\\nb"`, 0},
	} {
		status, stdout, stderr := execute(t.Context(), map[string]string{"DATABASE_URL": url}, strings.Fields("accounts "+step.args)...)
		require.Equal(t, step.status, status, stderr)
		require.Regexp(t, step.want, stdout+stderr)
	}
}

func TestAccountListKeepsCurrenciesApart(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	pool := testdb.Pool(t, url)
	require.NoError(t, accountstate.Store{DB: pool}.Register(t.Context(), "sim", 3000))
	testdb.Exec(t, pool, `
		INSERT INTO purchase_stats
		SELECT now() + interval '1 day', 'sim', currency, 0, 1, 0, cents, 0 FROM (VALUES ('USD', 1650), ('EUR', 825)) AS v (currency, cents)`)
	_, stdout, stderr := execute(t.Context(), map[string]string{"DATABASE_URL": url}, "accounts", "list")
	require.Regexp(t, `sim +active +1650 +3000 +spent 8.25 EUR and 16.50 USD\n`, stdout, stderr)
}

func TestAccountDetail(t *testing.T) {
	t.Parallel()
	require.Equal(t, "no_funds; 1200 cents reserved for open or unpriced purchases; day starts at midnight in Asia/Kolkata",
		strings.Join(accountDetails(accountstate.Status{CarrierCode: "no_funds", ReservedCents: 1200, LimitTimeZone: "Asia/Kolkata"}), "; "))
}

func TestPauseNamesThePersonWithoutActor(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	require.NoError(t, accountstate.Store{DB: testdb.Pool(t, url)}.Register(t.Context(), "sim", 5000))
	env := map[string]string{"DATABASE_URL": url, "SUDO_USER": "ada", "SUDO_UID": "1000"}
	person, err := osuser.Current().Person(func(name string) string { return env[name] })
	require.NoError(t, err)

	status, stdout, stderr := execute(t.Context(), env, "accounts", "pause", "sim", "--why=test")
	require.Zero(t, status, stderr)
	require.Contains(t, stdout, " "+person+": test")
}
