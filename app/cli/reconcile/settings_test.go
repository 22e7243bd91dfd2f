package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/report"
	"waybill/test/testdb"
)

// storedState digests everything that reconciliation can write.
func (b *bundle) storedState() (state []string) {
	for _, table := range []string{
		"findings", "finding_changes", "invoice_totals", "reconcile_runs", "reconcile_log", "reconcile_checkpoints", "reconcile_results",
		"reconcile_merges", "audit_log",
	} {
		rows := testdb.Value[string](b.t, b.pool, `SELECT coalesce(string_agg(t::text, ' ' ORDER BY t::text), '') FROM `+table+` t`)
		state = append(state, rows)
	}
	return state
}

func TestMonthEndReportUsesTheSavedSettingsAndWritesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 7000, boughtAt: bought.AddDate(0, -2, 0)})
	b.buy(label{n: 2, cents: 2000, boughtAt: time.Date(2015, 4, 1, 2, 0, 0, 0, time.UTC)})
	b.buy(label{n: 3, cents: 1000, boughtAt: bought.AddDate(0, 0, 1)})
	b.bill("I1", "2015-03-20", "freight 3 10.30")
	b.nightly(b.nightlyConfig("timezone: America/Los_Angeles\nsince: 2015-03-01\nrules: "+
		b.rulesFile("carriers: {sim: {tolerances: {price: {over: {minor: 50}}}}}")), 31)
	before := b.storedState()

	got := b.runOver(nil, "--allow-empty")
	require.Equal(t, exitClean, got.status, got)
	require.Contains(t, got.stdout, "Nothing was stored")
	for _, name := range []string{report.AccrualsName, report.InvoicesName} {
		require.Equal(t, b.reported("2015-03-31/sim/"+name), b.reported(name))
	}
	require.Equal(t, []string{"20.00"}, b.columns(b.reported(report.AccrualsName), "accrual"))

	b.runOver(nil, "--allow-empty", "--since=all", "--timezone=UTC")
	require.Equal(t, []string{"70.00"}, b.columns(b.reported(report.AccrualsName), "accrual"), "flags win")
	b.runOver(nil, "--allow-empty", "--as-of=2015-04-30")
	b.must("close", "2015-03", "--preview")
	require.Equal(t, before, b.storedState())

	b.runOver(nil, "--allow-empty", "--as-of=2015-04-30", "--save")
	require.NotEmpty(t, b.findingID("never_billed"))
}

func TestSettingsAreShared(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.bill("I1", "2015-03-09", "freight 1 8.40")
	const zone, flagged = "(America/Chicago), all labels, 14 days", "(America/Chicago), all labels, 3 days"
	saved := func() string { return b.runOver(nil, "--allow-empty").stdout }

	b.nightly(b.nightlyConfig("timezone: America/Chicago"), 10)
	require.Contains(t, b.run().stdout, zone)
	require.Contains(t, b.run("--no-store").stdout, zone)
	require.Contains(t, b.run("--timezone=Asia/Tokyo", "--grace=3").stdout, "(Asia/Tokyo), all labels, 3 days")
	require.Contains(t, saved(), flagged, "a flag is saved unless the nightly configuration has the setting")
	b.nightly(b.nightlyConfig(""), 31)
	require.Contains(t, saved(), "(UTC), all labels, 3 days", "a setting that is removed from the configuration returns to its default")
	b.nightly(b.nightlyConfig("rules: "+b.rulesFile("carriers: {sim: {grace_days: 9}}")), 31)
	require.Contains(t, saved(), "9 days")
}

func TestRulesForTheBooksAreChecked(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for rules, says := range map[string]string{
		"{ledger: {fright: 6100}}":                 "ledger.fright is not a ledger account",
		"{shop_ledger: {outlet: {freight: '=1'}}}": "shop_ledger.outlet.freight must start with",
		"{limits: {customs: -1}}":                  "limits must not be negative",
		"{payment_days: -1}":                       "payment_days must be",
	} {
		got := b.run("--rules=" + b.rulesFile("carriers: {sim: "+rules+"}"))
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, says)
	}
}
