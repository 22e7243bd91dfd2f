package root

import (
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/test/testdb"
)

func doctorReport(t *testing.T, url string) string {
	t.Helper()
	var out strings.Builder
	Run(t.Context(), []string{"doctor", "--database-url", url}, noEnv, &out, io.Discard)
	return out.String()
}

func TestDoctorFailsOnlyIfOrdersWaitWithoutAWorker(t *testing.T) {
	t.Parallel()
	d := newRestrictedRoles(t)
	require.NotContains(t, doctorReport(t, d.url), "waiting orders")

	testdb.Exec(t, d.owner, `INSERT INTO idempotency_keys (caller_id, idem_key, request_hash) VALUES ('shop', 'k', sha256(''))`)
	for _, role := range []string{"api", "worker"} {
		require.Contains(t, doctorReport(t, testdb.As(d.url, d.names[role])), "FAIL  waiting orders: orders are waiting, but no worker is connected")
	}

	testdb.Exec(t, d.owner, `
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release, seen_at)
		VALUES (gen_random_uuid(), 'worker', '', '', '{}', '', '', '{}', $1, now() + interval '1 hour')`, command.Release)
	require.NotContains(t, doctorReport(t, d.url), "waiting orders")
}

func TestDoctorWarnsOfAccountsThatAreNotSelling(t *testing.T) {
	t.Parallel()
	d := newRestrictedRoles(t)
	testdb.Exec(t, d.owner, `
		INSERT INTO carrier_accounts (carrier, throttled_until) VALUES ('dhl', NULL), ('ups', NULL), ('usps', now() + interval '1 hour');
		INSERT INTO dispatch_accounts (carrier, down) VALUES ('ups', true)`)
	report := doctorReport(t, testdb.As(d.url, d.names["api"]))
	require.Regexp(t, `warn  account ups: .* purchases fail.*\n.*\nwarn  account usps: .* throttled`, report)
	require.NotContains(t, report, "account dhl")
}

func TestDoctorNamesAForgottenTransaction(t *testing.T) {
	t.Parallel()
	d := newRestrictedRoles(t)
	url := testdb.As(d.url, d.names["worker"])
	tx, err := d.owner.Begin(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, tx.Rollback(t.Context())) }()

	_, err = tx.Exec(t.Context(), `SET LOCAL application_name = psql; SELECT FROM labels`)
	require.NoError(t, err)
	require.Contains(t, doctorReport(t, url), "ok    locks", "a reader, such as a backup, blocks nothing")

	_, err = tx.Exec(t.Context(), `SELECT FROM dispatch_accounts FOR UPDATE`)
	require.NoError(t, err)
	require.Regexp(t, `warn  locks: session \d+ \(application 'psql'.*\) holds locks in dispatch_accounts\n`, doctorReport(t, url))
}

func TestDoctorConnectsOnceToADatabaseThatFails(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var attempts atomic.Int64
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			attempts.Add(1)
			_ = conn.Close()
		}
	})
	report := doctorReport(t, "postgres://waybill@"+listener.Addr().String()+"/waybill?sslmode=disable")
	require.NoError(t, listener.Close())
	accepting.Wait()
	require.Contains(t, report, "FAIL  database")
	require.EqualValues(t, 1, attempts.Load())
}
