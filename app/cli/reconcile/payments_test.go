package reconcile

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/store"
	"waybill/test/testdb"
)

// refuses runs a command that has to fail as a usage error, with all the texts in its message.
func (b *bundle) refuses(args []string, texts ...string) {
	b.t.Helper()
	got := b.command(args...)
	require.Equal(b.t, exitUsage, got.status, got.stderr)
	for _, text := range texts {
		require.Contains(b.t, got.stderr, text)
	}
}

func TestRefundOnAWithdrawnInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.bill("I1", "2015-03-09", "invoice_level - 100.00")
	b.run()
	b.must("payments", "record", "I1", "--amount=100", "--reference=paid", "--date=2015-04-01")
	b.must("files", "withdraw", "I1.csv", "--why=not ours")
	require.Equal(t, []string{"I1 0.00 -100.00"}, b.owed())
	for _, says := range []string{"is recorded", "was already recorded"} {
		got := b.command("payments", "record", "I1", "--amount=-100", "--reference=refund")
		require.Equal(t, exitClean, got.status, got.stderr)
		require.Contains(t, got.stderr, says+". Invoice I1 has 0.00 USD left to pay")
	}
	require.Empty(t, b.owed())
	require.Equal(t, 2, b.count("invoice_payments"))
	b.refuses([]string{"payments", "record", "I1", "--amount=-1", "--reference=more"}, "has 0.00 USD left to pay")
}

func TestEarlyPaymentNeedsConfirmation(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.bill("I1", "2015-03-09", "invoice_level - 100.00")
	b.run()
	pay := func(amount, date string, more ...string) []string {
		return append([]string{"payments", "record", "I1", "--amount=" + amount, "--reference=" + date, "--date=" + date}, more...)
	}
	b.refuses(pay("10", "2005-03-20"), "3641 days before invoice I1 of 2015-03-09", "(--early)")
	b.refuses(pay("10", "2015-01-07", "--overpay"), "61 days before", "(--early)")
	b.refuses(pay("101", "2005-03-20"), "left to pay", "days before", "(--overpay and --early)")
	b.refuses(pay("101", "2005-03-20", "--early"), "(--overpay)")
	require.Zero(t, b.count("invoice_payments"))
	b.must(pay("10", "2015-03-05")...)
	b.must(pay("10", "2015-01-08")...)
	b.must(pay("10", "2005-03-20", "--early")...)
	b.must(pay("10", "2005-03-20")...) // A repeat needs no confirmation.
	require.Equal(t, []string{"I1 0.00 70.00"}, b.owed())
}

func TestDifferences(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.bill("I1", "2015-03-09", "invoice_level - 100.00")
	b.run()
	difference := func(amount string, more ...string) []string {
		return append([]string{"payments", "difference", "I1", "--amount=" + amount, "--why=2% discount"}, more...)
	}
	b.must("payments", "record", "I1", "--amount=98", "--reference=ACH 1")
	b.refuses(difference("2.01"), "has 2.00 USD left to pay, so a difference of 2.01 USD does not fit")
	b.refuses(difference("-1"), "does not fit")
	b.refuses(difference("2", "--why= "), "a difference needs a reason")
	for range 2 {
		b.must(difference("2", "--reference=ACH 1")...)
	}
	require.Equal(t, []string{"100.00 0.00 settled"}, b.columns(b.must("invoices"), "paid", "to_pay", "status"))
	require.Regexp(t, `^\d+\trecorded\t.*\t98.00 USD\t[^\t]*\t[^\t]*\n\d+\trecorded\t.*\t2.00 USD\t.*\tdifference\n$`, b.must("payments", "list"))

	id := testdb.Value[int64](t, b.pool, `SELECT payment_id FROM invoice_payments WHERE difference`)
	b.must("payments", "reverse", fmt.Sprint(id), "--why=paid too late for the discount")
	require.Equal(t, 2, b.count("invoice_payments WHERE difference"), "the reversal moves no money either")
	require.Equal(t, []string{"I1 0.00 2.00"}, b.owed())

	b.must("payments", "record", "I1", "--amount=2.03", "--reference=ACH 2", "--overpay")
	b.refuses(difference("-0.04"), "does not fit")
	b.must(difference("-0.03")...)
	require.Equal(t, []string{"I1 0.00 0.00"}, b.owed())
}

