package reconcile

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCreditOnAHeldInvoiceIsStillDeducted(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2, cents: 10000})
	b.bill("I1", "2015-03-09", "freight 1 60.00")
	config := b.nightlyConfig("")
	b.nightly(config, 10)
	id := b.findingID("over_billed")
	b.decide("dispute", id)
	b.bill("I2", "2015-03-12", "freight 2 100.00", "adjustment 1 -50.00")
	b.nightly(config, 13)
	require.Equal(t, []string{"I2 0.00 50.00", "I1 0.00 60.00"}, b.owed())

	b.file("again.csv", printInvoiceFile("I2", "2015-03-12", "100.00", row{tracking: tracking(2), amount: "100.00"}))
	b.nightly(config, 14)
	require.Equal(t, []string{"I2 100.00 0.00", "I1 0.00 10.00"}, b.owed())

	b.decide("accept", b.findingID("invoice_changed"))
	b.nightly(config, 15)
	require.Equal(t, []string{"I2 0.00 100.00", "I1 50.00 10.00"}, b.owed())
	require.Equal(t, "disputed", b.stateOf(id))
}

func TestCreditNoteThatDoesNotAddUpHoldsTheDifference(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.bill("I1", "2015-03-09", "freight 1 60.00")
	b.file("C1.csv", printInvoiceFile("C1", "2015-03-10", "-5.00", row{kind: "adjustment", tracking: tracking(1), amount: "-50.00"}))
	b.run()
	require.Equal(t, []string{"C1 45.00 0.00", "I1 0.00 10.00"}, b.owed())
	require.Regexp(t, `freight .* 10.00\n +fees .* 0.00\n +held .* 45.00\n`, b.must("close", "2015-03", "--preview"))
}

func TestCreditReducesTheHoldOnAWholeInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2, cents: 10000})
	b.file("I1.csv", printInvoiceFile("I1", "2015-03-09", "61.00", row{tracking: tracking(1), amount: "10.00"}, row{tracking: "Z9", amount: "50.00"}))
	b.bill("C1", "2015-03-12", "freight Z9 -50.00")
	b.bill("I2", "2015-03-13", "freight 2 100.00")
	b.run()
	require.Equal(t, []string{"I2 0.00 100.00", "C1 0.00 0.00", "I1 11.00 0.00"}, b.owed())
	require.Regexp(t, `freight .* 110.00\n +fees .* 0.00\n +held .* 1.00\n +payable .* -111.00\n`, b.must("close", "2015-03", "--preview"))
}

func TestPaymentForAHeldAmountSettlesNoOtherInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 10000})
	b.buy(label{n: 2, cents: 10000})
	b.bill("I1", "2015-03-09", "freight 1 100.00")
	b.run()
	b.must("payments", "record", "I1", "--amount=100", "--reference=x", "--date=2015-03-11")
	b.file("again.csv", printInvoiceFile("I1", "2015-03-09", "100.50", row{tracking: tracking(1), amount: "100.50"}))
	b.bill("I2", "2015-03-13", "freight 2 100.00")
	b.run()
	require.Equal(t, "I2 0.00 100.00", b.owed()[0])
}
