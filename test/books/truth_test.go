package books

import "slices"

// The default rules, in cents and days.
const (
	feeLimit  = 250_00
	dutyLimit = 1000_00
	graceDays = 14
)

func correctionLimit(cost int64) int64 { return min(max(cost/4, 5_00), 50_00) }

func isDuty(kind string) bool { return kind == "duty" || kind == "brokerage" }

// fault is the part of a charge that is not owed and has not been credited.
type fault struct {
	line     *line
	reason   string
	net, tax int64
}

func (f *fault) amount() int64 { return f.net + f.tax }

// action is the clerk's decision, unless more is now at stake than was decided. Tax follows its charge.
func (f *fault) action() string {
	if d := f.line.decided[f.reason]; d != nil && f.net <= d.amount {
		return d.action
	}
	return ""
}

func (f *fault) held() int64 {
	if f.action() == "" || f.action() == "dispute" {
		return f.amount()
	}
	return 0
}

// truth is what is owed as of a day, given the files, decisions and payments recorded so far.
type truth struct {
	asOf     day
	lines    []*line
	faults   []*fault
	awaited  []*fault // charges for void labels whose refunds are not overdue
	accrued  []*balance
	invoices []*owed
	credited map[*bill]int64 // refunds of an invoice's wrong charges, less those that it gives
}

// owed is the position of one invoice.
type owed struct {
	invoice                   *bill
	held, paid, creditApplied int64
}

func (o *owed) approved() int64 { return o.invoice.total() - o.held }

func (o *owed) toPay() int64 { return o.approved() - o.paid - o.creditApplied }

// spare is credit that the carrier has granted, or a payment beyond what it asked for.
func (o *owed) spare() int64 {
	return max(-o.approved(), 0) + max(o.paid-max(o.approved(), 0)-o.held, 0) + o.creditApplied
}

func (w *world) truth(asOf day) *truth {
	t := &truth{asOf: asOf, credited: map[*bill]int64{}}
	for _, b := range w.balances {
		lines := slices.DeleteFunc(slices.Clone(b.lines), func(l *line) bool { return !l.invoice.counts(asOf) })
		t.lines = append(t.lines, lines...)
		t.faults = append(t.faults, t.faultsOf(b, lines)...)
		if l := b.label; l != nil && l.bought.by(asOf) && !l.voided.by(asOf) && !l.writtenOff.by(asOf) && first(lines, "freight") == nil {
			t.accrued = append(t.accrued, b)
		}
	}
	for _, b := range w.invoices {
		if b.counts(asOf) {
			t.invoices = append(t.invoices, t.position(b, w.payments))
		}
	}
	t.applyNegativeBalances()
	return t
}

// first returns the earliest charge of a kind.
func first(lines []*line, kind string) *line {
	for _, l := range lines {
		if l.kind == kind && l.net > 0 {
			return l
		}
	}
	return nil
}

// faultsOf judges each charge of a balance, and then deducts the credits.
func (t *truth) faultsOf(b *balance, lines []*line) (faults []*fault) {
	for _, l := range lines {
		if l.net < 0 {
			continue
		}
		if reason, net := judge(l, lines, t.asOf); net > 0 {
			f := &fault{line: l, reason: reason, net: net, tax: l.tax * net / l.net}
			faults = append(faults, f)
			t.credited[l.invoice] += f.amount()
		}
	}
	void := b.label != nil && b.label.voided.by(t.asOf)
	for _, credit := range lines {
		if credit.net > 0 {
			continue
		}
		// The charge that the credit was issued for goes first, and then the oldest.
		var order []*fault
		for _, f := range faults {
			if f.line == credit.refunds {
				order = slices.Insert(order, 0, f)
			} else if void || f.line.invoice.date <= credit.invoice.date {
				order = append(order, f)
			}
		}
		before := total(order)
		deduct(-credit.net, -credit.tax, order)
		t.credited[credit.invoice] -= before - total(order)
	}
	for _, f := range faults {
		t.credited[f.line.invoice] -= f.amount()
		if void && f.reason == "" {
			t.awaited = append(t.awaited, f)
		}
	}
	return slices.DeleteFunc(faults, func(f *fault) bool { return f.amount() == 0 || f.reason == "" })
}

func total(faults []*fault) (cents int64) {
	for _, f := range faults {
		cents += f.amount()
	}
	return cents
}

// deduct applies a credit to faults, in order. What no charge needs goes to tax that earlier credits lacked.
func deduct(net, tax int64, faults []*fault) {
	for _, f := range faults {
		if part := min(net, f.net); part > 0 {
			partTax := min(f.tax, tax*part/net)
			f.net, f.tax, net, tax = f.net-part, f.tax-partTax, net-part, tax-partTax
		}
	}
	rest := net + tax
	for _, f := range faults {
		part := min(rest, f.tax)
		f.tax, rest = f.tax-part, rest-part
	}
}

// judge returns how much of a charge is not owed, and why. The reason is empty while a credit is not yet due.
func judge(l *line, lines []*line, asOf day) (reason string, net int64) {
	b, freight := l.balance, first(lines, "freight")
	switch {
	case b.tracking == "":
		return "large fee", over(l.net, feeLimit)
	case b.label == nil && isDuty(l.kind):
		return "duty without label", l.net
	case b.label == nil:
		return "no label", l.net
	case b.label.voided.by(asOf):
		if l.invoice.date > b.label.voided || l.invoice.date == b.label.voided && !b.account.prepaid {
			return "charged after void", l.net
		}
		if asOf >= b.label.voided+graceDays {
			return "void not credited", l.net
		}
		return "", l.net
	case l == freight:
		return "overcharge", max(0, l.net-b.label.cost)
	case l.kind == "freight":
		return "duplicate", l.net
	case l.kind == "fuel":
		return "", 0
	case isDuty(l.kind) && l == first(lines, l.kind):
		return "large duty", over(l.net, dutyLimit)
	case isDuty(l.kind):
		return "repeated duty", l.net
	case l.kind == "weight":
		return "large correction", over(l.net, correctionLimit(b.label.cost))
	default:
		return "later " + l.kind, l.net
	}
}

// over returns the whole amount if it exceeds the limit.
func over(cents, limit int64) int64 {
	if cents > limit {
		return cents
	}
	return 0
}

func (t *truth) position(b *bill, payments []*payment) *owed {
	o := &owed{invoice: b}
	for _, f := range t.faults {
		if f.line.invoice == b {
			o.held += f.held()
		}
	}
	for _, p := range payments {
		if p.invoice == b && !p.reversed && p.date <= t.asOf {
			o.paid += p.cents
		}
	}
	if b.account.prepaid {
		o.paid = o.approved()
	}
	return o
}

// applyNegativeBalances moves credit notes and overpayments to the account's open invoices: first to
// those whose charges were credited, then to the latest earlier ones, and then to later ones.
func (t *truth) applyNegativeBalances() {
	move := func(from, to *owed, limit int64) {
		if part := min(from.spare(), -from.toPay(), to.toPay(), limit); part > 0 && from.invoice.account == to.invoice.account {
			from.creditApplied -= part
			to.creditApplied += part
		}
	}
	for _, from := range t.invoices {
		for _, to := range t.invoices {
			if to.invoice.date <= from.invoice.date {
				move(from, to, t.credited[to.invoice]-to.creditApplied)
			}
		}
	}
	for _, from := range t.invoices {
		for _, to := range slices.Backward(t.invoices) {
			if to.invoice.date < from.invoice.date {
				move(from, to, to.toPay())
			}
		}
		for _, to := range t.invoices {
			move(from, to, to.toPay())
		}
	}
}
