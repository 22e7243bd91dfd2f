package e2e

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/app/cli/reconcile"
	"waybill/simulator"
	"waybill/test/testfile"
)

// TestReferenceExamples sends the example request of every operation in the OpenAPI file, as a reader of /docs would.
func TestReferenceExamples(t *testing.T) {
	t.Parallel()
	c := startCarrier(t, simulator.Faults{}, hooks{})
	s := newStack(t, c, settings{carriers: writeEntries(t, "sim",
		fmt.Sprintf("{name: sim, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed, "+
			"tracking: {daily_requests: 1000, first_check_after: 1s, delivery: true}}", c.url),
		fmt.Sprintf("{name: regional, kind: sim, base_url: %q, account: SIM-2, currency: USD, class: blind}", c.url),
	)})
	s.key = s.createKeyFor("fulfilment", "labels:write", "labels:read", "operator", "finance:read", "finance:write")
	s.startWorker()
	e := readExamples(s, s.startAPI().URL)

	e.buyAndPrint()
	e.closeTheDay()
	e.reviewInvoices()
	e.void()
	e.operate()
	require.ElementsMatch(t, slices.Collect(maps.Keys(e.requests)), slices.Collect(maps.Keys(e.sent)), "every example must be sent")
}

func (e *examples) buyAndPrint() {
	e.sendAll("isAlive", "isReady", "getContract", "listCarriers", "getRates/postal_code", "getRates/order")
	label := e.send("orderLabel/pdf")
	e.use("LabelId", label.Get("label_id"))
	e.use("IntentId", label.Get("intent_id"))
	e.sendAll("getShopOrder", "getIntent", "getOrder", "listIntents", "listLabels", "getLabel", "getDocument", "printLabels")

	e.use("LabelId", e.send("orderLabel/zpl").Get("label_id"))
	require.Contains(e.t, e.exchange(e.requests["getDocument"]), "^XA")
	e.use("LabelId", e.send("orderLabel/international").Get("label_id"))
	e.sendAll("listForms", "getForm")
	e.use("LabelId", e.send("orderLabel/pieces").Get("label_id"))
	e.send("getPieceDocument")
	require.Equal(e.t, "[201,201]", e.send("orderLabels").Get("results.#.status").Raw)

	e.use("LabelId", label.Get("label_id"))
	e.sendAll("correctLabel", "holdLabel")
}

func (e *examples) closeTheDay() {
	day := gjson.Get(e.requests["createManifest"].body, "ship_date").String()
	e.actual[day] = e.send("listManifestGroups").Get("groups.0.ship_date").String()
	manifest := e.send("createManifest")
	require.Equal(e.t, "created", manifest.Get("state").String())
	e.use("ManifestId", manifest.Get("manifest_id"))
	e.sendAll("getManifest", "listManifests", "getManifestForm", "cancelManifest")
}

// marchInvoice gives the month that the examples close something to show.
const marchInvoice = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,ship_date,description,amount,invoice_total\n" +
	"SIM-1-000000,2026-03-09,sim,SIM-1,USD,1,freight,SIM000000900EXAMPLE,,2026-03-02,Shipping charge,6.45,6.45\n"

