//go:build compat

package compat

import (
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
)

// sharedAccounts has a UPS account that is used through EasyPost, two accounts on one wallet, and two warehouses on one
// UPS number.
const sharedAccounts = `
default_carrier: easypost
carriers:
  - {name: own-ups, kind: easypost, account: A1B2C3, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: UPS}}
  - {name: easypost, kind: easypost, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: USPS}}
  - {name: easypost-ups, kind: easypost, sandbox: false, secret_env: EASYPOST_API_KEY, options: {carrier: UPSDAP}}
  - {name: ups, kind: ups, account: D4E5F6, sandbox: false, secret_env: UPS_SECRET, options: {client_id: id}}
  - {name: ups-west, kind: ups, account: D4E5F6, sandbox: false, secret_env: UPS_SECRET, options: {client_id: id}}
  - {name: fedex, kind: fedex, account: "510087020", sandbox: false, secret_env: FEDEX_SECRET, options: {client_id: id}}
`

const sharedAccountLabels = `
	WITH purchases (n, entry, account, tracking, cost) AS (VALUES
		(1, 'own-ups', 'A1B2C3', '1ZA1B2C30300000011', 1200),
		(2, 'easypost', 'easypost', '9400100000000000000011', 800),
		(3, 'easypost-ups', 'easypost', '1ZX9Y8Z70300000011', 1300),
		(4, 'ups', 'D4E5F6', '1ZD4E5F60300000011', 1000),
		(5, 'ups-west', 'D4E5F6', '1ZD4E5F60300000022', 1500),
		(6, 'fedex', '510087020', '794900000001', 1200),
		(7, 'fedex', '510087020', '794900000002', 1200),
		(8, 'fedex', '510087020', '794900000003', 1200)
	), intents AS (
		INSERT INTO label_intents (intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
			label_version, carrier, reference, request, state, created_at, finished_at)
		SELECT md5(tracking)::uuid, md5(tracking)::uuid, 'shop', 'k' || n, sha256(''), 'r', n, 1,
			1, entry, 'REF' || n, '{}', 'purchased', '2015-03-02 12:00Z', '2015-03-02 12:00Z'
		FROM purchases
		RETURNING intent_id, order_id AS n, idem_key, reference, finished_at
	)
	INSERT INTO labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no,
		cost_cents, currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at)
	SELECT intent_id, intent_id, 'shop', n, 1, 1, entry, account, 'ground', tracking,
		cost, 'USD', 'pdf', idem_key, idem_key, reference, 'shp_' || n, 'call', finished_at
	FROM purchases JOIN intents USING (n)
	RETURNING ''`

// sharedAccountInvoices bill 135.53 in all. The real differences are a return at UPS and, at FedEx, 0.03 more fuel, an
// address correction with its fuel, and an unknown charge.
var sharedAccountInvoices = map[string]string{
	"U1.csv": upsRow("A1B2C3,2015-03-07,U1,12.00,1ZA1B2C30300000011,SHP,ISS,Ground Commercial,12.00"),
	"U2.csv": upsRow("D4E5F6,2015-03-07,U2,25.00,1ZD4E5F60300000011,SHP,ISS,Ground Commercial,10.00") +
		upsRow("D4E5F6,2015-03-07,U2,25.00,1ZD4E5F60300000022,SHP,ISS,Ground Commercial,15.00"),
	"U3.csv": upsRow("D4E5F6,2015-03-14,U3,8.00,1ZD4E5F60300000011,RTN,RTS,Ground Undeliverable Return,8.00"),
	"payments.csv": `created_at,id,status,source_type,target_type,charge_type,amount,tracking_code
2015-03-02T12:00:00Z,paylog_1,complete,user,easypost,service_fee,$8.00000,9400100000000000000011
2015-03-02T12:00:00Z,paylog_2,complete,user,easypost,service_fee,$13.00000,1ZX9Y8Z70300000011
`,
	"900000001.csv": "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID," +
		"Transportation Charge Amount,Net Charge Amount,Service Type,Shipment Date" +
		strings.Repeat(",Tracking ID Charge Description,Tracking ID Charge Amount", 2) + `
510087020,20150312,900000001,69.53,794900000001,10.00,12.03,Ground,20150302,Fuel Surcharge,2.03,,
510087020,20150312,900000001,69.53,794900000002,10.00,40.80,Ground,20150302,Fuel Surcharge,6.80,Address Correction,24.00
510087020,20150312,900000001,69.53,794900000003,10.00,16.70,Ground,20150302,Fuel Surcharge,2.00,USPS Non-Mach Surcharge,4.70
`,
}

// upsRow expands a freight charge to a row of UPS Billing Data. The values are the account, the invoice's date, number
// and total, the tracking number, two category codes, the text and the amount.
func upsRow(values string) string {
	fields := [250]string{0: "2.1", 3: "US", 9: "USD", 11: "2015-03-02", 43: "FRT", 44: "003"}
	columns := []int{3, 5, 6, 11, 21, 35, 36, 46, 53}
	for i, value := range strings.Split("0000"+values, ",") {
		fields[columns[i]-1] = value
	}
	return strings.Join(fields[:], ",") + "\n"
}

