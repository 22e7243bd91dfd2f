package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// credits returns "invoice amount allocated rebate unallocated" for each credit, oldest first.
func (b *bundle) credits() (rows []string) {
	b.t.Helper()
	for line := range strings.Lines(b.must("credits", "list", "--all")) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		rows = append(rows, fields[4]+" "+strings.Join(fields[6:10], " "))
	}
	return rows
}

// credit returns the id of the first credit on an invoice, and the findings that are suggested for it.
func (b *bundle) credit(invoiceNo string) (id string, suggested []string) {
	b.t.Helper()
	for line := range strings.Lines(b.must("credits", "list", "--all")) {
		if fields := strings.Fields(line); fields[4] == invoiceNo {
			return fields[0], fields[10:]
		}
	}
	require.FailNow(b.t, "no credit on invoice "+invoiceNo)
	return "", nil
}

func (b *bundle) recovered() string {
	b.t.Helper()
	return strings.Fields(b.must("disputes"))[8]
}

// monthsLedger returns the change of each ledger account in a month's journal, as "account shop amount".
func (b *bundle) monthsLedger(month string) map[string]string {
	b.t.Helper()
	sums := make(map[string]int64)
	for _, row := range b.columns(b.must("journal", month, "--preview"), "debit", "credit", "ledger_account", "shop") {
		fields := strings.Fields(row)
		sums[strings.Join(fields[2:], " ")] += cents(b.t, fields[0]) - cents(b.t, fields[1])
	}
	changes := make(map[string]string)
	for account, sum := range sums {
		if sum != 0 {
			changes[account] = strings.TrimSuffix(money(sum, "USD"), " USD")
		}
	}
	return changes
}

func cents(t *testing.T, decimal string) int64 {
	t.Helper()
	n, err := optionalAmount(strings.TrimPrefix(decimal, "0.00"), "USD")
	require.NoError(t, err)
	return n
}

// overbilled returns an installation whose shop "outlet" has a label of 50.00, which invoice I1 bills at 150.00.
func overbilled(t *testing.T, moreLines ...string) (b *bundle, config string) {
	t.Helper()
	b = setup(t)
	b.buy(label{n: 1, cents: 5000})
	b.exec(`UPDATE labels SET shop = 'outlet'`)
	b.bill("I1", "2015-03-09", append([]string{"freight 1 150.00"}, moreLines...)...)
	return b, b.nightlyConfig("")
}

func TestWonDisputeWithoutACreditLine(t *testing.T) {
	t.Parallel()
	for name, payments := range map[string][]string{"LowerBalance": {"50.00"}, "RefundToTheBank": {"150.00", "-100.00"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, config := overbilled(t)
			b.nightly(config, 31)
			for _, amount := range payments {
				b.must("payments", "record", "I1", "--amount="+amount, "--reference=bank"+amount, "--date=2015-03-20", "--overpay")
			}
			over := b.findingID("over_billed")
			for range 2 {
				got := b.command("findings", "credit", over, "--why=won")
				require.Contains(t, got.stderr, "which has no invoice line. 0.00 USD is still withheld")
				require.Equal(t, []string{"I1 0.00 0.00"}, b.owed())
			}
			require.Equal(t, "100.00", b.recovered())
			require.Equal(t, exitClean, b.nightly(config, 31).status)
			require.Equal(t, []string{"0.00 100.00 0.00"}, b.columns(b.reported("2015-03-31/sim/invoices.csv"), "hold", "credit_applied", "to_pay"))
			require.Regexp(t, `state +credited`, b.must("findings", "show", over))
			require.Equal(t, map[string]string{"freight outlet": "50.00", "payable outlet": "-50.00", "payable": "50.00", "cash": "-50.00"}, b.monthsLedger("2015-03"))

			b.bill("C1", "2015-04-03", "adjustment 1 -100.00")
			b.nightly(config, 31, "--as-of=2015-04-03")
			require.Equal(t, []string{"C1 0.00 0.00", "I1 0.00 0.00"}, b.owed(), "a line that arrives after all replaces the recorded credit")
			require.Equal(t, "100.00", b.recovered())
		})
	}
}

