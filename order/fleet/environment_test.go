package fleet

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/carrier/catalog"
	"waybill/storage/accountid"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// register starts the account "a" with the given fields, and returns its id. A secret is the name of its variable.
func register(t *testing.T, db *pgxpool.Pool, fields string) string {
	t.Helper()
	path := testfile.Temp(t, "carriers.yaml", `carriers: [{name: a, `+fields+`}]`)
	carriers, err := catalog.Load(path, func(name string) string { return name })
	require.NoError(t, err)
	RequestDeclarations(t.Context(), carriers)
	plan, err := accountid.Register(t.Context(), db, AccountsOf(carriers), "test")
	require.NoError(t, err)
	return plan.IDs["a"]
}

// forget makes the records look as release 0.8.0 wrote them.
func forget(t *testing.T, db *pgxpool.Pool) {
	t.Helper()
	testdb.Exec(t, db, `UPDATE account_names SET environment = DEFAULT, configured = DEFAULT`)
}

// sell stores the nth label of the account "a". Each has another caller.
func sell(t *testing.T, db *pgxpool.Pool, n int, test bool) {
	t.Helper()
	testdb.Exec(t, db, `SET LOCAL session_replication_role = replica; -- Skips foreign keys.
		`+testdb.InsertLabels(testdb.UnstoredIntents(fmt.Sprintf(`generate_series(%d, %[1]d)`, n+1)), testdb.Columns{
		"carrier": "'a'", "caller_id": fmt.Sprintf("'caller-%d'", n), "test_mode": fmt.Sprint(test), "bought_at": "clock_timestamp()",
	}))
}

func TestASandboxIsAnotherAccount(t *testing.T) {
	t.Parallel()
	live := startConnector(t, inProduction)
	for kind, tt := range map[string]struct{ fields, testKey string }{
		"easypost":   {"account: A", "EZTK1"},
		"easyship":   {"account: A, options: {services: {ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c}}", "sand_1"},
		"fedex":      {"account: 012345670, options: {client_id: id}", "KEY"},
		"http":       {"account: A, base_url: '" + live.url + "'", "KEY"},
		"shipengine": {"account: A, options: {carrier_id: se-1}", "TEST_1"},
		"ups":        {"account: A12345, options: {client_id: id}", "KEY"},
		"usps":       {"account: 1000405525, options: {client_id: id, crid: 12345678, mid: 012345, manifest_mid: 012345}", "KEY"},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			entry := "kind: " + kind + ", " + tt.fields
			sandbox, production := entry+", sandbox: true, secret_env: "+tt.testKey, entry+", secret_env: KEY"
			db := testdb.New(t)
			for _, files := range [][2]string{{sandbox, production}, {production, sandbox}} {
				testdb.Exec(t, db, `DELETE FROM account_names`)
				require.Equal(t, "a", register(t, db, files[0]))
				forget(t, db)
				require.Equal(t, "a", register(t, db, files[0]), "an upgrade alone keeps the account")
				require.Equal(t, "a-2", register(t, db, files[1]))
				require.Equal(t, "a", register(t, db, files[0]))
			}

			testdb.Exec(t, db, `DELETE FROM account_names`)
			register(t, db, sandbox)
			forget(t, db)
			require.Equal(t, "a-2", register(t, db, production), "it leaves the sandbox during the upgrade")
			require.Equal(t, "a-2", register(t, db, production+", requests_per_minute: 5"))
			require.Equal(t, "a", register(t, db, sandbox))
		})
	}
}

func TestTheLatestLabelShowsTheEnvironmentBeforeTheUpgrade(t *testing.T) {
	t.Parallel()
	const (
		testKey = "kind: easypost, secret_env: EZTK1"
		realKey = "kind: easypost, secret_env: EZAK1"
		edit    = ", requests_per_minute: 5"
	)
	for name, tt := range map[string]struct {
		before, after string
		labels        []bool // Their test_mode, oldest first.
		restarted     bool   // A process of 0.8.0 has started after the last label.
		want          string
	}{
		"OnlyTheKeyLeaves":      {testKey, realKey, []bool{true}, false, "a-2"},
		"OnlyTheKeyEnters":      {realKey, testKey, []bool{false}, false, "a-2"},
		"LeavesWithOtherEdits":  {testKey + ", sandbox: true", realKey + edit, []bool{true}, true, "a-2"},
		"StaysInTheSandbox":     {testKey, testKey + ", sandbox: true", []bool{true}, false, "a"},
		"HadLeftAndSold":        {realKey, realKey + edit, []bool{true, false}, false, "a"},
		"HadEnteredAndSold":     {testKey, testKey + edit, []bool{false, true}, false, "a"},
		"KeyLeavesAfterRestart": {testKey, realKey, []bool{true}, true, "a-2"},
		"KeyEntersAfterRestart": {realKey, testKey, []bool{false}, true, "a-2"},
		"KeepsItsTestKey":       {testKey, testKey, []bool{true}, true, "a"},
		"KeepsItsRealKey":       {realKey, realKey, []bool{false}, true, "a"},
		"NothingTells":          {realKey, realKey + edit, nil, false, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := testdb.New(t)
			register(t, db, tt.before)
			for i, test := range tt.labels {
				sell(t, db, i, test)
			}
			if tt.restarted {
				register(t, db, tt.before)
			}
			forget(t, db)
			require.Equal(t, tt.want, register(t, db, tt.after))
		})
	}
}
