package reconcile

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/user"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/storage/lineage"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

func TestImportsAreAudited(t *testing.T) {
	t.Parallel()
	b := setup(t)
	me, err := user.Current()
	require.NoError(t, err)
	add := func(n int) {
		b.buy(label{n: n})
		b.invoiceFile(fmt.Sprint(n, ".csv"), fmt.Sprint("INV-", n), "8.40", row{tracking: tracking(n), amount: "8.40"})
	}
	add(1)
	b.run("--no-store")
	b.run("--as-of=2999-01-01")
	require.Zero(t, b.count("audit_log"), "nothing was stored")
	b.run("--actor=ada", "--why=March")
	add(2)
	b.run()
	add(3)
	for range 2 {
		require.Equal(t, exitClean, b.nightly(b.nightlyConfig(""), 31).status)
	}
	entries := testdb.Value[string](t, b.pool, `
		SELECT string_agg(concat_ws(' ', actor, subject, reason), E'\n' ORDER BY entry_id) FROM audit_log WHERE action = 'invoice.import'`)
	require.Regexp(t, `^ada 1.csv March \(1 line for sim; SHA-256 \w{12}\)\n\Q`+me.Username+`\E 2.csv 1 line .*\n(nightly .*\n)*nightly 3.csv 1 line .*$`, entries)
	require.Equal(t, b.count("invoice_files"), b.count("audit_log"), "one entry per stored reading")

	add(4)
	b.exec(`ALTER TABLE audit_log ADD CHECK (false) NOT VALID`)
	require.Equal(t, exitInternal, b.run().status)
	require.Equal(t, b.count("invoice_files"), b.count("audit_log"), "no file is stored without its entry")
}

func TestNightlyOnACopyChangesNothingOutside(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.file("a.csv", priced("9.90"))
	var sent atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { sent.Add(1) }))
	defer receiver.Close()
	box, port := startMail(t)
	config := b.nightlyConfig(fmt.Sprintf(`notify:
  smtp: {host: 127.0.0.1, port: %s, tls: none, from: waybill@example.com, to: [finance@example.com]}
  webhook: {url: %q}`, port, receiver.URL))
	b.exec(`INSERT INTO database_lineage DEFAULT VALUES`)
	b.as(manualGrants(t)[:5])
	require.Equal(t, exitFindings, b.nightly(config, 20).status)
	reports := func() []string {
		return []string{b.reported("2015-03-20/nightly.json"), b.reported("2015-03-20/sim/exceptions.csv")}
	}
	original := reports()

	require.NoError(t, lineage.Raise(t.Context(), b.pool, "loaded from a dump"))
	b.exec(`UPDATE labels SET cost_cents = 990`) // The finding would be withdrawn.
	got := b.nightly(config, 20, "--full")
	require.Equal(t, exitInternal, got.status)
	require.Contains(t, got.stderr, "loaded from a dump")
	require.Equal(t, original, reports())
	require.Contains(t, b.reported("unconfirmed/2015-03-20/nightly.json"), "sim: clean")
	require.Equal(t, []int{1, 1}, []int{int(sent.Load()), len(box)})

	b.exec(lineage.Acknowledge)
	require.Equal(t, exitClean, b.nightly(config, 20).status)
	require.Equal(t, []int{2, 2}, []int{int(sent.Load()), len(box)})
}

// The pooler gives each transaction the next of its sessions, so a run can rely on none of them.
func TestRunsThroughATransactionPooler(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.file("a.csv", priced("9.40"))
	want := b.run("--no-store")
	b.url = pgrig.PgBouncerWith(t, b.url, "server_round_robin = 1", "default_pool_size = 3", "min_pool_size = 3")
	require.Equal(t, want, b.run("--no-store"))
	require.Zero(t, b.count("invoice_files"))
	for _, got := range []result{b.run(), b.run(), b.nightly(b.nightlyConfig(""), 20), b.nightly(b.nightlyConfig(""), 20)} {
		require.Equal(t, exitFindings, got.status, got.stderr)
	}
	require.Equal(t, 1, b.count("findings WHERE kind = 'over_billed'"))

	b.exec(`ALTER TABLE invoice_totals ADD CHECK (false) NOT VALID`)
	require.Equal(t, exitInternal, b.run().status, "saving fails after the temporary tables were committed")
	require.Zero(t, b.count("pg_class WHERE relpersistence = 't'"), "temporary tables stayed behind")
	require.Zero(t, b.count("pg_locks JOIN pg_database d ON d.oid = database WHERE locktype = 'advisory' AND datname = current_database()"))
}

func TestBothUPSDownloadsOfAnInvoiceCountOnce(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	for _, name := range []string{"ups-summary.csv", "ups-correction.csv"} {
		b.file(name, sample(t, name))
	}
	require.Equal(t, exitInput, b.run("--carrier=ups").status)
	require.Contains(t, kinds(b), "error invoice_changed")
	require.Len(t, b.table("invoices.csv"), 1)
}