func (e *examples) reviewInvoices() {
	t, dir, today := e.t, e.t.TempDir(), time.Now().UTC().Format(time.DateOnly)
	header, _, _ := strings.Cut(marchInvoice, "\n")
	creditNote := header + "\nSIM-1-CREDIT," + today + ",sim,SIM-1,USD,1,service_credit,,,,Billing adjustment,-6.45,-6.45\n"
	invoice := e.exchange(exampleRequest{method: http.MethodGet, url: e.carrier.url + "/_sim/invoice?plant=double"})
	args := []string{"run", "--carrier", "sim", "--as-of", today, "--out", filepath.Join(dir, "report")}
	for name, text := range map[string]string{"invoice.csv": invoice, "march.csv": marchInvoice, "credit.csv": creditNote} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		args = append(args, filepath.Join(dir, name))
	}
	env := map[string]string{}
	for _, setting := range e.env {
		name, value, _ := strings.Cut(setting, "=")
		env[name] = value
	}
	var output bytes.Buffer
	status := reconcile.Program{}.Run(t.Context(), args, func(name string) string { return env[name] }, &output, &output)
	require.Equal(t, 1, status, "findings need review:\n%s", &output)

	e.use("FinanceFindingId", e.send("listFindings").Get("findings.#(label_id).finding_id"))
	e.use("FinanceInvoiceId", e.send("listInvoices").Get("invoices.#(lines>1).invoice_id"))
	e.use("FinanceRunId", e.send("listReconciliationRuns").Get("runs.0.run_id"))
	e.use("FinancePaymentId", e.send("recordPayment").Get("payment_id"))
	e.sendAll("decideFindings", "getFinding", "listDisputes", "getInvoice", "listInvoiceLines", "exportInvoices", "exportInvoiceLines",
		"listInvoiceFiles", "getReconciliationReport", "reversePayment", "closeMonth", "getMonth", "listMonths", "exportJournal", "reopenMonth")

	e.use("FinanceCreditId", e.send("listCredits").Get("credits.0.credit_id"))
	e.actual[gjson.Get(e.requests["recordCredit"].body, "credited_on").String()] = today
	e.sendAll("getCredit", "allocateCredit", "undoCredit", "recordCredit", "disputeCharge")

	e.actual[gjson.Get(e.requests["decideFindingGroups"].body, "digest").String()] = e.send("listFindingGroups").Get("digest").String()
	e.sendAll("decideFindingGroups", "exportFindingParcels")
}

func (e *examples) void() {
	e.awaitCount(6, `SELECT count(*) FROM label_tracking`)
	e.exec(`UPDATE label_tracking SET ships_at = now() - interval '4 days'`)
	e.awaitCount(6, `SELECT count(*) FROM label_tracking WHERE unused`)
	unused := e.send("listUnusedLabels")
	e.sendAll("exportUnusedLabels", "getTracking", "voidLabel")
	e.use("LabelId", unused.Get("unused_labels.#(label.held==false).label.label_id"))
	e.send("voidLabels")
	e.awaitCount(2, `SELECT count(voided_at) FROM labels`)
	e.send("eraseOrder")
}

func (e *examples) operate() {
	// place sends the first example as another order, without waiting for its label.
	place := func(number, fields string, fault simulator.Fault) gjson.Result {
		if fault != "" {
			e.exchange(exampleRequest{
				method: http.MethodPut, url: e.carrier.url + "/_sim/faults", body: fmt.Sprintf(`{"rules": [{"fault": %q, "count": 1}]}`, fault),
			})
		}
		r := e.requests["orderLabel/pdf"]
		r.header = []string{"Idempotency-Key", "label:" + number + ":1:v1"}
		r.body = strings.Replace(r.body, "9001", number+fields, 1)
		return gjson.Get(e.exchange(r), "intent_id")
	}
	e.use("IntentId", place("9007", `, "carrier": "regional"`, simulator.ErrorBeforeCharge))
	e.awaitCount(1, `SELECT count(*) FROM label_intents WHERE state = 'in_doubt' AND settled_by = 'person'`)
	e.send("settleIntent")
	e.awaitCount(7, `SELECT count(*) FROM labels`)

	place("9008", "", simulator.Malformed)
	e.awaitCount(8, `SELECT count(*) FROM labels`)
	e.send("listUnreadableResponses")
	place("9009", `, "max_cost_cents": 1000`, simulator.OverPrice)
	e.awaitCount(3, `SELECT count(voided_at) FROM labels`)
	e.sendAll("listDiscardedLabels", "listAccounts", "pauseAccount")

	e.use("IntentId", place("9010", "", ""))
	e.sendAll("cancelIntent", "stopShopOrder")
}

func TestMigratingGuide(t *testing.T) {
	t.Parallel()
	page := testfile.Read(t, "../../docs/integrators/migrating.md")
	_, body, _ := strings.Cut(page, " -d '")
	body, _, found := strings.Cut(body, "'\n```")
	require.True(t, found, "the page has an order")

	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	s.startWorker()
	got, err := s.post(t.Context(), s.startAPI(), order{key: "label:example/4001:1:v1", body: body}, "Prefer", "wait=30")
	require.NoError(t, err)
	require.Equal(t, http.StatusCreated, got.status, "%s", got.body)
	require.Contains(t, page, fmt.Sprintf(`"cost_cents":%s,"currency":"USD","label_format":%s`,
		gjson.GetBytes(got.body, "cost_cents").Raw, gjson.GetBytes(got.body, "label_format").Raw))
}