func TestRecordedCreditHasItsOwnAmountAndDate(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t, "tax 1 30.00")
	b.nightly(config, 31)
	over := b.findingID("over_billed")
	record := func(args ...string) result { return b.command(append([]string{"credits", "record", over}, args...)...) }
	for want, args := range map[string][]string{
		"has only 120.00 USD": {"--amount=120.01", "--date=2015-04-02", "--reference=R"},
		"must be a positive":  {"--amount=-1", "--date=2015-04-02", "--reference=R"},
		"must not be before":  {"--date=2015-03-08", "--reference=R"},
		"in the future":       {"--date=2099-01-01", "--reference=R"},
		"must identify":       {"--date=2015-04-02", "--reference= "},
	} {
		got := record(args...)
		require.Equal(t, exitUsage, got.status, want)
		require.Contains(t, got.stderr, want)
	}
	require.Contains(t, record("--amount=72", "--date=2015-04-02", "--reference=R").stderr, "is recorded")
	require.Contains(t, record("--amount=72", "--date=2015-04-02", "--reference=r").stderr, "was already recorded")
	require.Contains(t, record("--amount=10", "--date=2015-04-02", "--reference=R").stderr, "already has this reference")
	require.Equal(t, []string{"I1 48.00 60.00"}, b.owed())
	require.Equal(t, "120.00", b.monthsLedger("2015-03")["held outlet"])
	b.must("close", "2015-03")
	require.Equal(t, map[string]string{"held outlet": "-72.00", "payable outlet": "72.00"}, b.monthsLedger("2015-04"))

	id, _ := b.credit("I1")
	b.must("credits", "undo", id, "--why=a mistake")
	require.Equal(t, []string{"I1 120.00 60.00"}, b.owed())
	require.Empty(t, b.credits())
}

// TestRecoveredNeverExceedsTheCredits has an overcharge of 100.00, and credits that are both recorded and printed.
func TestRecoveredNeverExceedsTheCredits(t *testing.T) {
	t.Parallel()
	for steps, recovered := range map[string]string{
		"record 20, line 20":            "20.00",
		"record 20, lump 20":            "20.00",
		"record 20, record 20, line 20": "40.00",
		"line 20, record 20":            "40.00",
		"record 60, line 40":            "100.00",
		"mark, line 25":                 "25.00",
		"line 30, mark":                 "30.00",
		"record 30, mark":               "30.00",
	} {
		t.Run(steps, func(t *testing.T) {
			t.Parallel()
			b, config := overbilled(t)
			b.nightly(config, 31)
			over := b.findingID("over_billed")
			for n, step := range strings.Split(steps, ", ") {
				action, amount, _ := strings.Cut(step, " ")
				switch action {
				case "record":
					b.must("credits", "record", over, "--amount="+amount, "--date=2015-03-20", fmt.Sprint("--reference=R", n))
				case "mark":
					b.command("findings", "credit", over, "--why=promised")
				case "line":
					b.bill("C1", "2015-03-20", "adjustment 1 -"+amount+".00")
					b.nightly(config, 31)
				case "lump":
					b.bill("C1", "2015-03-20", "adjustment - -"+amount+".00")
					b.nightly(config, 31)
					id, suggested := b.credit("C1")
					b.must("credits", "allocate", id, suggested[0], "--why=letter")
				}
			}
			require.Equal(t, recovered, b.recovered())
			require.Equal(t, "100.00", sumOf(t, append(b.columns(b.must("invoices"), "held"), recovered)))
			require.Contains(t, b.columns(b.must("invoices"), "to_pay"), "50.00")
		})
	}
}

func TestAllocatedCreditTakesItsTaxToTheShop(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t, "tax 1 30.00")
	b.bill("C1", "2015-03-20", "adjustment - -100.00", "tax - -20.00")
	b.nightly(config, 31)
	b.decide("credit", b.findingID("over_billed"))
	require.Equal(t, map[string]string{"freight outlet": "50.00", "tax outlet": "10.00", "payable outlet": "-60.00"}, b.monthsLedger("2015-03"))

	b.bill("C2", "2015-03-25", "adjustment 1 -100.00", "tax 1 -20.00")
	require.Equal(t, exitFindings, b.nightly(config, 31).status)
	require.Contains(t, b.must("findings", "show", b.findingID("credit_unexpected")), "already allocated another credit")
}

