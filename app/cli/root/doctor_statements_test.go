package root

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

// statementChecks runs doctor, and returns the part of its output that checkStatements prints.
func statementChecks(t *testing.T, env map[string]string) string {
	t.Helper()
	var out strings.Builder
	Run(t.Context(), []string{"doctor"}, func(name string) string { return env[name] }, &out, io.Discard)
	part := regexp.MustCompile(`(?m)^(\w+ +(database role|privileges of role|[\w, ]+ as role).*\n(      .*\n)*)+`)
	return part.FindString(out.String())
}

// restrictedRoles is a database with the roles of docs/operators/security.md. The role "both" has the privileges of an
// API and a worker, but is no superuser, so it can lose them.
type restrictedRoles struct {
	url   string
	owner *pgxpool.Pool
	names map[string]string
}

func newRestrictedRoles(t *testing.T) restrictedRoles {
	t.Helper()
	d := restrictedRoles{url: testdb.URL(t), names: map[string]string{}}
	d.owner = testdb.Pool(t, d.url)
	for _, program := range []string{"api", "console", "admin", "worker", "archive", "reconcile", "both"} {
		d.names[program] = testdb.Role(t, d.owner)
	}
	n := d.names
	require.NoError(t, migrations.Grant(t.Context(), d.owner, migrations.Roles{
		API: n["api"], Console: n["console"], ConsoleAdmin: n["admin"], Worker: n["worker"], Archive: n["archive"], Reconcile: n["reconcile"],
	}))
	require.NoError(t, migrations.Grant(t.Context(), d.owner, migrations.Roles{API: n["both"], Worker: n["both"]}))
	return d
}

// doctor returns the statement checks of a program's role, whose random name it replaces with ROLE.
func (d restrictedRoles) doctor(t *testing.T, program, console string) string {
	t.Helper()
	out := statementChecks(t, map[string]string{"DATABASE_URL": testdb.As(d.url, d.names[program]), "WAYBILL_CONSOLE": console})
	return strings.ReplaceAll(out, d.names[program], "ROLE")
}

func TestDoctorTriesWhatEachRoleMayDo(t *testing.T) {
	t.Parallel()
	const (
		start  = `^ok    privileges of role ROLE\n`
		reads  = `ok    LISTEN as role ROLE\nok    finance and console queries as role ROLE\n$`
		fetch  = `ok    job fetch as role ROLE\n`
		api    = start + `ok    accept as role ROLE\n +An API's role cannot claim.*\n` + reads
		worker = start + `ok    claim and complete as role ROLE\n +A worker's role cannot accept.*\n` + fetch + `$`
	)
	d := newRestrictedRoles(t)
	require.Regexp(t, start+`ok    accept, claim and complete as role ROLE\n`+fetch+reads, d.doctor(t, "both", "false"))
	require.Regexp(t, api, d.doctor(t, "api", "false"))
	require.Regexp(t, api, d.doctor(t, "console", "true"))
	require.Regexp(t, api, d.doctor(t, "admin", "true"))
	require.Regexp(t, worker, d.doctor(t, "worker", "true"))
	require.Regexp(t, worker, d.doctor(t, "archive", "false"))
	require.Regexp(t, `^warn  database role: ROLE is not the role of an API or a worker.*\n.*\n$`, d.doctor(t, "reconcile", "false"))
	require.Regexp(t, `FAIL  privileges of role ROLE: it lacks .* ON console_sessions.*\n.*waybill migrate --console-role ROLE\n`, d.doctor(t, "api", "true"))
}

