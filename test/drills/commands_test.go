//go:build drills

package drills

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// This file runs the commands that open the database, for the drills that put something in front of it.

const audited = " --actor=ops --why=drill"

// waybill runs commands whose arguments contain no spaces, and returns the output of the last one.
func (h hosted) waybill(wantStatus int, commands ...string) (out string) {
	h.T.Helper()
	for _, command := range commands {
		out = h.Run(wantStatus, "waybill", strings.Fields(command)...)
	}
	return out
}

// one returns the first row of a query.
func (h hosted) one(sql string) string {
	h.T.Helper()
	rows := h.Query(sql)
	require.NotEmpty(h.T, rows, sql)
	return rows[0]
}

// keepBooks reconciles an invoice that overcharges a label, pays it, and closes March 2015.
func (h hosted) keepBooks(label stack.Response) {
	h.Query(`UPDATE labels SET bought_at = '2015-03-02T12:00:00Z' RETURNING ''`)
	invoice, out := stack.InvoiceFor(h.T, "2015-03-09", label), h.T.TempDir()
	run := "reconcile run --carrier=sim --as-of=2015-03-31 --out=" + out
	nightly := testfile.Temp(h.T, "nightly.yaml", fmt.Sprintf("out: %s\nsources:\n- folder: %s\n", out, filepath.Dir(invoice)))
	h.waybill(1, run+" --no-store "+invoice, run+" --settle "+invoice, run+" --allow-empty", "reconcile nightly --as-of=2015-03-31 --config="+nightly)

	finding, file := h.one(`SELECT finding_id FROM findings WHERE kind = 'over_billed'`), h.one(`SELECT sha256 FROM invoice_files`)
	for _, decision := range []string{"note", "ack", "reopen", "dispute"} {
		h.waybill(0, "reconcile findings "+decision+" "+finding+audited)
	}
	h.waybill(0, "reconcile files withdraw "+file+audited, "reconcile files restore "+file+audited,
		"reconcile payments record I1 --amount=3.00 --date=2015-03-20 --reference=ACH1 --actor=ann")
	h.waybill(0, "reconcile payments reverse "+h.one(`SELECT payment_id::text FROM invoice_payments`)+audited,
		"reconcile payments opening --carrier=sim --through=2015-03-31"+audited,
		"reconcile close 2015-03 --preview", "reconcile close 2015-03 --actor=ann")
}

// useFinanceRoutes uses the pools and the evaluations of the finance routes and the console.
func (h hosted) useFinanceRoutes() {
	finance := *h.Stack
	finance.Key = h.waybill(0, "keys create --caller=finance --scopes=finance:read,finance:write")
	for _, path := range []string{"/v1/invoices", "/v1/findings", "/v1/months/2015-04?preview=true"} {
		got := finance.Get(h.URL + path)
		require.Equal(h.T, http.StatusOK, got.Status, "%s: %s", path, got.Body)
	}

	jar, err := cookiejar.New(nil)
	require.NoError(h.T, err)
	browser := &http.Client{Jar: jar}
	visit := func(method, path string, form url.Values) string {
		r, err := http.NewRequestWithContext(h.T.Context(), method, h.URL+"/console"+path, strings.NewReader(form.Encode()))
		require.NoError(h.T, err)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		got, err := browser.Do(r)
		require.NoError(h.T, err)
		defer got.Body.Close()
		body, err := io.ReadAll(got.Body)
		require.NoError(h.T, err)
		require.Equal(h.T, http.StatusOK, got.StatusCode, path)
		return string(body)
	}
	visit(http.MethodPost, "/sign-in", url.Values{"key": {finance.Key}})
	for _, path := range []string{"/", "/orders", "/invoices", "/months/preview?month=2015-04", "/exports/accruals.csv"} {
		require.NotContains(h.T, visit(http.MethodGet, path, nil), `name="key"`, "%s asks to sign in", path)
	}
}

func (h hosted) createEndpoint() {
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	h.T.Cleanup(receiver.Close)
	h.waybill(0, "webhooks create --caller=shop --url="+receiver.URL)
}

// administer changes keys, sessions, accounts and webhook endpoints, and erases order 1.
func (h hosted) administer() {
	h.waybill(0, "migrate")
	h.createEndpoint()
	endpoint := h.one(`SELECT endpoint_id::text FROM webhook_endpoints`)
	h.waybill(0, "webhooks rotate "+endpoint, "webhooks disable "+endpoint, "webhooks enable "+endpoint,
		"webhooks redeliver --since=2015-01-01T00:00:00Z "+endpoint, "webhooks test "+endpoint,
		"sessions end finance", "keys revoke "+h.one(`SELECT key_id::text FROM api_keys ORDER BY created_at DESC`),
		"accounts pause sim"+audited, "accounts resume sim"+audited, "intents erase 1"+audited)

	encrypting := *h.Stack
	encrypting.Env = append(slices.Clip(h.Env), "WAYBILL_WEBHOOK_ENCRYPTION_KEYS="+base64.StdEncoding.EncodeToString(make([]byte, 32)))
	hosted{&encrypting, h.sim}.waybill(0, "webhooks encrypt", "webhooks decrypt")

	settled := h.one(`SELECT intent_id::text FROM label_intents`)
	out, _ := h.Command(stack.Current, "waybill", strings.Fields("intents settle --verdict=not_bought_give_up --attempts=1 "+settled+audited)...).CombinedOutput()
	require.Contains(h.T, string(out), "purchased", "settle reads the intent, and refuses")
}

// moveDocuments moves the documents to a bucket and back.
func (h hosted) moveDocuments(s3 *seaweed.Server) {
	store := s3.URL + "/" + seaweed.Bucket + "/" + strings.ReplaceAll(h.T.Name(), "/", "-") + "?region=" + seaweed.Region
	h.Env = append(h.Env, "AWS_ACCESS_KEY_ID="+seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY="+seaweed.SecretKey)
	h.waybill(0, "documents take-over --force --document-store="+store+audited, "documents move --document-store="+store,
		"documents move --to-postgres --keep-old=0", "documents status", "documents dismiss-deletions"+audited)
}

// recover stops the services, and begins and ends a recovery.
func (h hosted) recover() {
	h.Stop()
	h.waybill(0, "recovery begin --lost-since="+time.Now().UTC().Format(time.RFC3339)+audited,
		"recovery status", "recovery repeated --all"+audited, "recovery end"+audited)
}

// printReports runs the commands that write nothing.
func (h hosted) printReports() {
	h.waybill(0, "accounts risks", "intents settle-many --carrier=sim --verdict=bought --save="+filepath.Join(h.T.TempDir(), "plan")+audited)
	h.waybill(0, "keys list", "sessions list", "accounts list", "accounts responses sim",
		"webhooks list", "webhooks log "+h.one(`SELECT endpoint_id::text FROM webhook_endpoints`),
		"archive status", "archive verify",
		"reconcile findings list", "reconcile findings show "+h.one(`SELECT finding_id FROM findings`), "reconcile files list",
		"reconcile invoices", "reconcile payments list", "reconcile disputes", "reconcile months", "reconcile journal 2015-03")
}
