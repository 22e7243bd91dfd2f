package reconcile

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/evaluate"
	"waybill/test/testfile"
)

// rulesFile writes a rules file beside the invoices' folder.
func (b *bundle) rulesFile(content string) string {
	b.t.Helper()
	return testfile.Temp(b.t, "rules.yaml", content)
}

func TestRunFollowsTheRulesFile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	b.buy(label{n: 3})
	b.buy(label{n: 4, boughtAt: time.Date(2015, 3, 27, 9, 0, 0, 0, time.UTC)})
	b.invoiceFile("march.csv", "INV-1", "27.20",
		row{tracking: tracking(1), amount: "8.45"},
		row{tracking: tracking(2), amount: "9.40"},
		row{tracking: tracking(3), amount: "8.35"},
		row{kind: "weight", tracking: tracking(3), amount: "1.00"},
	)
	got := b.run("--rules=" + b.rulesFile(`
carriers:
  sim:
    grace_days: 4
    dispute_days: 15
    accounts:
      - {number: "000SIM-1", invoice_every_days: 15}
      - {number: "SIM-2", invoice_every_days: 7}
    tolerances:
      price: {over: {percent: "0.6"}, under: {minor: 4}}
      weight: {over: {minor: 100}}
`))
	require.Empty(t, got.stderr)
	require.Equal(t, exitFindings, got.status)
	require.Equal(t, []string{
		"info within_tolerance SIM000001 0.05",
		"error over_billed SIM000002 1.00",
		"warning under_billed SIM000003 -0.05",
		"info within_tolerance SIM000003 1.00",
		"warning never_billed SIM000004 -8.40",
		"warning invoice_expected_missing",
		"warning invoice_expected_missing",
	}, b.exceptions())
	require.Contains(t, got.stdout, "within tolerance             9.45  2 lines", "what is tolerated stays in the totals")
}

// TestAnInvoiceMissingInTheMiddleStaysMissing: that the next one came does not bring it.
func TestAnInvoiceMissingInTheMiddleStaysMissing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	rules := "--rules=" + b.rulesFile(`carriers: {sim: {accounts: [{number: "SIM-1", invoice_every_days: 7}]}}`)
	of := func(day string) {
		b.file(day+".csv", printInvoiceFile("INV-"+day, day, "0.00", row{kind: "tax", amount: "0.00"}))
	}
	of("2015-03-01")
	require.Equal(t, exitClean, b.run(rules, "--as-of=2015-03-08").status)
	require.Equal(t, exitFindings, b.run(rules, "--as-of=2015-03-09").status)
	missing := b.exceptionRows()[0]["finding_id"]
	of("2015-03-15")
	require.Equal(t, exitFindings, b.run(rules, "--as-of=2015-03-16").status)
	require.Equal(t, "open", b.stateOf(missing))
	of("2015-03-08")
	require.Equal(t, exitClean, b.run(rules, "--as-of=2015-03-17").status)
	require.Equal(t, "cleared", b.stateOf(missing))
}

// TestADecisionAboutAMissingInvoiceCoversNoLaterOne: there was none in the holidays, and then the transfer broke.
func TestADecisionAboutAMissingInvoiceCoversNoLaterOne(t *testing.T) {
	t.Parallel()
	b := setup(t)
	rules := "--rules=" + b.rulesFile(`carriers: {sim: {accounts: [{number: "SIM-1", invoice_every_days: 7}]}}`)
	b.file("march.csv", printInvoiceFile("INV-1", "2015-03-01", "0.00", row{kind: "tax", amount: "0.00"}))
	require.Equal(t, exitFindings, b.run(rules, "--as-of=2015-03-09").status)
	id := b.exceptionRows()[0]["finding_id"]
	require.Equal(t, exitClean, b.command("findings", "ack", id, "--why=holidays", "--actor=ann").status)
	require.Equal(t, exitClean, b.run(rules, "--as-of=2015-03-15").status)
	require.Equal(t, exitFindings, b.run(rules, "--as-of=2015-03-16").status)
	require.Equal(t, "acknowledged", b.stateOf(id))
	require.Len(t, b.exceptionRows(), 2)
}

