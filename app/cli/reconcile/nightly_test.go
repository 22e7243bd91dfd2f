package reconcile

import (
	"encoding/base64"
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-smtp"
	"github.com/prometheus/client_golang/prometheus"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/nightly"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

// nightlyConfig writes a configuration whose first source is the bundle's folder.
func (b *bundle) nightlyConfig(more string) string {
	return b.rulesFile(fmt.Sprintf("out: %s\nsources:\n- folder: %s\n%s\n", b.out, b.in, more))
}

func (b *bundle) nightly(config string, day int, args ...string) result {
	b.t.Helper()
	return b.command(append([]string{"nightly", "--config=" + config, fmt.Sprintf("--as-of=2015-03-%02d", day)}, args...)...)
}

func (b *bundle) summary(day int) (s nightly.Summary) {
	b.t.Helper()
	require.NoError(b.t, json.Unmarshal([]byte(b.reported(fmt.Sprintf("2015-03-%02d/nightly.json", day))), &s))
	return s
}

func TestNightlyCoversAllCarriers(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	for _, name := range strings.Fields("acme-good.csv fedex-download.zip ups-summary.csv dhl-premium.csv usps-good.csv easypost-good.csv") {
		b.file(name, sample(t, name))
	}
	b.file("header-only.csv", printInvoiceFile("", "", ""))
	config := b.nightlyConfig("skip: [shipengine]")
	for night, files := range []int{7, 0} {
		got := b.nightly(config, 20+night)
		require.Equal(t, exitClean, got.status, got)
		require.Len(t, b.summary(20+night).Carriers, 6)
		require.Equal(t, files, b.summary(20 + night).Sources[0].NewFiles)
	}
	require.Equal(t, "67.05", b.table("2015-03-21/fedex/invoices.csv")[0]["matched"])

	b.exec(`UPDATE labels SET void_state = 'voided', voided_at = '2015-03-22 10:00Z' WHERE order_id = 9001`)
	require.Empty(t, b.nightly(config, 22).stderr)
	require.Equal(t, "void_credit_missing", b.table("2015-03-22/fedex/exceptions.csv")[0]["kind"], "a matched label is examined again")
}

func TestNightlyWaitsForAnotherEvaluation(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.file("a.csv", priced("8.40"))
	other, err := b.pool.Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = other.Rollback(t.Context()) }()
	testdb.Exec(t, other, `SELECT pg_advisory_xact_lock(hashtextextended('waybill reconcile sim', 0))`)
	config, ended := b.nightlyConfig(""), make(chan result, 1)
	go func() { ended <- b.nightly(config, 20) }()

	// Any other run gives up after ten seconds.
	require.Eventually(t, func() bool {
		return len(ended) > 0 || testdb.Value[bool](t, b.pool, `
			SELECT EXISTS (
				SELECT FROM pg_stat_activity
				WHERE datname = current_database() AND query LIKE 'SELECT pg_try_advisory%' AND backend_start < now() - interval '12 seconds'
			)`)
	}, 2*time.Minute, 200*time.Millisecond)
	require.NoError(t, other.Rollback(t.Context()))
	got := <-ended
	require.Equal(t, exitClean, got.status, got)
}

func TestFailingSourceIsNeverClean(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.file("a.csv", priced("8.40"))
	missing := filepath.Join(t.TempDir(), "missing")
	config := b.rulesFile(fmt.Sprintf("out: %s\nsources: [{folder: %s}, {folder: %s}]", b.out, missing, b.in))
	for range 2 {
		require.Equal(t, exitInput, b.nightly(config, 20).status)
		require.Equal(t, exitInput, b.summary(20).Carriers[0].ExitStatus)
		require.Equal(t, "8.40", b.table("2015-03-20/sim/invoices.csv")[0]["matched"])
		b.decide("ack", b.table("2015-03-20/sim/exceptions.csv")[0]["finding_id"])
	}
	require.Zero(t, b.gauge("last_success_timestamp_seconds"))
	require.NoError(t, os.Mkdir(missing, 0o700))
	require.Equal(t, exitClean, b.nightly(config, 21).status)
	require.Positive(t, b.gauge("last_success_timestamp_seconds"))

	first, err := store.New(b.pool).Runs(t.Context(), "", store.Paging{Limit: 1})
	require.NoError(t, err)
	rest, err := store.New(b.pool).Runs(t.Context(), "sim", store.Paging{Cursor: first.Next})
	require.NoError(t, err)
	require.Equal(t, []int{exitClean, exitInput, 2}, []int{first.Items[0].ExitStatus, rest.Items[0].ExitStatus, len(rest.Items)})
}

