package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADeductionStaysWhileAnythingReliesOnIt(t *testing.T) {
	t.Parallel()
	pay := func(b *bundle) {
		b.must("payments", "record", "I1", "--amount=80", "--reference=bank", "--date=2015-03-25")
	}
	closeMarch := func(b *bundle) { b.must("close", "2015-03") }
	reopen := func(b *bundle) { b.must("months", "reopen", "2015-03", "--why=a late invoice") }
	for name, tt := range map[string]struct {
		steps []func(*bundle)
		want  string
	}{
		"ThePayment": {[]func(*bundle){closeMarch, pay, reopen}, "I1 0.00 0.00"},
		"TheClose":   {[]func(*bundle){pay, closeMarch, (*bundle).reverseFirstPayment}, "I1 0.00 80.00"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			b.buy(label{n: 1, cents: 10_000})
			b.bill("I1", "2015-03-07", "freight 1 100.00")
			b.bill("I2", "2015-03-14", "address_correction 1 30.00")
			b.bill("C1", "2015-03-20", "invoice_level - -20.00")
			b.nightly(b.nightlyConfig(""), 31)
			for _, step := range tt.steps {
				step(b)
			}
			b.decide("ack", b.findingID("late_adjustment"))
			require.Equal(t, []string{"C1 0.00 0.00", "I2 0.00 30.00", tt.want}, b.owed())
		})
	}
}

func TestWithdrawingACreditNoteMovesNoOtherDeduction(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 10_000})
	b.buy(label{n: 2, cents: 10_000})
	b.bill("I1", "2015-03-07", "freight 1 100.00")
	b.bill("C1", "2015-03-08", "invoice_level - -20.00")
	b.bill("I2", "2015-03-14", "freight 2 100.00")
	b.bill("C2", "2015-03-15", "invoice_level - -20.00")
	b.nightly(b.nightlyConfig(""), 31)
	for _, number := range []string{"I1", "I2"} {
		b.must("payments", "record", number, "--amount=80", "--reference=bank", "--date=2015-03-25")
	}
	b.must("files", "withdraw", "C1.csv", "--why=not ours")
	require.Equal(t, []string{"C2 0.00 0.00", "I2 0.00 0.00", "I1 0.00 20.00"}, b.owed())
}

func TestACreditNoteGivesItsRecordedCreditToo(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 10_000})
	b.bill("I1", "2015-03-07", "freight 1 100.00")
	b.bill("C1", "2015-03-08", "freight NOTOURS 10.00", "invoice_level - -50.00")
	b.nightly(b.nightlyConfig(""), 31)
	b.must("credits", "record", b.findingID("billed_no_label"), "--amount=4", "--date=2015-03-20", "--reference=letter")
	require.Equal(t, []string{"C1 6.00 0.00", "I1 0.00 50.00"}, b.owed())
}

func TestAFixedCreditStillSettlesTheTax(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.bill("I1", "2015-03-07", "freight 1 15.00", "tax 1 3.00")
	b.bill("C1", "2015-03-08", "adjustment 1 -5.00")
	b.bill("C2", "2015-03-09", "adjustment 1 -5.00", "tax 1 -1.00")
	config := b.nightlyConfig("rules: " + b.rulesFile("carriers: {sim: {tolerances: {price: {}, address_correction: {}}}}"))
	b.nightly(config, 30)
	b.must("payments", "record", "I1", "--amount=7", "--reference=bank", "--date=2015-03-25")
	b.bill("I2", "2015-03-31", "address_correction 1 3.00")
	b.nightly(config, 31)
	require.Equal(t, []string{"I2 3.00 0.00", "C2 0.00 0.00", "C1 0.00 0.00", "I1 0.00 0.00"}, b.owed())
}