func TestLumpCreditCountsOnce(t *testing.T) {
	t.Parallel()
	t.Run("LessThanTheCharge", func(t *testing.T) {
		t.Parallel()
		b, config := overbilled(t)
		b.bill("C1", "2015-03-20", "adjustment - -60.00")
		b.nightly(config, 31)
		over := b.findingID("over_billed")
		_, suggested := b.credit("C1")
		require.Equal(t, []string{over}, suggested)
		require.Contains(t, b.command("invoices").stderr, "too low, because the account sim has 1 unallocated credit")
		b.run()
		require.Regexp(t, `The amount to pay may be up to [\d.]+ USD too low`, b.reported("report.html"))
		preview := b.command("close", "2015-03", "--preview")
		require.Contains(t, preview.stdout+preview.stderr, "1 credit with 60.00 USD that is not allocated")
		for range 2 {
			b.decide("credit", over)
			require.Equal(t, []string{"C1 0.00 0.00", "I1 40.00 50.00"}, b.owed())
		}
		require.Equal(t, "60.00", b.recovered())
		require.Equal(t, []string{"C1 60.00 60.00 0.00 0.00"}, b.credits())
		require.Empty(t, b.command("invoices").stderr)
		ledger := b.monthsLedger("2015-03")
		require.Equal(t, []string{"50.00", "40.00", ""}, []string{ledger["freight outlet"], ledger["held outlet"], ledger["freight"]})
		b.run()
		require.NotContains(t, b.reported("report.html"), "too low")
	})
	t.Run("AnUnrelatedCharge", func(t *testing.T) {
		t.Parallel()
		b, config := overbilled(t, "freight - 120.00")
		b.bill("C1", "2015-03-20", "adjustment - -100.00")
		b.nightly(config, 31)
		require.Equal(t, []string{"C1 100.00 0.00 0.00 100.00"}, b.credits(), "nothing is guessed")
		b.decide("credit", b.findingID("over_billed"))
		require.Equal(t, []string{"C1 0.00 0.00", "I1 120.00 50.00"}, b.owed())
		second := b.command("findings", "credit", b.findingID("billed_no_label", "I1"), "--why=the same credit")
		require.Equal(t, exitUsage, second.status)
		require.Contains(t, second.stderr, "are all allocated")
		require.Equal(t, "100.00", b.recovered())
	})
	t.Run("InTheNextMonth", func(t *testing.T) {
		t.Parallel()
		b, config := overbilled(t)
		b.bill("C1", "2015-04-02", "adjustment - -100.00")
		b.nightly(config, 31, "--as-of=2015-04-03")
		b.decide("credit", b.findingID("over_billed"))
		require.Equal(t, "50.00", b.monthsLedger("2015-03")["freight outlet"])
		b.must("close", "2015-03")
		require.Equal(t, map[string]string{"held outlet": "-100.00", "payable outlet": "100.00"}, b.monthsLedger("2015-04"))
	})
	t.Run("ARebate", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		config := b.nightlyConfig("")
		b.bill("I1", "2015-03-09", "invoice_level - 400.00")
		b.nightly(config, 10)
		fee := b.findingID("invoice_level_charge")
		b.decide("dispute", fee)
		b.bill("C1", "2015-03-20", "invoice_level - -1000.00")
		b.nightly(config, 31)
		require.Equal(t, []string{"C1 0.00 -1000.00", "I1 400.00 0.00"}, b.owed())
		id, suggested := b.credit("C1")
		require.Empty(t, suggested)
		b.must("credits", "allocate", id, "--rebate", "--why=volume")
		require.Empty(t, b.must("credits", "list"))
		require.Regexp(t, `state +disputed`, b.must("findings", "show", fee))
	})
}

