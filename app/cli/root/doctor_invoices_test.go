package root

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

const billedAccounts = `carriers:
- {name: wallet, kind: easypost}
- {name: dap, kind: easypost, options: {carrier: UPSDAP}}
- {name: missing, kind: easypost, options: {carrier: FedEx}}
- {name: own, kind: easypost, account: A1, options: {carrier: UPS}}
- {name: ups, kind: ups, account: A1}
`

// warnedAbout returns the accounts whose invoices a check warns about.
func warnedAbout(check func(*report)) string {
	var out strings.Builder
	check(&report{out: &out})
	var names []string
	for _, m := range regexp.MustCompile(`warn  invoices of (\S+):`).FindAllStringSubmatch(out.String(), -1) {
		names = append(names, m[1])
	}
	return strings.Join(names, " ")
}

func TestDoctorFindsAccountsWithoutNumberOrSource(t *testing.T) {
	t.Parallel()
	c := doctorCommand{Carriers: testfile.Temp(t, carriersFile, billedAccounts)}
	require.Equal(t, "missing", warnedAbout(c.checkBillingNumbers))
	for config, want := range map[string]string{
		"sources: [{folder: .}]":                  "",
		"skip: [wallet, dap, missing]":            "own ups",
		"sources: [{folder: ., carrier: wallet}]": "ups",
		"sources: [{folder: ., carrier: ups}]":    "wallet dap missing",
		"sources: [{folder: ., format: ups}]":     "wallet dap missing",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(c.Carriers), reconcileFile), []byte("out: .\ncarriers: carriers.yaml\n"+config), 0o600))
		require.Equal(t, want, warnedAbout(func(r *report) { c.checkNightly(&command.Process{Getenv: func(string) string { return "" }}, r) }), config)
	}
}

func TestDoctorFindsLabelsBilledUnderAnotherNumber(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	testdb.Exec(t, db, `
		INSERT INTO archived_orders (
			created_at, bought_at, intent_id, label_id, file_id, parcel_no, label_version, row_no, lost_no, pieces, caller_id, idem_key, shop, reference,
			carrier, account, tracking_no
		)
		SELECT at, at, gen_random_uuid(), gen_random_uuid(), 1, 1, 1, 0, 0, 1, 'c', name, '', name, name, 'easypost', 'T1'
		FROM (VALUES ('recent', timestamptz '2026-03-02Z'), ('reused', '2025-03-02Z')) AS v (name, at);
		INSERT INTO findings (
			finding_id, carrier, kind, severity, why, account, invoice_no, line_no, tracking_no, reference, order_id, parcel_no, label_version,
			label_id, intent_id, billed_cents, expected_cents, difference_cents, currency, charge_text, state, first_seen, last_seen, invoice_date
		)
		VALUES ('F-' || repeat('0', 20), 'ups', 'billed_no_label', 'error', '', 'A1', 'I1', '1', 'T1', '', 0, 0, 0, '', '', 1, 0, 1, 'USD', '', 'open', now(), now(), '2026-03-09')`)
	check := func(r *report) { checkMisfiledCharges(t.Context(), nil, r, db) }
	require.Equal(t, "recent", warnedAbout(check))
	testdb.Exec(t, db, `UPDATE findings SET state = 'cleared', cleared_on = now()`)
	require.Empty(t, warnedAbout(check))
}