// TestADecisionAboutAnUnknownAccountCoversOneInvoice: the next may ask for any amount.
func TestADecisionAboutAnUnknownAccountCoversOneInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	rules := "--rules=" + b.rulesFile(`carriers: {sim: {accounts: [{number: "SIM-2"}]}}`)
	b.invoiceFile("1.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	require.Equal(t, exitFindings, b.run(rules).status)
	id := b.exceptionRows()[len(b.exceptionRows())-1]["finding_id"]
	require.Equal(t, exitClean, b.command("findings", "ack", id, "--why=one dollar", "--actor=ann").status)
	require.Equal(t, exitClean, b.run(rules, "--as-of=2015-04-01").status)
	b.invoiceFile("2.csv", "INV-2", "500.00", row{kind: "invoice_level", amount: "500.00"})
	require.Equal(t, exitFindings, b.run(rules, "--as-of=2015-04-02").status)
}

func TestNoDaysOfGraceAreNone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, boughtAt: time.Date(2015, 3, 31, 9, 0, 0, 0, time.UTC)})
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "tax", amount: "1.00"})
	b.run("--rules=" + b.rulesFile("carriers: {sim: {grace_days: 0}}"))
	require.Contains(t, b.exceptions(), "warning never_billed SIM000001 -8.40")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {}}"))
	require.Contains(t, b.exceptions(), "info pending SIM000001 -8.40", "nothing said is the default")
}

func TestRulesOfOtherCarriersOnlyAreRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "tax", amount: "1.00"})
	got := b.run("--rules=" + b.rulesFile("carriers: {ups: {}, Sim: {}}"))
	require.Equal(t, exitUsage, got.status)
	require.Contains(t, got.stderr, "there is no carriers.sim, only Sim, ups: add it, `sim: {}` for none")
}

func TestRunRefusesRulesThatItCannotFollow(t *testing.T) {
	t.Parallel()
	for name, content := range map[string]string{
		"UnknownName": "carriers: {sim: {grace: 4}}",
		"Days":        "carriers: {sim: {grace_days: -4}}",
		"Percent":     `carriers: {sim: {}, ups: {tolerances: {price: {over: {percent: "1.234"}}}}}`,
		"Kind":        "carriers: {sim: {}, ups: {tolerances: {freigth: {over: {minor: 1}}}}}",
		"Rounding":    "carriers: {sim: {}, ups: {rounding_minor: 5}}",
		"Account":     "carriers: {sim: {}, ups: {accounts: [{invoice_every_days: 7}]}}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := testfile.Temp(t, "rules.yaml", content)
			_, err := evaluate.LoadRules(path)
			require.Error(t, err)
		})
	}
}