func TestOneCreditForSeveralFindings(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t, "tax 1 30.00")
	b.buy(label{n: 2, cents: 1000})
	b.bill("I2", "2015-03-16", "freight 2 30.00", "tax 2 6.00")
	b.bill("C1", "2015-03-20", "adjustment CASE-7 -120.00", "tax CASE-7 -24.00")
	b.nightly(config, 31)
	first, second := b.findingID("over_billed", "I1"), b.findingID("over_billed", "I2")
	b.decide("dispute", first)
	id, suggested := b.credit("C1")
	require.ElementsMatch(t, []string{first, second}, suggested)

	refused := b.command("credits", "allocate", id, second, "--amount=24.01", "--why=letter")
	require.Contains(t, refused.stderr, "has only 24.00 USD that a credit can settle")
	require.Equal(t, exitUsage, b.command("credits", "allocate", id, first, "F-00000000000000000000", "--why=letter").status)
	require.Equal(t, []string{"C1 144.00 0.00 0.00 144.00"}, b.credits(), "all or none")
	for range 2 {
		b.must("credits", "allocate", id, second, "--amount=12", "--why=first letter")
	}
	require.Equal(t, []string{"C1 144.00 12.00 0.00 132.00"}, b.credits())
	require.Regexp(t, `(?s)difference +10.00 USD\ntax +2.00 USD\ncredited +12.00 USD`, b.must("findings", "show", second))
	b.must("credits", "allocate", id, first, second, "--why=second letter")
	settled := []string{"C1 0.00 0.00", "I2 0.00 12.00", "I1 0.00 60.00"}
	require.Equal(t, settled, b.owed())
	for _, args := range [][]string{nil, {"--full"}} {
		require.Equal(t, exitClean, b.nightly(config, 31, args...).status)
		require.Equal(t, settled, b.owed())
	}
	require.Equal(t, "144.00", b.recovered())

	b.must("files", "withdraw", "C1.csv", "--why=a draft")
	require.Equal(t, []string{"I2 24.00 12.00", "I1 120.00 60.00"}, b.owed())
	require.Regexp(t, `state +disputed`, b.must("findings", "show", first))
	require.Equal(t, "0.00", b.recovered())
	b.must("files", "restore", "C1.csv", "--why=it was final")
	require.Equal(t, settled, b.owed())
	require.Regexp(t, `state +credited`, b.must("findings", "show", first))

	// The cents of a charge that has gone can be allocated again, and do not return with it.
	b.must("files", "withdraw", "I2.csv", "--why=a draft")
	require.Equal(t, []string{"C1 144.00 120.00 0.00 24.00"}, b.credits())
	b.must("credits", "allocate", id, "--rebate", "--why=goodwill")
	b.must("files", "restore", "I2.csv", "--why=it was final")
	require.Equal(t, []string{"C1 144.00 120.00 24.00 0.00"}, b.credits())
	require.Contains(t, b.owed(), "I2 24.00 0.00")

	b.decide("reopen", first)
	require.Equal(t, []string{"C1 144.00 0.00 24.00 120.00"}, b.credits())
	b.must("credits", "undo", id, "--why=start again")
	require.Equal(t, []string{"C1 144.00 0.00 0.00 144.00"}, b.credits())
}

func TestUndoneCreditReturnsToItsOwnParcel(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t)
	b.buy(label{n: 2, cents: 1000})
	b.bill("C1", "2015-03-20", "adjustment 2 -100.00")
	b.nightly(config, 31)
	id, _ := b.credit("C1")
	b.must("credits", "allocate", id, b.findingID("over_billed", "I1"), "--why=letter")
	b.bill("I2", "2015-03-16", "freight 2 110.00")
	b.nightly(config, 31)

	undone := b.command("credits", "undo", id, "--why=wrong finding")
	require.Equal(t, exitClean, undone.status, undone.stderr)
	require.Contains(t, undone.stderr, "has 0.00 USD left to allocate")
	require.Empty(t, b.credits())
	require.Contains(t, b.owed(), "I1 100.00 50.00")
}

func (b *bundle) reverseFirstPayment() {
	b.t.Helper()
	b.must("payments", "reverse", strings.Fields(b.must("payments", "list"))[0], "--why=never paid")
}

