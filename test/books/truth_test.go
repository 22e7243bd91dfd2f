package books

import "slices"

// The default rules, in cents and days.
const (
	feeLimit      = 250_00
	unpricedLimit = 250_00
	dutyLimit     = 1000_00
	graceDays     = 14
	refundDays    = 35
)

func isDuty(kind string) bool { return kind == "duty" || kind == "brokerage" }

// claim identifies a finding: a charge, and the reason why it is not owed.
type claim struct {
	line   *line
	reason string
}

// fault is the part of a charge that is not owed and has not been credited.
type fault struct {
	claim
	net, tax int64
	awaited  bool // the charge is for a void label whose refund is not overdue
	byClerk  bool // the clerk has allocated or recorded a credit that settles part of it

	recordedNet, recordedTax int64 // settled by credits without a line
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
	settled  []*fault // charges that the clerk's credits have helped to settle in full
	routine  []*fault // excesses that the allowance approves
	accrued  []accrual
	invoices []*owed

	settlements []settlement
	deductions  []*deduction
}

// accrual is the part of a label's cost that is not billed.
type accrual struct {
	*balance
	cents int64
}

func (w *world) truth(asOf day) *truth {
	t := &truth{asOf: asOf}
	stored := w.storedAllocations(asOf)
	for _, b := range w.balances {
		lines := slices.DeleteFunc(slices.Clone(b.lines), func(l *line) bool { return !l.invoice.counts(asOf) })
		t.lines = append(t.lines, lines...)
		faults := t.approveRoutine(faultsOf(lines, asOf), stored)
		t.applyCredits(faults, lines, stored)
		t.add(t.approveRoutine(faults, stored)) // A credit may have brought an excess within the allowance.
		if l := b.label; l != nil && l.bought.by(asOf) && !l.voided.by(asOf) {
			billed := firstFreights(lines)
			// A write-off no longer applies if more is unbilled now, as after the withdrawal of a piece's invoice.
			unbilled := l.cost - sumNet(billed)
			if unbilled > 0 && len(billed) < max(l.pieces, 1) && (!l.writtenOff.by(asOf) || unbilled > l.writtenOffCents) {
				t.accrued = append(t.accrued, accrual{b, unbilled})
			}
		}
	}
	for _, b := range w.invoices {
		if b.counts(asOf) && b.differences != nil {
			faults := []*fault{t.smallDifferences(b)}
			t.applyCredits(faults, nil, stored)
			t.add(faults)
		}
	}
	for _, b := range w.invoices {
		if b.counts(asOf) {
			t.invoices = append(t.invoices, t.position(b, w.payments))
		}
	}
	t.applyNegativeBalances(w.deductions)
	return t
}

// find returns a fault that is open, or that the clerk has settled. It returns nil if there is none.
func (t *truth) find(c claim) *fault {
	for _, f := range slices.Concat(t.faults, t.awaited, t.settled) {
		if f.claim == c {
			return f
		}
	}
	return nil
}

func (t *truth) add(faults []*fault) {
	for _, f := range faults {
		switch {
		case f.amount() == 0 && f.byClerk:
			t.settled = append(t.settled, f)
		case f.awaited:
			t.awaited = append(t.awaited, f)
		case f.amount() > 0:
			t.faults = append(t.faults, f)
		}
	}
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

// firstFreights returns the earliest freight charge of each piece.
func firstFreights(lines []*line) (firsts []*line) {
	for _, l := range lines {
		if l.kind == "freight" && l.net > 0 && !slices.ContainsFunc(firsts, func(o *line) bool { return o.piece == l.piece }) {
			firsts = append(firsts, l)
		}
	}
	return firsts
}

func sumNet(lines []*line) (cents int64) {
	for _, l := range lines {
		cents += l.net
	}
	return cents
}

// faultsOf judges each charge of a balance, before any credit.
func faultsOf(lines []*line, asOf day) (faults []*fault) {
	for _, l := range lines {
		if l.net < 0 {
			continue
		}
		if reason, net := judge(l, lines, asOf); net > 0 {
			awaited := reason == "void not credited" && asOf < l.balance.label.voided+refundDays
			faults = append(faults, &fault{claim: claim{l, reason}, net: net, tax: l.tax * net / l.net, awaited: awaited})
		}
	}
	return faults
}

// judge returns how much of a charge is not owed, and why.
func judge(l *line, lines []*line, asOf day) (reason string, net int64) {
	b, firsts := l.balance, firstFreights(lines)
	switch {
	case l.disputed > 0:
		return "disputed charge", l.disputed
	case b.tracking == "":
		return "large fee", over(l.net, feeLimit)
	case b.label == nil && isDuty(l.kind):
		return "duty without label", l.net
	case b.label == nil:
		return "no label", l.net
	case b.label.voided.by(asOf) && b.label.nothingToRefund:
		return "void without refund", l.net
	case b.label.voided.by(asOf):
		if l.invoice.date > b.label.voided || l.invoice.date == b.label.voided && !b.account.prepaid {
			return "charged after void", l.net
		}
		return "void not credited", l.net
	case len(firsts) > 0 && l == firsts[len(firsts)-1]: // The latest piece bears the excess of the whole shipment.
		return "overcharge", max(0, sumNet(firsts)-b.label.cost)
	case slices.Contains(firsts, l):
		return "", 0
	case l.kind == "freight":
		return "duplicate", l.net
	case l.kind == "fuel":
		return "", 0
	case isDuty(l.kind) && l == first(lines, l.kind):
		return "large duty", over(l.net, dutyLimit)
	case isDuty(l.kind):
		return "repeated duty", l.net
	case l.kind == "weight":
		return "correction", l.net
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
