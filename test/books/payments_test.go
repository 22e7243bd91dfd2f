package books

import (
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"
)

func (o *owed) isDue() bool { return o.toPay() >= 2 && !o.invoice.wrong }

// newPayment pays an invoice's balance. The clerk records a payment up to ten days after making it.
func (p *play) newPayment(o *owed) *payment {
	return &payment{
		reference: fmt.Sprint("BANK-", len(p.payments)), invoice: o.invoice, cents: o.toPay(),
		date: max(o.invoice.date, p.today-day(p.rng.IntN(11))),
	}
}

// addPayments adds to the model the payments that one command has recorded, and returns the new truth.
func (p *play) addPayments(payments ...*payment) *truth {
	p.payments = append(p.payments, payments...)
	p.fix(p.truth(p.today), func(from, to *bill) (relying []fixer) {
		for _, paid := range payments {
			if paid.invoice == from || paid.invoice == to {
				relying = append(relying, paid)
			}
		}
		return relying
	})
	return p.afterStep()
}

// pay pays some invoices, one by one.
func (p *play) pay() {
	t := p.truth(p.today)
	for i := range t.invoices {
		if !t.invoices[i].isDue() || !p.oneIn(7) {
			continue
		}
		paid, flags := p.newPayment(t.invoices[i]), []string{}
		event := p.inTurn("full payment", "partial payment", "discounted payment", "full payment", "overpayment")
		switch event {
		case "partial payment":
			paid.cents /= 2
		case "discounted payment":
			paid.cents -= paid.cents / 50
		case "overpayment":
			paid.cents, flags = paid.cents+1+p.rng.Int64N(5000), []string{"--overpay"}
		}
		if t = p.recordPayment("record", paid, flags...); event == "discounted payment" && t.invoices[i].toPay() > 0 {
			discount := p.newPayment(t.invoices[i])
			discount.difference = true
			t = p.recordPayment("difference", discount, "--why", "2% discount")
			p.seen.add("difference")
		}
		p.seen.add(event)
	}
}

func (p *play) recordPayment(command string, paid *payment, flags ...string) *truth {
	p.reconcile(append([]string{
		"payments", command, paid.invoice.number(), "--amount", decimal(paid.cents), "--date", paid.date.String(),
		"--reference", paid.reference, "--actor", "clerk",
	}, flags...)...)
	return p.addPayments(paid)
}

// payInBulk at times pays several invoices with one transfer, and imports its payments file twice.
func (p *play) payInBulk() {
	due := only(p.truth(p.today).invoices, (*owed).isDue)
	if len(due) < 2 || p.inTurn("wait", "wait", "transfer") == "wait" {
		return
	}
	var transfer []*payment
	for _, i := range p.rng.Perm(len(due))[:min(len(due), 4)] {
		paid := p.newPayment(due[i])
		paid.date = p.today
		transfer = append(transfer, paid)
	}
	p.write("payments.csv", paymentsCSV(transfer))
	importFile := func(added, known int) {
		stdout, stderr := p.reconcile("payments", "import", p.path("payments.csv"), "--actor", "clerk")
		require.Contains(p.t, stdout+stderr, fmt.Sprintf("%d new, %d already recorded", added, known))
	}
	importFile(len(transfer), 0)
	p.addPayments(transfer...)
	importFile(0, len(transfer))
	p.afterStep()
	p.seen.add("bulk payment")
}

func (p *play) reversePayment() {
	if len(p.payments) == 0 || !p.oneIn(4) {
		return
	}
	paid := p.payments[p.rng.IntN(len(p.payments))]
	for _, r := range p.list("payments", "list") {
		if r["reference"] == paid.reference && r["invoice_no"] == paid.invoice.number() {
			p.reconcile("payments", "reverse", r["payment_id"], "--why", "wrong invoice", "--actor", "clerk")
		}
	}
	paid.reversed = true
	p.release(paid)
	p.seen.add("reversal")
	p.afterStep()
}

func (p *play) isPaid(b *bill) bool {
	return slices.ContainsFunc(p.payments, func(q *payment) bool { return q.invoice == b && !q.reversed })
}
