package reconcile

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/report"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// withSampleLabels loads the labels that the files in testdata bill. All their values are invented.
func withSampleLabels(t *testing.T) *bundle {
	t.Helper()
	b := setup(t).strict("acme", "easypost", "shipengine")
	b.exec(sample(t, "labels.sql"))
	return b
}

func sample(t *testing.T, name string) string {
	t.Helper()
	return testfile.Read(t, filepath.Join("testdata", name))
}

// night runs "DAY CARRIER ARG…" as of that day of March 2015. Files are in testdata.
func (b *bundle) night(line string) result {
	b.t.Helper()
	words := strings.Fields(line)
	for i, word := range words {
		if strings.Contains(word, ".") && !filepath.IsAbs(word) {
			words[i] = filepath.Join("testdata", word)
		}
	}
	return b.runOver(words[2:], "--as-of=2015-03-"+words[0], "--carrier="+words[1])
}

func (b *bundle) table(name string) []map[string]string {
	b.t.Helper()
	return testfile.Rows(b.t, b.reported(name))
}

// outcome condenses a report: the lines and non-zero amounts of each invoice, then what needs review.
func (b *bundle) outcome() string {
	b.t.Helper()
	var parts []string
	for _, i := range b.table(report.InvoicesName) {
		words := []string{i["lines"] + " lines"}
		for _, column := range strings.Fields("matched amount_differs no_label duplicate adjustments tax invoice_level unknown transfers hold") {
			if i[column] != "0.00" {
				words = append(words, column, i[column])
			}
		}
		parts = append(parts, strings.Join(words, " "))
	}
	for _, e := range b.exceptionRows() {
		if e["severity"] != "info" {
			parts = append(parts, strings.TrimSpace(e["kind"]+" "+e["difference"]))
		}
	}
	return strings.Join(parts, "; ")
}

const (
	fedexGood    = "8 lines matched 67.05"
	acmeGood     = "3 lines matched 1225.05"
	uspsGood     = "2 lines matched 14.46"
	easypostGood = "2 lines matched 12.42"
	dhlGood      = "2 lines matched 90.00"
	acmeParts    = "3 lines matched 1204.50 amount_differs 24.55 hold 4.00; over_billed 3.00; over_billed 1.00"
)

