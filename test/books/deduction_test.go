package books

import "slices"

// owed is the position of one invoice.
type owed struct {
	invoice     *bill
	held, paid  int64
	heldAsWhole int64 // the part of held that no single line explains
	credited    int64 // what credit lines settle of its charges, less what its own credits settle
	recorded    int64 // credits without a line
	deducted    int64 // received from negative balances, or negative if given
}

func (o *owed) approved() int64 { return o.invoice.total() - o.held }

func (o *owed) toPay() int64 { return o.approved() - o.paid - o.recorded - o.deducted }

// withheldButPaid is the part of the withheld amount that payments and deductions cover.
func (o *owed) withheldButPaid() int64 {
	return min(o.held, max(o.paid+max(o.deducted, 0)-max(o.approved()-o.recorded, 0), 0))
}

// spare is credit that the carrier has granted, or a payment beyond what it asked for.
func (o *owed) spare() int64 {
	asked, settled := o.approved()-o.recorded, o.paid+max(o.deducted, 0)
	return min(-o.toPay(), max(-asked, 0)+max(settled-max(asked, 0)-o.held, 0)+min(o.deducted, 0))
}

func (t *truth) position(b *bill, payments []*payment) *owed {
	o := &owed{invoice: b}
	for _, f := range t.faults {
		if f.line.invoice == b {
			o.held += f.held()
		}
	}
	for _, s := range t.settlements {
		if s.line.invoice == b && s.credit == nil {
			o.recorded += s.net + s.tax
		} else if s.line.invoice == b {
			o.credited += s.net + s.tax
		}
		if s.credit != nil && s.credit.invoice == b {
			o.credited -= s.net + s.tax
		}
	}
	if b.heldAsWhole() {
		o.heldAsWhole = max(b.total()-o.credited-o.recorded-o.held, 0)
		o.held += o.heldAsWhole
	}
	for _, p := range payments {
		if p.invoice == b && !p.reversed && p.date <= t.asOf {
			o.paid += p.cents
		}
	}
	if b.account.prepaid {
		o.paid = o.approved() - o.recorded
	}
	return o
}

// deduction is the part of a credit note or an overpayment that lowers another invoice.
type deduction struct {
	from, to *bill
	cents    int64
	fixedBy  fixer
}

// applyNegativeBalances moves credit notes and overpayments to the account's other invoices: first to where they are
// fixed, then to the invoices whose charges they settle, then to others whose charges were credited,
// then to the latest earlier open ones, and then to later ones.
func (t *truth) applyNegativeBalances(fixed []*deduction) {
	for _, d := range fixed {
		// Like a payment, a fixed deduction stays even if an amount is withheld afterwards.
		if from, to := t.owedOn(d.from), t.owedOn(d.to); from != nil && to != nil {
			t.deduct(from, to, min(d.cents-t.deduction(d.from, d.to).cents, to.toPay()+to.held))
		}
	}
	for _, from := range t.invoices {
		for _, to := range t.invoices {
			refunded := -t.deduction(from.invoice, to.invoice).cents
			for _, s := range t.settlements {
				if s.credit != nil && s.credit.invoice == from.invoice && s.line.invoice == to.invoice {
					refunded += s.net + s.tax
				}
			}
			t.deduct(from, to, min(to.toPay(), refunded))
		}
	}
	for _, from := range t.invoices {
		for _, to := range t.invoices {
			if to.invoice.date <= from.invoice.date && to.credited+to.recorded > 0 {
				t.deduct(from, to, min(to.toPay(), to.credited-to.deducted))
			}
		}
	}
	for _, from := range t.invoices {
		for _, to := range slices.Backward(t.invoices) {
			if to.invoice.date < from.invoice.date {
				t.deduct(from, to, to.toPay())
			}
		}
		for _, to := range t.invoices {
			t.deduct(from, to, to.toPay())
		}
	}
}

func (t *truth) deduct(from, to *owed, limit int64) {
	if from.invoice.account != to.invoice.account || min(from.spare(), limit) <= 0 {
		return
	}
	cents, d := min(from.spare(), limit), t.deduction(from.invoice, to.invoice)
	if d.cents == 0 {
		t.deductions = append(t.deductions, d)
	}
	from.deducted, to.deducted, d.cents = from.deducted-cents, to.deducted+cents, d.cents+cents
}

// deduction returns what one invoice gives to another so far.
func (t *truth) deduction(from, to *bill) *deduction {
	for _, d := range t.deductions {
		if d.from == from && d.to == to {
			return d
		}
	}
	return &deduction{from: from, to: to}
}

func (t *truth) owedOn(b *bill) *owed {
	if i := slices.IndexFunc(t.invoices, func(o *owed) bool { return o.invoice == b }); i >= 0 {
		return t.invoices[i]
	}
	return nil
}