// withHold has the invoices I1 of 140.00, of which 40.00 is withheld, and I2 of 100.00.
func withHold(t *testing.T) *bundle {
	t.Helper()
	b := setup(t)
	b.bill("I1", "2015-03-09", "invoice_level - 100.00", "freight UNKNOWN 40.00")
	b.bill("I2", "2015-03-16", "invoice_level - 100.00")
	b.run()
	return b
}

func TestPayingInFullDoesNotLowerTheNextInvoice(t *testing.T) {
	t.Parallel()
	for name, pay := range map[string]func(b *bundle, number, amount string) []string{
		"Singly": func(_ *bundle, number, amount string) []string {
			return []string{"payments", "record", number, "--amount=" + amount, "--reference=" + amount, "--date=2015-03-20"}
		},
		"InAFile": func(b *bundle, number, amount string) []string {
			return b.importArgs(paymentsHeader + number + "," + amount + ",2015-03-20," + amount + "\n")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := withHold(t)
			b.refuses(pay(b, "I1", "140.01"), "100.00 USD left to pay (140.00 USD including the withheld amount)")
			b.must(pay(b, "I1", "140.00")...)
			b.refuses(pay(b, "I1", "40.00"), "has 0.00 USD left to pay, not")
			require.Equal(t, []string{"0.00 100.00 open", "40.00 0.00 held"}, b.columns(b.must("invoices"), "held", "to_pay", "status"))
			_, totals, err := store.New(b.pool).Invoices(t.Context(), store.InvoiceFilter{})
			require.NoError(t, err)
			require.EqualValues(t, 10000, totals[0].ToPayCents)
			b.run()
			require.Equal(t, []string{"0.00", "100.00"}, b.columns(b.reported("invoices.csv"), "to_pay"))

			b.bill("CN", "2015-03-23", "adjustment UNKNOWN -40.00")
			b.run()
			require.Equal(t, []string{"CN 0.00 0.00", "I2 0.00 60.00", "I1 0.00 0.00"}, b.owed())
			b.must(pay(b, "I2", "100.00")...)
			require.Equal(t, []string{"CN 0.00 -40.00", "I2 0.00 0.00", "I1 0.00 0.00"}, b.owed())
		})
	}
}

func TestOpeningInvoiceNeverBecomesPayable(t *testing.T) {
	t.Parallel()
	for _, partly := range []bool{false, true} {
		t.Run(fmt.Sprint("PartlyMarked=", partly), func(t *testing.T) {
			t.Parallel()
			b := withHold(t)
			if partly {
				b.must("payments", "record", "I1", "--amount=100", "--reference=opening balance")
			}
			b.must("payments", "record", "I2", "--amount=30", "--reference=first instalment")
			for range 2 {
				b.must("payments", "opening", "--carrier=sim", "--through=2015-03-31", "--why=paid")
				require.Equal(t, []string{"I2 0.00 70.00", "I1 40.00 0.00"}, b.owed())
			}
			b.must("findings", "ack", testdb.Value[string](t, b.pool, `SELECT finding_id FROM findings WHERE hold_cents > 0`), "--why=ours")
			require.Equal(t, []string{"I2 0.00 70.00", "I1 0.00 0.00"}, b.owed())
		})
	}
}

func TestChecklistGivesTheWithheldAmount(t *testing.T) {
	t.Parallel()
	got := withHold(t).command("close", "2015-03", "--preview")
	require.Contains(t, got.stdout+got.stderr, "1 finding still needs review. The undecided amount is 40.00 USD.")
}