func TestSampleFiles(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	for _, tt := range []struct{ args, want, says string }{
		{"fedex-good.csv", fedexGood, "pay 67.05, hold 0.00"},
		{"fedex-handling-not-quoted.csv", "9 lines matched 51.30 amount_differs 43.75 hold 28.00; over_billed 28.00", "pay 67.05"},
		{"fedex-handling-quoted.csv", fedexGood, ""},
		{"fedex-day-first.csv", fedexGood, "of 2015-03-09"},
		{"fedex-day-first.csv --date-order month-first", "invoice_outside_period; never_billed -12.40; never_billed -38.90; never_billed -15.75", ""},
		{"fedex-account-hyphens.csv", fedexGood, ""},
		{"fedex-point-zero.csv", fedexGood, ""},
		{"fedex-intl-mixed-cells.xlsx", "6 lines matched 67.05", ""},
		{"fedex-intl-slash-dates.csv", "6 lines matched 67.05", ""},
		{"fedex-excel-short-year.csv", fedexGood, "of 2015-03-16"},
		{"fedex-download.zip", fedexGood, ""},
		{"fedex-utf16.txt", fedexGood, ""},
		{"fedex-title-row.csv", fedexGood, "skipped row 1 (title)"},
		{"fedex-total-row.csv", fedexGood, "skipped row 5 (total)"},
		{"fedex-notes-sheet.xlsx", fedexGood, "skipped sheet"},
		{"fedex-currency-cells.csv", fedexGood, ""},
		{"fedex-good.csv fedex-account-hyphens.csv fedex-point-zero.csv", fedexGood, "account 510087000"},
		{"acme-good.csv --rules rules-unquoted-account.yaml --as-of 2015-03-20", acmeGood, ""},
		{"acme-good.csv acme-zeros-lost.csv", acmeGood, "invoice resent"},
		{"acme-excel-dates.csv", acmeGood, ""},
		{"acme-sep-line.csv", acmeGood, "1 row skipped"},
		{"acme-open-quote.csv", "2 lines matched 1212.65 hold 1225.05; row_rejected; invoice_not_footing -12.40; never_billed -12.40", ""},
		{"acme-open-quote.csv acme-good.csv", acmeGood, ""},
		{"acme-part-1.csv acme-part-2.csv acme-part-2-and-3.csv", acmeParts, ""},
		{"dhl-elevated-risk.csv", dhlGood, ""},
		{"dhl-premium.csv", dhlGood, ""},
		{"dhl-bare-invoice-row.csv", dhlGood, "states no total"},
		{"dhl-no-account.csv --account 950000001", dhlGood, "states no total"},
		{"ups-correction.csv", "5 lines matched 32.50 adjustments 950.00 hold 950.00; adjustment 950.00", "exit status 1"},
		{"ups-cr.csv", "4 lines matched 32.50", ""},
		{"ups-excel-early-month.csv", "4 lines matched 32.50", "of 2015-03-07"},
		{"ups-summary.csv", "3 lines matched 32.50 adjustments 2.35", ""},
		{"usps-routed-26.csv", uspsGood, ""},
		{"easypost-shipment-id-only.csv", easypostGood, ""},
		{"easypost-shipment-id-only.csv easypost-good.csv", easypostGood, ""},
		{"easypost-recharge.csv", easypostGood + " transfers -500.00", "prepaid 12.42"},
		{"easypost-label-fee.csv", "4 lines matched 12.42 invoice_level 0.16", ""},
		{"easypost-default-columns.csv easypost-good.csv", easypostGood + "; column_missing", "lacks the shipment columns"},
		{
			"easypost-delta.csv easypost-adjustments-1.csv",
			"0 lines; " + easypostGood + "; 1 lines adjustments 1.50 hold 1.50; late_adjustment 1.50", "",
		},
		{"shipengine-wallet.csv --columns wallet-map.yaml", "2 lines matched 15.50; 1 lines adjustments 1.20 hold 1.20; late_adjustment 1.20", ""},
		{"shipengine-adjustments.csv", "1 lines adjustments 1.20 hold 1.20; never_billed -6.40; late_adjustment 1.20; never_billed -9.10", "account main"},
	} {
		name, _, _ := strings.Cut(tt.args, "-")
		got := b.night("31 " + name + " --no-store " + tt.args)
		require.Empty(t, got.stderr, tt.args)
		require.Equal(t, tt.want, b.outcome(), tt.args)
		require.Contains(t, got.stdout, tt.says, tt.args)
	}
}

func TestSampleNights(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ nights, want string }{
		"MissedPart":    {"19 acme acme-part-2-and-3.csv; 18 acme acme-part-1.csv; 20 acme --allow-empty", acmeParts},
		"MissedVersion": {"19 acme acme-changed.csv; 18 acme acme-good.csv; 20 acme acme-fee.csv", "1 lines invoice_level 5.00; invoice_changed"},
		"MissedExport":  {"04 usps usps-morning.csv; 03 usps usps-good.csv; 05 usps usps-morning.csv", uspsGood},
		"LaterExport":   {"02 usps usps-morning.csv; 03 usps usps-good.csv", uspsGood},
		"ArchivedParts": {"17 acme acme-part-1.csv; 18 acme acme-part-2.csv; 19 acme acme-part-3.csv", acmeParts},
		"ForgottenFlag": {"17 dhl dhl-no-account.csv --account 950000001; 18 dhl dhl-no-account.csv; 19 dhl --allow-empty", dhlGood},
		"AddedFlag":     {"17 dhl dhl-no-account.csv; 18 dhl dhl-no-account.csv --account 950000001", dhlGood},
		"TwoAdjustmentReports": {
			"10 easypost easypost-good.csv easypost-adjustments-1.csv; 11 easypost easypost-adjustments-2.csv",
			"2 lines adjustments 3.75 hold 3.75; late_adjustment 1.50; late_adjustment 2.25",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withSampleLabels(t)
			var got result
			for line := range strings.SplitSeq(tt.nights, ";") {
				got = b.night(line)
			}
			require.Empty(t, got.stderr)
			require.Equal(t, tt.want, b.outcome())
		})
	}
}

func TestFeedTransactionsAreMerged(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	good := sample(t, "easypost-good.csv")
	require.Equal(t, exitClean, b.night("02 easypost "+b.file("a.csv", strings.Replace(good, "complete", "pending", 1))).status)
	b.night("03 easypost easypost-good.csv")
	require.Equal(t, easypostGood, b.outcome())
	b.night("04 easypost " + b.file("b.csv", strings.ReplaceAll(good, "5.12", "5.00")))
	require.Equal(t, easypostGood+"; transaction_changed", b.outcome())

	b.night("20 easypost easypost-adjustments-1.csv --rules " + b.rulesFile("carriers: {easypost: {tolerances: {total: {}}, dispute_days: 10}}"))
	require.Equal(t, "2015-03-30", b.finding("late_adjustment")["dispute_by"], "counted from the day it was received")
}