func TestRunFindsDoublePurchasesAndOldDoubts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	second := b.buy(label{n: 2, boughtAt: bought.Add(time.Hour)})
	b.exec(`UPDATE labels SET order_id = 1001, label_version = 2 WHERE label_id = $1`, second.labelID())
	third := b.buy(label{n: 3})
	b.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no)
		VALUES ($1, 'buy', 'bought', 'too_late', 'C99', 'SIM000099'), ($1, 'buy', 'bought', 'bought_at_once', 'C3', 'SIM000003')`,
		third.intentID())
	b.intent(label{n: 10}, "in_doubt")
	b.invoiceFile("march.csv", "INV-1", "25.20",
		row{tracking: tracking(1), amount: "8.40"},
		row{tracking: tracking(2), amount: "8.40"},
		row{tracking: tracking(3), amount: "8.40"},
	)
	rules := b.rulesFile("carriers: {sim: {doubt_days: 30}}")
	require.Equal(t, exitFindings, b.run("--rules="+rules).status)
	require.Equal(t, []string{
		"error double_purchase SIM000002 8.40",
		"error double_purchase SIM000099 8.40",
		"warning doubt_unbilled",
	}, b.exceptions())
	require.Contains(t, b.exceptionRows()[2]["advice"], "not_bought_give_up")
}

// TestWhatTheCarrierSoldBesidesIsMoney: it is known before an invoice bills it.
func TestWhatTheCarrierSoldBesidesIsMoney(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 2})
	found := b.buy(label{n: 3})
	again := b.buy(label{n: 4}) // after one that was too dear
	b.intent(label{n: 1}, "pending")
	b.exec(`UPDATE label_intents SET state = 'failed', finished_at = now() WHERE intent_id = $1`, label{n: 1}.intentID())
	b.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no, cost_cents, currency, recorded_at)
		VALUES
			($1, 'buy', 'unknown', 'bought_otherwise_than_ordered', 'C97', 'SIM000097', 840, 'USD', $3),
			($1, 'buy', 'bought', 'too_late', 'C99', 'SIM000099', 910, 'USD', $3),
			($1, 'buy', 'bought', 'too_late', 'C95', NULL, 950, 'USD', $3),
			($1, 'buy', 'bought', 'too_late', NULL, 'SIM000094', 940, 'USD', $3),
			($4, 'buy', 'unknown', 'bought_otherwise_than_ordered', 'C93', 'SIM000093', 930, 'USD', $3),
			($4, 'buy', 'unknown', 'bought_otherwise_than_ordered', 'C4', 'SIM000004', 840, 'USD', $3),
			($4, 'buy', 'unknown', 'outcome_unknown', 'C92', 'SIM000092', 920, 'USD', $3),
			($4, 'buy', 'unknown', 'outcome_unknown', 'C91', 'SIM000091', 910, 'USD', $3),
			($4, 'find', 'found_void', 'lookup_found_only_voided', 'C91', 'SIM000091', 910, 'USD', $3),
			($4, 'find', 'found', 'lookup_found_over_price', 'C90', 'SIM000090', 2000, 'USD', $3),
			($4, 'buy', 'unknown', 'outcome_unknown', NULL, NULL, NULL, NULL, $3),
			($2, 'find', 'found', 'lookup_found_several', 'C3', 'SIM000003', 840, 'USD', $3),
			($2, 'find', 'found_void', 'lookup_found_several', 'C96', 'SIM000096', 840, 'USD', $3),
			($2, 'find', 'found', 'lookup_found_several', 'C98', 'SIM000098', 920, 'USD', $3)`,
		label{n: 1}.intentID(), found.intentID(), bought, again.intentID())
	b.invoiceFile("march.csv", "INV-1", "25.20",
		row{tracking: tracking(2), amount: "8.40"}, row{tracking: tracking(3), amount: "8.40"}, row{tracking: tracking(4), amount: "8.40"})
	require.Equal(t, exitFindings, b.run().status)
	require.ElementsMatch(t, []string{
		"error double_purchase  9.50",
		"error double_purchase SIM000090 20.00",
		"error double_purchase SIM000092 9.20",
		"error double_purchase SIM000093 9.30",
		"error double_purchase SIM000094 9.40",
		"error double_purchase SIM000098 9.20",
		"error double_purchase SIM000099 9.10",
	}, b.exceptions())
}

// TestADoubtIsAsOldAsItsLastCall: an intent that was tried again may have been bought by that.
func TestADoubtIsAsOldAsItsLastCall(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 2})
	b.doubt(1, "SIM-1")
	rules := b.rulesFile("carriers: {sim: {doubt_days: 30}}")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(2), amount: "8.40"})
	b.exec(`UPDATE label_intents SET calls = 2, last_call_until = '2015-03-29T00:00:00Z' WHERE state = 'in_doubt'`)
	b.run("--rules="+rules, "--as-of=2015-03-31")
	require.Empty(t, b.exceptions())
	b.run("--rules="+rules, "--as-of=2015-04-28")
	require.Equal(t, []string{"warning doubt_unbilled"}, b.exceptions())
}