func TestAPaymentFixesWhatItReliedOn(t *testing.T) {
	t.Parallel()
	t.Run("ACreditNote", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		b.buy(label{n: 1, cents: 10_000})
		b.bill("I1", "2015-03-07", "freight 1 100.00")
		b.bill("I2", "2015-03-14", "address_correction 1 30.00")
		b.bill("C1", "2015-03-20", "invoice_level - -20.00")
		config := b.nightlyConfig("")
		b.nightly(config, 31)
		b.must("payments", "record", "I1", "--amount=80", "--reference=bank", "--date=2015-03-25")
		b.decide("ack", b.findingID("late_adjustment"))
		require.Equal(t, []string{"C1 0.00 0.00", "I2 0.00 30.00", "I1 0.00 0.00"}, b.owed())
		b.nightly(config, 31)
		require.Equal(t, []string{"C1 0.00", "I1 0.00", "I2 30.00"}, b.columns(b.reported("2015-03-31/sim/invoices.csv"), "invoice_no", "to_pay"))
		b.reverseFirstPayment()
		require.Equal(t, []string{"C1 0.00 0.00", "I2 0.00 10.00", "I1 0.00 100.00"}, b.owed())
	})
	for name, rely := range map[string]struct {
		command []string
		undo    func(*bundle)
	}{
		"Payment": {[]string{"payments", "record", "I2", "--amount=2", "--reference=bank", "--date=2015-03-25"}, (*bundle).reverseFirstPayment},
		"Close":   {[]string{"close", "2015-03"}, func(b *bundle) { b.must("months", "reopen", "2015-03", "--why=a late invoice") }},
	} {
		t.Run("ACreditLineAndA"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.buy(label{n: 1, cents: 1000})
			b.bill("I0", "2015-03-03", "freight 1 10.00")
			b.bill("I2", "2015-03-14", "chargeback 1 30.00", "invoice_level - 2.00")
			b.bill("C1", "2015-03-20", "adjustment 1 -12.00")
			config := b.nightlyConfig("")
			b.nightly(config, 31)
			b.must(rely.command...)
			b.bill("I1", "2015-03-07", "weight 1 12.00")
			held := func() []string { return b.columns(b.must("invoices"), "invoice_no", "held")[1:3] }
			for _, args := range [][]string{nil, {"--full"}} {
				b.nightly(config, 31, args...)
				require.Equal(t, []string{"I2 18.00", "I1 12.00"}, held())
			}
			rely.undo(b)
			b.nightly(config, 31)
			require.Equal(t, []string{"I2 30.00", "I1 0.00"}, held())
		})
	}
}

func TestAnyChargeCanBeDisputed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.export(b.buy(label{n: 1, cents: 3000}))
	b.buy(label{n: 2, cents: 3000})
	b.buy(label{n: 3, cents: 1000})
	b.bill("I1", "2015-03-09", "freight 1 30.00", "address_correction 1 7.00", "duty 1 800.00", "freight 2 30.00", "freight 3 10.00")
	b.bill("I2", "2015-03-16", "address_correction 2 22.00")
	b.bill("C1", "2015-03-23", "service_credit 2 -30.00")
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	require.Equal(t, []string{"C1 0.00 0.00", "I2 22.00 0.00", "I1 0.00 847.00"}, b.owed(), "the refund for a late parcel returns its freight")

	ids := make(map[string]string)
	for _, row := range b.table("2015-03-31/sim/exceptions.csv") {
		ids[row["kind"]] = row["finding_id"]
	}
	require.Contains(t, b.command("findings", "dispute", ids["tax_or_duty"], "--why=x").stderr, "disputes add")
	b.decide("dispute", ids["adjustment"])
	require.Regexp(t, `(?s)kind +disputed_charge.*state +disputed.*difference +7.00 USD`, b.must("findings", "show", ids["adjustment"]))
	require.Contains(t, b.command("disputes", "add", "I1", "--tracking="+tracking(1), "--why=x").stderr, "several charges match")
	require.Contains(t, b.command("disputes", "add", "I1", "--line=9", "--why=x").stderr, "has no charge")
	require.Contains(t, b.command("disputes", "add", "I2", "--line=1", "--why=x").stderr, "already withholds")
	b.must("disputes", "add", "I1", "--line=3", "--amount=100", "--why=wrong value")
	require.Regexp(t, `claim of 100.00 USD.*"wrong value".*--replaces`, b.command("disputes", "add", "I1", "--line=3", "--why=x").stderr)
	for range 2 {
		b.must("disputes", "add", "I1", "--line=3", "--amount=300", "--replaces=100", "--why=wrong tariff")
		b.must("disputes", "add", "I1", "--tracking="+tracking(3), "--why=lost")
	}
	require.Equal(t, 3, b.count("disputed_charges"))
	for _, args := range [][]string{nil, {"--full"}} {
		b.nightly(config, 31, args...)
		require.Equal(t, []string{"C1 0.00 0.00", "I2 22.00 0.00", "I1 317.00 530.00"}, b.owed())
		require.ElementsMatch(t, []string{"7.00 checked", "300.00 wrong tariff", "10.00 lost"},
			b.columns(b.reported("2015-03-31/sim/disputes-sim-SIM-1.csv"), "amount_claimed", "evidence"))
	}

	b.bill("C2", "2015-04-02", "service_credit 3 -10.00")
	b.nightly(config, 31, "--as-of=2015-04-03")
	b.decide("ack", ids["adjustment"])
	require.Contains(t, b.owed(), "I1 300.00 537.00")
	require.Equal(t, "10.00", b.recovered())
}