func TestTheSummaryNamesTheRemediesForAnUnreadableFile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	config := b.rulesFile(fmt.Sprintf("out: %s\nsources: [{folder: %s, carrier: sim}]", b.out, b.in))
	b.file("a.csv", strings.Replace(priced("8.40"), "currency", "money", 1))
	require.Equal(t, exitInput, b.nightly(config, 20).status)
	require.Contains(t, b.summary(20).Text, "upload it in the console, or set columns, date_order")

	b.file("a.csv", priced("8.40"))
	require.Equal(t, exitInput, b.nightly(config, 21).status, "only a person knows that this file replaces the other")
	require.Contains(t, b.summary(21).Text, "If you have replaced a file, acknowledge its finding.")
	b.decide("ack", b.table("2015-03-21/sim/exceptions.csv")[0]["finding_id"])
	require.Equal(t, exitClean, b.nightly(config, 22).status)
	require.NotContains(t, b.summary(22).Text, "acknowledge")
}

func TestTheSummaryNamesOnlyTheRemediesThatApply(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files  []string
		remedy string
	}{
		"Incomplete":  {[]string{printInvoiceFile("INV-1", "2015-03-15", "18.40", row{tracking: tracking(1), amount: "8.40"})}, "Supply its missing parts"},
		"Conflicting": {[]string{priced("8.40"), priced("9.40")}, "Ask the carrier which is valid"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.buy(label{n: 1})
			for i, content := range c.files {
				b.file(fmt.Sprintf("%d.csv", i), content)
			}
			config := b.rulesFile(fmt.Sprintf("out: %s\nsources: [{folder: %s, carrier: sim}]", b.out, b.in))
			require.Equal(t, exitInput, b.nightly(config, 20).status)
			text := b.summary(20).Text
			require.Contains(t, text, c.remedy)
			require.NotContains(t, text, "read a file differently")
			require.NotContains(t, text, "replaced a file")
		})
	}
}

func (b *bundle) gauge(name string) float64 {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(store.New(b.pool).Collector())
	families, err := registry.Gather()
	require.NoError(b.t, err)
	for _, f := range families {
		if f.GetName() == "waybill_reconcile_"+name {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	return -1
}

// mailbox is an SMTP session that keeps messages.
type mailbox chan string

func (mailbox) Reset()                               {}
func (mailbox) Logout() error                        { return nil }
func (mailbox) Mail(string, *smtp.MailOptions) error { return nil }
func (mailbox) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (m mailbox) Data(r io.Reader) error {
	content, err := io.ReadAll(r)
	m <- strings.ReplaceAll(string(content), "=\r\n", "")
	return err
}

func startMail(t *testing.T) (box mailbox, port string) {
	t.Helper()
	box = make(mailbox, 8)
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return box, nil }))
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return box, port
}

func TestNightlySendsItsSummary(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.file("a.csv", priced("9.90"))
	b.env["HOOK_SECRET"] = "whsec_" + base64.StdEncoding.EncodeToString([]byte("a secret for this test"))
	verifier, err := standardwebhooks.NewWebhook(b.env["HOOK_SECRET"])
	require.NoError(t, err)
	hooks := make(chan string, 8)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if err := verifier.Verify(body, r.Header); err != nil {
			t.Error(err)
		}
		hooks <- string(body)
	}))
	defer receiver.Close()
	box, port := startMail(t)
	config := b.nightlyConfig(fmt.Sprintf(`rules: %s
notify:
  smtp: {host: 127.0.0.1, port: %s, tls: none, from: waybill@example.com, to: [finance@example.com]}
  webhook: {url: "%s/private", secret_env: HOOK_SECRET}`, b.rulesFile("carriers: {sim: {tolerances: {total: {}}, dispute_days: 10}}"), port, receiver.URL))

	got := b.nightly(config, 20)
	require.Equal(t, exitFindings, got.status, got)
	require.Contains(t, <-box, "sim: needs review, 1 to review, 1.50 USD open, earliest deadline 2015-03-25")
	require.JSONEq(t, b.reported("2015-03-20/nightly.json"), <-hooks)
	require.InDelta(t, 1.5, b.gauge("open_amount"), 0)
	require.InDelta(t, time.Date(2015, 3, 25, 0, 0, 0, 0, time.UTC).Unix(), b.gauge("dispute_deadline_timestamp_seconds"), 0)

	b.env["HOOK_SECRET"] = ""
	got = b.nightly(config, 21)
	require.Equal(t, exitInternal, got.status)
	require.Contains(t, got.stderr, "HOOK_SECRET")
	require.Len(t, box, 1, "the mail is sent although the webhook is not")
}