// TestAnothersLabelEndsNoDoubt: the line that bears the doubt's reference is the charge for a label that another intent
// has. For one of other years, whose number was used again, it is not.
func TestAnothersLabelEndsNoDoubt(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		boughtAt time.Time
		want     []string
	}{
		"Another":       {bought, []string{"warning doubt_unbilled"}},
		"OfAnotherYear": {bought.AddDate(-2, 0, 0), []string{"error billed_no_label SIM000077 8.40"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.doubt(1, "SIM-1")
			b.buy(label{n: 2, tracking: "SIM000077", boughtAt: tt.boughtAt})
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
			b.run("--since=2015-03-01", "--rules="+b.rulesFile("carriers: {sim: {doubt_days: 10}}"))
			require.Equal(t, tt.want, b.exceptions())
		})
	}
}

// TestAChargeWithoutANumberTellsOfADoubt: formats take a price without a tracking number for the invoice's own, and the
// reference on it still says that the purchase happened.
func TestAChargeWithoutANumberTellsOfADoubt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{kind: "invoice_level", ref: reference(1), amount: "8.40"})
	rules := b.rulesFile("carriers: {sim: {doubt_days: 10}}")
	require.Equal(t, exitFindings, b.run("--rules="+rules).status)
	require.Equal(t, []string{"error billed_no_label  8.40"}, b.exceptions())
	require.Equal(t, label{n: 1}.intentID(), b.exceptionRows()[0]["intent_id"])
}

// TestAReplacedLabelShowsUntilItIsVoid: that its void is asked for, or refused, takes it off no invoice.
func TestAReplacedLabelShowsUntilItIsVoid(t *testing.T) {
	t.Parallel()
	for state, live := range map[string]bool{"none": true, "requested": true, "refused": true, "in_doubt": true, "voided": false} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			first := b.buy(label{n: 1})
			second := b.buy(label{n: 2, boughtAt: bought.Add(time.Hour)})
			b.exec(`UPDATE labels SET order_id = 1001, label_version = 2 WHERE label_id = $1`, second.labelID())
			b.exec(`
				UPDATE labels SET replaced_at = bought_at, void_state = $2, voided_at = CASE WHEN $2 = 'voided' THEN bought_at END
				WHERE label_id = $1`, first.labelID(), state)
			b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(2), amount: "8.40"})
			b.run()
			const finding = "error double_purchase SIM000002 8.40"
			if live {
				require.Contains(t, b.exceptions(), finding)
			} else {
				require.NotContains(t, b.exceptions(), finding)
			}
		})
	}
}

// TestSoldWhileItsIntentWasRefused: one call told of a label while the next was under way, which was then refused for good. Nobody
// has decided about the label; of another intent's somebody has.
func TestSoldWhileItsIntentWasRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 2})
	for _, n := range []int{1, 3} {
		b.intent(label{n: n}, "pending")
		b.exec(`UPDATE label_intents SET state = 'rejected', finished_at = now() WHERE intent_id = $1`, label{n: n}.intentID())
		b.exec(`
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no, cost_cents, currency, recorded_at)
			VALUES ($1, 'buy', 'bought', 'lost_lease', $2, $2, 910, 'USD', $3)`, label{n: n}.intentID(), tracking(90+n), bought)
	}
	b.exec(`
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, actor)
		VALUES ($1, 'settle', 'not_bought_try_again', 'settled_by_hand', 'jane')`, label{n: 3}.intentID())
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(2), amount: "8.40"})
	b.run()
	require.Equal(t, []string{"error double_purchase SIM000091 9.10"}, b.exceptions())
}