// finding returns the report's first finding of a kind.
func (b *bundle) finding(kind string) map[string]string {
	b.t.Helper()
	rows := b.exceptionRows()
	i := slices.IndexFunc(rows, func(e map[string]string) bool { return e["kind"] == kind })
	require.GreaterOrEqual(b.t, i, 0, "no %s in %v", kind, b.exceptions())
	return rows[i]
}

func (b *bundle) decide(action, id string) {
	b.t.Helper()
	got := b.command("findings", action, id, "--why=checked", "--actor=ann")
	require.Equal(b.t, exitClean, got.status, got.stderr)
}

func TestAccrualCutsOffInvoices(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	b.exec(`UPDATE labels SET shop = 'outlet', order_text = '#A-1', order_id = NULL WHERE order_id = 9001`)
	got := b.night("10 fedex fedex-good.csv")
	require.Equal(t, exitClean, got.status)
	require.Contains(t, got.stdout, "outside the period, not counted\n  812300001 of 2015-03-16")
	require.Equal(t, "#A-1", b.finding("pending")["order_id"])
	accruals := b.reported(report.AccrualsName)
	require.Contains(t, accruals, "2015-03-10,fedex,510087000,,USD,2,54.65,54.65,0.00,0,0\n2015-03-10,fedex,510087000,outlet,USD,1,12.40,")

	b.night("20 fedex --allow-empty")
	require.Empty(t, b.table(report.AccrualsName))
	var later strings.Builder
	service := evaluate.Service{Config: b.pool.Config().ConnConfig}
	require.NoError(t, service.Accruals(t.Context(), &later, invoice.DateOf(bought, time.UTC)+9, "fedex"))
	require.Equal(t, accruals, later.String())
	require.ErrorIs(t, service.Refresh(t.Context(), "ups"), evaluate.ErrNeverRun)
}

func TestEntryWithItsOwnName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"fedex-eu", "express"} {
		b := withSampleLabels(t)
		b.exec(`UPDATE labels SET carrier = $1 WHERE carrier = 'fedex'`, name)
		b.night("31 " + name + " fedex-good.csv ups-cr.csv")
		require.Equal(t, fedexGood+"; row_rejected", b.outcome(), "one finding for the foreign file")
	}
}

func TestRulesReclassifyStoredCharges(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	b.night("20 dhl " + b.file("a.csv", strings.Replace(sample(t, "dhl-premium.csv"), "YK,PREMIUM 12:00", "Q7,PRIVATE FUEL DOCK", 1)))
	require.Equal(t, dhlGood, b.outcome(), "an unknown name is part of the price")
	for _, name := range []string{"Private Fuel Dock", "Q7"} {
		b.night("21 dhl --allow-empty --rules " + b.rulesFile("carriers: {dhl: {charges: {"+name+": brokerage}}}"))
		require.Equal(t, "2 lines amount_differs 60.00 tax 30.00", b.outcome())
	}
	b.night("21 ups ups-summary.csv --rules " + b.rulesFile("carriers: {ups: {dispute_days: 15, tolerances: {weight: {over: {minor: 50}}}}}"))
	require.Equal(t, "2015-03-29", b.finding("adjustment")["dispute_by"])
}

func TestOnlyCheckedClaimsAreInTheDisputeFile(t *testing.T) {
	t.Parallel()
	b := withSampleLabels(t)
	b.night("20 acme acme-changed.csv")
	require.NotContains(t, b.listing(), "disputes-acme-0042.csv")
	id := b.finding("billed_no_label")["finding_id"]
	require.Contains(t, b.reported(report.PageName), id)
	b.decide("dispute", id)
	b.night("21 acme --allow-empty")
	require.Equal(t, "40.00", b.table("disputes-acme-0042.csv")[0]["amount_claimed"])

	b.night("21 fedex " + b.file("a.csv", strings.NewReplacer("12.00,12.40", "23.00,23.40", "67.05", "78.05").Replace(sample(t, "fedex-good.csv"))))
	require.NotContains(t, b.listing(), "disputes-fedex-510087000.csv")
	b.decide("dispute", b.finding("over_billed")["finding_id"])
	b.night("21 fedex --allow-empty --save")
	require.Equal(t, "transportation-charge", b.table("disputes-fedex-510087000.csv")[0]["line_no"])
}