// testMisfiledInvoices upgrades a closed month in which the release booked three labels twice, because their invoices
// were under other accounts. This build must correct that in the open month, and keep all that a person recorded.
func testMisfiledInvoices(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	s.Query(sharedAccountLabels)
	config := writeSharedAccounts(t)
	s.Run(1, "reconcile", "nightly", "--config", config, "--as-of=2015-03-31")

	const unmatched = `kind IN ('billed_no_label', 'never_billed')`
	decide := func(action string, count int, condition string) {
		ids := s.Query(`SELECT finding_id FROM findings WHERE ` + condition)
		require.Len(t, ids, count, "%s\n%s", condition, s.finance("findings list"))
		s.finance(fmt.Sprintf("findings %s --actor=ann --why=reviewed %s", action, strings.Join(ids, " ")))
	}
	decide("ack", 6, unmatched)
	decide("dispute", 1, `difference_cents = 3`)
	decide("ack", 1, `tracking_no = '794900000002' AND difference_cents = 2400`)
	decide("write-off", 1, `tracking_no = '794900000002' AND difference_cents = 480`)
	decide("dispute", 1, `kind = 'unknown_charge'`)
	decide("ack", 1, `invoice_no = 'U3'`)
	for invoice, amount := range map[string]string{"U1": "12.00", "U2": "25.00", "900000001": "64.80"} {
		s.finance(fmt.Sprintf("payments record %s --amount=%s --date=2015-03-20 --reference=ACH-%[1]s --actor=ann", invoice, amount))
	}
	s.finance("close 2015-03 --actor=ann")
	const freight, bookedTwice = 135_53 - 4_73 - 4_80, 12_00 + 13_00 + 15_00 // 4.73 are disputed, and 4.80 written off.
	require.Equal(t, freight+bookedTwice, s.journalSums("2015-03")["current freight"])

	recorded := func() string {
		decisions := s.Query(`SELECT concat_ws(' ', finding_id, carrier, kind, state, difference_cents) FROM findings WHERE NOT ` + unmatched + ` ORDER BY 1`)
		return strings.Join(decisions, "\n") + s.finance("journal 2015-03", "journal 2015-03 --detail", "payments list", "disputes", "invoices")
	}
	before := recorded()

	s.migrate()
	require.Equal(t, before, recorded())
	for _, flags := range []string{"--as-of=2015-04-01", "--as-of=2015-04-02", "--as-of=2015-04-02 --full"} {
		s.Run(0, "reconcile", append([]string{"nightly", "--config", config}, strings.Fields(flags)...)...)
		require.Equal(t, slices.Repeat([]string{"cleared"}, 6), s.Query(`SELECT state FROM findings WHERE `+unmatched), flags)
		require.Equal(t, before, recorded(), flags)
	}
	s.finance("close 2015-04 --actor=ann")
	require.Equal(t, map[string]int{"adjustment freight": -bookedTwice, "adjustment accrued": bookedTwice}, s.journalSums("2015-04"))
	require.Equal(t, before, recorded())
}

// writeSharedAccounts writes the settings and invoices, and returns the path of reconcile.yaml.
func writeSharedAccounts(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name, content string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "in"), 0o700))
	for name, content := range sharedAccountInvoices {
		write("in/"+name, content)
	}
	write("carriers.yaml", sharedAccounts)
	write("reconcile.yaml", "{out: out, carriers: carriers.yaml, sources: [{folder: in}]}")
	return filepath.Join(dir, "reconcile.yaml")
}

// journalSums returns a month's debits less credits in cents, by period and ledger account. It omits sums of zero.
func (s *installation) journalSums(month string) map[string]int {
	s.T.Helper()
	rows, err := csv.NewReader(strings.NewReader(s.finance("journal " + month))).ReadAll()
	require.NoError(s.T, err)
	sums := map[string]int{}
	for _, row := range rows[1:] {
		field := func(name string) string { return row[slices.Index(rows[0], name)] }
		for side, sign := range map[string]int{"debit": 1, "credit": -1} {
			cents, err := strconv.Atoi(strings.Replace(field(side), ".", "", 1))
			require.NoError(s.T, err)
			sums[field("period")+" "+field("ledger_account")] += sign * cents
		}
	}
	maps.DeleteFunc(sums, func(_ string, cents int) bool { return cents == 0 })
	return sums
}

// testSharedAccountsAndDecisionsByCause upgrades after the release has matched invoices across shared billing accounts,
// and a person has decided every finding by its cause. A full evaluation by this build must change nothing.
func testSharedAccountsAndDecisionsByCause(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	s.Query(sharedAccountLabels)
	night := []string{"nightly", "--config", writeSharedAccounts(t), "--as-of=2015-03-31", "--full"}
	s.Run(1, "reconcile", night...)
	require.Empty(t, s.Query(`SELECT kind FROM findings WHERE kind IN ('billed_no_label', 'never_billed')`))
	decide := func(action, filter string) {
		groups := strings.Fields(s.finance("findings groups " + filter))
		s.finance(fmt.Sprintf("findings decide %s %s --digest=%s --actor=ann --why=reviewed", action, filter, groups[len(groups)-1]))
	}
	filters := s.Query(`
		SELECT DISTINCT format('--carrier=%s --cause=%s', carrier, cause) FROM findings WHERE severity <> 'info' AND cause <> '' ORDER BY 1`)
	require.Greater(t, len(filters), 1, s.finance("findings groups"))
	decide("dispute", filters[0])
	for _, filter := range filters[1:] {
		decide("ack", filter)
	}
	s.Run(0, "reconcile", night...)
	s.finance("payments record U2 --amount=25.00 --date=2015-03-20 --reference=ACH-1 --actor=ann", "close 2015-03 --actor=ann")
	books := func() string {
		return s.finance("findings list --state=all", "findings groups --state=disputed", "invoices", "disputes", "journal 2015-03 --detail")
	}
	before := books()

	s.migrate()
	require.Equal(t, before, books())
	s.Run(0, "reconcile", night...)
	require.Equal(t, before, books())
	decide("reopen", filters[0]+" --state=disputed")
	s.Run(1, "reconcile", night...)
}