func TestNightlyCollectsShipEngineReports(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	b.env["SE_KEY"] = "key"
	responses := map[string]string{
		"?page_size=100&page=1": `{"reports": [{"report_id": "rpt_1"}], "pages": 1}`, "rpt_1": sample(t, "shipengine-adjustments.csv"),
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Api-Key") != "key" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = io.WriteString(w, responses[strings.TrimPrefix(r.RequestURI, "/v1/incubator/adjustments/reports/")])
	}))
	defer server.Close()
	b.nightly(b.nightlyConfig(`- shipengine: {base_url: "`+server.URL+`", api_key_env: SE_KEY}`), 20)
	require.Equal(t, "1.20", b.table("2015-03-20/shipengine/invoices.csv")[0]["adjustments"])
}

func TestNightlyConfigErrors(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for more, says := range map[string]string{
		"- sftp: {host: 127.0.0.1, user: u, key_file: k}": "known_hosts",
		"- {carrier: ups}":  "exactly one of",
		"  date_order: dmy": "day-first",
		"timezone: Chicago": "IANA",
		"notfy: {}":         "notfy",
	} {
		got := b.nightly(b.nightlyConfig(more), 20)
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, says)
	}
	_, err := nightly.Load("../../../deploy/reconcile.yaml")
	require.NoError(t, err)
}

func TestNextRunFollowsTheLocalClock(t *testing.T) {
	t.Parallel()
	zone, err := time.LoadLocation("America/Chicago")
	require.NoError(t, err)
	now := time.Date(2015, 3, 7, 23, 30, 0, 0, zone)
	require.Equal(t, 23*time.Hour, nextRun(now, now).Sub(now))
	require.Equal(t, now, nextRun(now.Add(-time.Minute), now))
}

func TestNightlyWithoutAConfigurationGivesARemedy(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.env = map[string]string{"WAYBILL_CARRIERS": filepath.Join(b.in, "carriers.yaml")}
	for _, args := range [][]string{{"nightly"}, {"nightly", "--config", filepath.Join(b.in, "reconcile.yaml")}} {
		got := b.command(args...)
		require.Equal(t, exitUsage, got.status)
		require.Regexp(t, `reconcile.yaml does not exist.*"waybill init".*"waybill reconcile run"`, got.stderr)
	}
	b.file("reconcile.yaml", "out: reports\nrules: missing.yaml\n")
	got := b.command("nightly")
	require.Contains(t, got.stderr, "missing.yaml")
	require.NotContains(t, got.stderr, "waybill init", "the configuration itself exists")
}

func TestIgnoredSubfoldersAreNamed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	for _, name := range []string{"ups", "listed", "reports", ".hidden"} {
		require.NoError(t, os.Mkdir(filepath.Join(b.in, name), 0o700))
	}
	b.file("listed/a.csv", priced("8.40"))
	b.file("ups/b.csv", "reading this would fail the run")
	listed := filepath.Join(b.in, "listed") + "/"
	b.out = filepath.Join(b.in, "reports")

	got := b.nightly(b.nightlyConfig("  match: '*.csv'\n- folder: "+listed), 20)
	require.Equal(t, exitClean, got.status, got)
	require.Contains(t, got.stdout, b.in+": 0\n"+`  Subfolders not read: "ups". `)
	require.Equal(t, 1, strings.Count(got.stdout, "Subfolders not read"))
	require.Contains(t, b.summary(20).Text, `"ups"`)

	got = b.runOver([]string{b.in, listed})
	require.Equal(t, exitClean, got.status, got)
	require.Regexp(t, `^warning: the subfolder ".*/ups" was not read.*\n$`, got.stderr)

	for month := range 12 {
		require.NoError(t, os.Mkdir(filepath.Join(listed, fmt.Sprintf("%02d", month+1)), 0o700))
	}
	require.Contains(t, b.nightly(b.nightlyConfig("- folder: "+listed), 31).stdout, `"04", "05", and 7 more. `)
}