// TestDecisionsOfAnEarlierReleaseBecomeAllocations writes what a release without allocations has stored.
func TestDecisionsOfAnEarlierReleaseBecomeAllocations(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t)
	b.buy(label{n: 2, cents: 1000})
	b.buy(label{n: 3, cents: 1000})
	b.bill("I2", "2015-03-10", "freight 2 40.00")
	b.bill("C1", "2015-03-20", "adjustment - -60.00")
	b.bill("I3", "2015-03-25", "freight 3 15.00")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {tolerances: {total: {}}}}"))
	b.nightly(config, 31)
	for _, invoiceNo := range []string{"I1", "I2", "I3"} {
		id := b.findingID("over_billed", invoiceNo)
		b.exec(`UPDATE findings SET state = 'credited', decided_cents = difference_cents WHERE finding_id = $1`, id)
		b.exec(`INSERT INTO finding_changes (finding_id, state, actor, why) VALUES ($1, 'credited', 'ann', 'lump')`, id)
	}
	b.exec(`INSERT INTO invoice_payments (carrier, account, invoice_no, currency, cents, paid_on, reference, actor, why)
		VALUES ('sim', 'SIM-1', 'I2', 'USD', 100, '2015-03-26', 'bank', 'ann', '')`)
	b.exec(`UPDATE invoice_totals SET recorded_cents = NULL`)
	b.exec(`TRUNCATE invoice_credits, applied_credits`)
	b.exec(`UPDATE reconcile_checkpoints SET checkpoint = jsonb_set(checkpoint, '{Version}', '4')`)

	require.Equal(t, "50.00", b.monthsLedger("2015-03")["freight outlet"])
	require.Equal(t, "70.00", sumOf(t, b.columns(b.must("invoices"), "held")))
	require.Equal(t, []string{"C1 60.00 60.00 0.00 0.00", "I3 5.00 5.00 0.00 0.00"}, b.credits())
	require.Equal(t, exitFindings, b.nightly(config, 31).status)
	for invoiceNo, state := range map[string]string{"I1": "open", "I2": "open", "I3": "credited"} {
		require.Equal(t, state, b.stateOf(b.findingID("over_billed", invoiceNo)), invoiceNo)
	}
	require.Equal(t, "65.00", b.recovered())
	require.Contains(t, b.owed(), "I2 30.00 0.00", "the credit that its payment relied on stays")
}

func sumOf(t *testing.T, decimals []string) string {
	t.Helper()
	var sum int64
	for _, d := range decimals {
		sum += cents(t, d)
	}
	return strings.TrimSuffix(money(sum, "USD"), " USD")
}
