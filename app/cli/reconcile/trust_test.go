package reconcile

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestANightWithAnUnallocatedCreditIsNotClean(t *testing.T) {
	t.Parallel()
	b, config := overbilled(t)
	b.nightly(config, 10)
	b.decide("dispute", b.findingID("over_billed"))
	b.bill("C1", "2015-03-16", "invoice_level - -30.00")
	const warning = "may be up to 30.00 USD too low"
	night := b.nightly(config, 16)
	require.Equal(t, exitFindings, night.status)
	require.Contains(t, night.stdout, "20.00 to pay, 100.00 withheld")
	for _, name := range []string{"nightly.json", "sim/summary.json", "sim/report.html"} {
		require.Contains(t, b.reported("2015-03-16/"+name), warning, name)
	}
	require.Contains(t, b.columns(b.reported("2015-03-16/sim/invoices.csv"), "invoice_no", "warnings"), "I1 unallocated_credits")
	require.Contains(t, b.run("--no-store").stderr, warning)

	credit, _ := b.credit("C1")
	b.must("credits", "allocate", credit, b.findingID("over_billed"), "--why=C1")
	for _, day := range []int{18, 17} { // The second night looks back, and is not saved.
		night = b.nightly(config, day)
		require.Equal(t, exitClean, night.status, night.stdout)
		require.Contains(t, night.stdout, "50.00 to pay, 70.00 withheld")
	}
}

func TestTheRestOfALumpCreditCanBeAllocated(t *testing.T) {
	t.Parallel()
	for parcels, amounts := range map[int][2]string{2: {"-80.00", "200.00"}, 10: {"-400.00", "1000.00"}} {
		b := setup(t)
		for n := 1; n <= parcels; n++ {
			b.buy(label{n: n, cents: 100_00})
		}
		config := b.nightlyConfig("")
		b.bill("I1", "2015-03-09", numbered("freight %d 140.00", 1, parcels)...)
		b.bill("C1", "2015-03-16", "adjustment 1 "+amounts[0])
		require.Contains(t, b.nightly(config, 16).stdout, "1 unallocated credit")
		credit, _ := b.credit("C1")
		allocate := []string{"credits", "allocate", "--why=C1", credit}
		for n := 2; n <= parcels; n++ {
			allocate = append(allocate, b.findingID("over_billed", tracking(n)))
		}
		b.must(allocate...)
		require.Equal(t, exitClean, b.nightly(config, 17, "--full").status)
		require.Equal(t, []string{"C1 0.00 0.00", "I1 0.00 " + amounts[1]}, b.owed())
	}
}

func TestACreditNoteLowersTheInvoiceThatItRefunds(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: 100_00})
	}
	b.bill("I1", "2015-03-05", "freight 1 140.00")
	b.bill("I2", "2015-03-09", "freight 2 160.00")
	b.bill("I3", "2015-03-12", "freight 3 100.00", "adjustment 1 -40.00")
	b.bill("C1", "2015-03-16", "adjustment 2 -60.00")
	b.nightly(b.nightlyConfig(""), 16)
	want := []string{"C1 0.00 0.00", "I3 0.00 60.00", "I2 0.00 100.00", "I1 0.00 140.00"}
	require.Equal(t, want, b.owed())
	require.ElementsMatch(t, want, b.columns(b.reported("2015-03-16/sim/invoices.csv"), "invoice_no", "hold", "to_pay"))
}

func TestRepeatedTaxOnAWholeInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: 900_00})
	}
	b.bill("I1", "2015-03-05", "freight 1 1000.00", "tax - 200.00", "tax - 200.00")
	b.bill("I2", "2015-03-09", "freight 2 900.00", "tax - 180.00")
	b.bill("I3", "2015-03-16", "freight 3 900.00", "tax - 180.00")
	config := b.nightlyConfig("")
	for day := 16; day <= 17; day++ {
		b.nightly(config, day)
		require.Equal(t, []string{"I3 0.00 1080.00", "I2 0.00 1080.00", "I1 320.00 1080.00"}, b.owed())
	}
}

func TestRoutineDifferencesAreLimitedInMoney(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 30; n++ {
		b.buy(label{n: n, cents: 2000_00})
	}
	for more, want := range map[string]string{"0.00": "0.00 500.00", "0.01": "500.01 0.00"} {
		b.bill("I1", "2015-03-09", slices.Concat(numbered("freight %d 2000.00", 1, 30), numbered("weight %d 50.00", 1, 10), []string{"fuel 11 " + more})...)
		b.run("--no-store")
		require.Equal(t, []string{want}, b.columns(b.reported("invoices.csv"), "hold", "approved_above_quotes"))
	}
}

func TestAReusedInvoiceNumberLeavesThePaidInvoiceInForce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	config := b.nightlyConfig("")
	b.bill("0001", "2015-02-09", "invoice_level - 200.00")
	b.nightly(config, 9)
	b.must("payments", "record", "0001", "--amount=200.00", "--date=2015-02-20", "--reference=T1")
	b.file("new.csv", printInvoiceFile("0001", "2015-03-09", "90.00", row{kind: "invoice_level", amount: "90.00"}))
	require.Contains(t, b.nightly(config, 10).stdout, "change the number in it to 0001-2015")
	require.Equal(t, []string{"2015-02-09 0.00"}, b.columns(b.must("invoices"), "invoice_date", "to_pay"))
}

func TestAClaimNamesEveryCharge(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 12_00})
	b.bill("I1", "2015-03-09", "freight 1 12.00", "address_correction 1 21.00", "residential 1 3.66")
	b.nightly(b.nightlyConfig(""), 10)
	b.decide("dispute", b.findingID("I1"))
	require.Equal(t, []string{"24.66 Ground 3.66; Ground 21.00"},
		b.columns(b.must("disputes", "file", "--carrier=sim"), "amount_claimed", "charge_text"))
}

func TestALabelBilledInAnotherCurrencyIsAccruedEverywhere(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 20_00})
	b.buy(label{n: 2, cents: 6_00})
	b.file("I1.csv", strings.ReplaceAll(printInvoiceFile("I1", "2015-03-09", "27.00", row{tracking: tracking(1), amount: "27.00"}), "USD", "CAD"))
	require.Contains(t, b.nightly(b.nightlyConfig(""), 31).stdout, "26.00 accrued")
	require.Equal(t, []string{"26.00"}, b.columns(b.reported("2015-03-31/sim/accruals.csv"), "accrual"))
	require.EqualValues(t, -26_00, b.marchLedger()["accrued"])
}

func TestAMistypedSinceChangesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Contains(t, b.nightly(b.nightlyConfig("since: 2915-03-01"), 10).stdout, "more than a year ahead")
	require.Zero(t, b.count("reconcile_checkpoints"))
}