func TestDoctorFindsFaultsInThePurchasePath(t *testing.T) {
	t.Parallel()
	const raise = `CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'the audit table is gone'; END$$; `
	const fromAudit = `.*the audit table is gone.*\n.*function audit\(\)`
	for name, tc := range map[string]struct{ program, fault, want string }{
		"AnAPIThatCannotInsertIsNoWorker": {
			"api", `REVOKE INSERT ON label_intents FROM ROLE`,
			`FAIL  privileges of role ROLE: it lacks INSERT ON label_intents\n.*migrate --api-role ROLE\nFAIL  accept as role ROLE: accept: .*label_intents`,
		},
		"JobSequence": {
			"api", `REVOKE USAGE ON SEQUENCE river_job_id_seq FROM ROLE`,
			`it lacks USAGE ON river_job_id_seq\n.*\nFAIL  accept as role ROLE: accept: inserting 1 jobs`,
		},
		"WorkerCannotRecordACall": {
			"worker", `REVOKE UPDATE ON label_intents FROM ROLE`,
			`it lacks UPDATE ON label_intents\n.*--worker-role ROLE\nFAIL  claim and complete as role ROLE: claim: .*label_intents`,
		},
		"WorkerCannotStoreALabel":    {"worker", `REVOKE INSERT ON labels FROM ROLE`, `FAIL  claim and complete as role ROLE: complete: .*table labels`},
		"WorkerCannotStoreADocument": {"worker", `REVOKE INSERT ON label_documents FROM ROLE`, `FAIL  claim and complete as role ROLE: complete: .*label_documents`},
		"WorkerCannotDeleteAJob":     {"worker", `REVOKE DELETE ON river_job FROM ROLE`, `FAIL  claim and complete as role ROLE: complete: .*river_job`},
		"WorkerCannotFetch":          {"worker", `REVOKE UPDATE ON river_job FROM ROLE`, `FAIL  job fetch as role ROLE: fetching jobs: .*river_job`},
		"PrivilegesOfOtherStatements": {
			"worker", `REVOKE INSERT, UPDATE ON worker_heartbeats FROM ROLE; REVOKE UPDATE (prepared) ON recoveries FROM ROLE`,
			`FAIL  privileges of role ROLE: it lacks UPDATE \(prepared\) ON recoveries; INSERT, UPDATE ON worker_heartbeats\n`,
		},
		"Invoices": {"api", `REVOKE SELECT ON invoices FROM ROLE`, `FAIL  finance and console queries as role ROLE: .*invoices`},
		"FunctionBeforeTheCommit": {
			"api", `REVOKE EXECUTE ON FUNCTION pg_current_xact_id FROM PUBLIC`,
			`FAIL  accept as role ROLE: preparing to commit: .*\n.*GRANT EXECUTE ON FUNCTION pg_current_xact_id\(\) TO ROLE;`,
		},
		"FunctionOfTheGuard": {
			"worker", `REVOKE EXECUTE ON FUNCTION pg_postmaster_start_time FROM PUBLIC`,
			`FAIL  claim and complete as role ROLE: claim: .*\n.*GRANT EXECUTE ON FUNCTION pg_postmaster_start_time\(\) TO ROLE;`,
		},
		"FunctionOfAPlannedStatement": {
			"worker", `REVOKE EXECUTE ON FUNCTION date_bin(interval, timestamptz, timestamptz) FROM PUBLIC`,
			`FAIL  claim and complete as role ROLE: complete: .*\n.*GRANT EXECUTE ON FUNCTION date_bin\(interval,timestamp with time zone,.*\) TO ROLE;`,
		},
		"Trigger": {
			"both", raise + `CREATE TRIGGER audit AFTER INSERT ON labels FOR EACH ROW EXECUTE FUNCTION audit()`,
			`FAIL  accept, claim and complete as role ROLE: complete: ` + fromAudit,
		},
		"DeferredTrigger": {
			"api", raise + `CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON label_intents INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION audit()`,
			`FAIL  accept as role ROLE: preparing to commit: ` + fromAudit,
		},
		"TriggerThatSkipsTheLease": {
			"both", `CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RETURN NULL; END$$;
				CREATE TRIGGER skip BEFORE UPDATE ON idempotency_keys FOR EACH ROW EXECUTE FUNCTION skip()`,
			`FAIL  accept, claim and complete as role ROLE: claim: .*"busy" instead of "granted"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newRestrictedRoles(t)
			testdb.Exec(t, d.owner, strings.ReplaceAll(tc.fault, "ROLE", d.names[tc.program]))
			require.Regexp(t, tc.want, d.doctor(t, tc.program, "false"))
		})
	}
}

func TestDoctorFailsOnAReadOnlyConnection(t *testing.T) {
	t.Parallel()
	require.Regexp(t, `FAIL  accept, claim and complete as role \w+: .*read.only`,
		run(t, 1, "doctor", "--database-url", testdb.URL(t)+"&default_transaction_read_only=on"))
}

func TestDoctorNeedsOneConnectionPerPool(t *testing.T) {
	t.Parallel()
	out := statementChecks(t, map[string]string{"DATABASE_URL": testdb.URL(t) + "&pool_max_conns=1"})
	require.Contains(t, out, "ok    finance and console queries")
	require.NotContains(t, out, "FAIL")
}

func TestDoctorBehindATransactionPooler(t *testing.T) {
	t.Parallel()
	url := pgrig.PgBouncer(t, testdb.URL(t))
	for _, declared := range []string{"transaction", "none", "none"} { // A run must leave no prepared statement for the next.
		require.Regexp(t, `^ok    privileges.*\nok    accept, claim and complete.*\nok    job fetch.*\nok    finance and console queries.*\n$`,
			statementChecks(t, map[string]string{"DATABASE_URL": url, "WAYBILL_DB_POOLER": declared}))
	}
}