func TestUnusualLabels(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var rows []row
	for n, tt := range []struct{ set, billedAs string }{
		{"cost_cents = 0, cost_unknown = true", tracking(1)},
		{"cost_cents = 0", tracking(2)},
		{"cost_cents = 0, cost_unknown = true", ""},
		{"test_mode = true", ""},
		{"billed_on_use = true", ""},
		{"discarded = 'over_price', void_state = 'refused'", tracking(6)},
		{"discarded = 'over_price', void_state = 'voided', voided_at = bought_at", tracking(7)},
		{"discarded = 'paid_but_failed', tracking_no = ''", "C8"},
		{"order_id = NULL, shop = 'a', order_text = 'X', tracking_no = 'sim-9'", "SIM9"},
		{"order_id = NULL, shop = 'b', order_text = 'X'", "sim000010"},
		{"order_id = NULL, shop = 'b', order_text = 'X', label_version = 2", tracking(11)},
	} {
		b.exec(`UPDATE labels SET `+tt.set+` WHERE label_id = $1`, b.buy(label{n: n + 1}).labelID())
		if tt.billedAs != "" {
			rows = append(rows, row{tracking: tt.billedAs, amount: "8.40"})
		}
	}
	b.exec(`UPDATE label_intents SET state = 'rejected', label_id = NULL WHERE intent_id IN (SELECT intent_id FROM labels WHERE discarded <> '')`)
	b.saveKey(label{n: 6, key: "refused"})
	b.invoiceFile("march.csv", "INV-1", "67.20", rows...)
	require.Empty(t, b.run().stderr)
	require.Equal(t, []string{
		"warning billed_discarded C8", "info price_unknown SIM000001", "info price_unknown SIM000002", "warning never_billed SIM000003",
		"info pending SIM000005 -8.40", "warning billed_discarded SIM000006", "error billed_voided SIM000007 8.40",
		"error double_purchase SIM000011 8.40",
	}, b.exceptions())
	require.Contains(t, b.reported(report.AccrualsName), ",SIM-1,,,0,,,,1,0\n2015-03-31,sim,SIM-1,,USD,0,0.00,0.00,0.00,0,1\n")
}

// A label that was cancelled and replaced after a lost response shares its intent and reference with the replacement.
func TestReplacedLostLabel(t *testing.T) {
	t.Parallel()
	own, lost := row{tracking: tracking(1), ref: reference(1), amount: "8.40"}, row{tracking: "LOST1", ref: reference(1), amount: "8.40"}
	for name, tt := range map[string]struct {
		total string
		rows  []row
		want  []string
	}{
		"NotBilled":         {"8.40", []row{own}, nil},
		"Billed":            {"16.80", []row{own, lost}, []string{"error billed_voided LOST1 8.40"}},
		"BilledAndCredited": {"8.40", []row{own, lost, {kind: "void_credit", tracking: "LOST1", ref: reference(1), amount: "-8.40"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.buy(label{n: 1})
			b.exec(`
				INSERT INTO labels
				SELECT (jsonb_populate_record(l, jsonb_build_object(
					'label_id', gen_random_uuid(), 'tracking_no', 'LOST1', 'carrier_label_id', 'LOST1', 'lost_no', 1, 'learned_by', 'lookup',
					'discarded', 'response_lost', 'cost_cents', 0, 'cost_unknown', true, 'void_state', 'voided', 'voided_at', l.bought_at
				))).* FROM labels AS l`)
			b.exec(`
				INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no, recorded_at)
				VALUES ($1, 'find', 'found', 'cancelling_lost_label', 'LOST1', 'LOST1', $2)`, label{n: 1}.intentID(), bought)
			b.invoiceFile("march.csv", "INV-1", tt.total, tt.rows...)
			require.Empty(t, b.run().stderr)
			require.ElementsMatch(t, tt.want, b.exceptions())
		})
	}
}

func TestCanonicalFormIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for id, want := range map[string]string{"0-012 a": "12A", "1,000,001": "1000001", "1.000.001": "1000001", "ä1z": "ä1Z", "": ""} {
		got := testdb.Value[string](t, b.pool, `SELECT reconcile_key($1)`, id)
		require.Equal(t, []string{want, want}, []string{got, invoice.Canonical(id)})
	}
}
