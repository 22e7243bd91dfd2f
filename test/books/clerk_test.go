package books

import (
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"
)

// work is what the clerk does after a night's report.
func (p *play) work(t *truth) {
	findings := p.list("findings", "list", "--state", "all")
	findings = slices.DeleteFunc(findings, func(r row) bool { return r["state"] == "cleared" })
	for _, f := range t.faults {
		p.decide(f, p.findingFor(f, findings))
	}
	for _, b := range t.accrued {
		if p.today > b.label.bought+graceDays && p.oneIn(5) {
			p.decideUnbilled(b, findings)
		}
	}
	p.pay(p.truth(p.today))
	p.reversePayment()
	p.withdrawAndRestore()
}

// findingFor returns the one finding that explains a fault.
func (p *play) findingFor(f *fault, findings []row) row {
	b := f.line.balance
	var found []row
	for _, r := range findings {
		if r["tracking_no"] == b.tracking && r["kind"] != "never_billed" && r["kind"] != "credit_unexpected" &&
			(r["invoice_no"] == f.line.invoice.number() || b.account.prepaid && slices.Contains(findingKinds[f.reason], r["kind"])) {
			found = append(found, r)
		}
	}
	require.Len(p.t, found, 1, "%s: findings for %s\n%s", p.today, f.reason, describe(b))
	require.Contains(p.t, findingKinds[f.reason], found[0]["kind"], "%s: %s\n%s", p.today, f.reason, describe(b))
	states := map[string][]string{
		"": {"new", "open"}, "ack": {"acknowledged"}, "dispute": {"disputed"}, "credit": {"credited"}, "write-off": {"acknowledged"},
	}
	require.Contains(p.t, states[f.action()], found[0]["state"], "%s: state of %s\n%s", p.today, f.reason, describe(b))
	return found[0]
}

// findingKinds are the kinds of finding that may explain each fault.
var findingKinds = map[string][]string{
	"overcharge":               {"over_billed"},
	"duplicate":                {"billed_twice", "possible_duplicate_line"},
	"no label":                 {"billed_no_label"},
	"charged after void":       {"billed_voided"},
	"void not credited":        {"void_credit_missing"},
	"large correction":         {"adjustment"},
	"later address_correction": {"late_adjustment", "adjustment"},
	"later chargeback":         {"chargeback"},
	"later unknown":            {"unknown_charge"},
	"large fee":                {"invoice_level_charge"},
	"large duty":               {"tax_or_duty"},
	"repeated duty":            {"billed_twice", "tax_or_duty"},
	"duty without label":       {"billed_no_label", "tax_or_duty"},
}

func (p *play) decide(f *fault, finding row) {
	var action string
	switch now := f.action(); {
	case now == "" && p.oneIn(4):
		action = []string{"ack", "dispute", "dispute", "credit", "write-off"}[p.rng.IntN(5)]
	case now == "dispute" && p.oneIn(12):
		action = "write-off"
	case now != "" && p.oneIn(30):
		action = "reopen"
	default:
		return
	}
	p.reconcile("findings", action, finding["finding_id"], "--why", "reviewed", "--actor", "clerk")
	p.seen.add(action)
	f.line.decided[f.reason] = &decision{action: action, amount: f.net, on: p.today}
	if action == "reopen" {
		delete(f.line.decided, f.reason)
	}
}

// reviewDecisions records which decisions have no fault, or one that exceeds them.
func (p *play) reviewDecisions(t *truth) {
	current := map[*decision]bool{}
	for _, f := range t.faults {
		d := f.line.decided[f.reason]
		if d == nil {
			continue
		}
		current[d] = true
		p.seen.addIf(d.cleared && f.action() != "", "decision survives clearing")
		p.seen.addIf(f.action() == "", "amount exceeds decision")
	}
	for _, b := range p.balances {
		for _, l := range b.lines {
			for _, d := range l.decided {
				d.cleared = !current[d]
			}
		}
	}
}

// decideUnbilled writes off an overdue label, or acknowledges it, which keeps it accrued.
func (p *play) decideUnbilled(b *balance, findings []row) {
	i := slices.IndexFunc(findings, func(r row) bool { return r["tracking_no"] == b.tracking && r["kind"] == "never_billed" })
	require.NotEqual(p.t, -1, i, "%s: no never_billed finding\n%s", p.today, describe(b))
	action := "ack"
	if p.oneIn(2) {
		action, b.label.writtenOff = "write-off", p.today
	}
	p.reconcile("findings", action, findings[i]["finding_id"], "--why", "overdue", "--actor", "clerk")
	p.seen.add(action + " unbilled label")
}

// pay pays some invoices. The clerk records a payment up to ten days after making it.
func (p *play) pay(t *truth) {
	for _, o := range t.invoices {
		if o.toPay() < 2 || o.invoice.wrong || !p.oneIn(6) {
			continue
		}
		paid := &payment{
			reference: fmt.Sprint("BANK-", len(p.payments)), invoice: o.invoice, cents: o.toPay(),
			date: max(o.invoice.date, p.today-day(p.rng.IntN(11))),
		}
		event, flags := "full payment", []string{}
		switch p.rng.IntN(5) {
		case 0:
			event, paid.cents = "partial payment", paid.cents/2
		case 1:
			event, paid.cents, flags = "overpayment", paid.cents+1+p.rng.Int64N(5000), []string{"--overpay"}
		}
		p.reconcile(append([]string{
			"payments", "record", o.invoice.number(), "--amount", decimal(paid.cents), "--date", paid.date.String(),
			"--reference", paid.reference, "--actor", "clerk",
		}, flags...)...)
		p.payments = append(p.payments, paid)
		p.seen.add(event)
		if event == "overpayment" {
			return // It changes the other invoices' balances.
		}
	}
}

func (p *play) reversePayment() {
	if len(p.payments) == 0 || !p.oneIn(4) {
		return
	}
	paid := p.payments[p.rng.IntN(len(p.payments))]
	for _, r := range p.list("payments", "list") {
		if r["reference"] == paid.reference {
			p.reconcile("payments", "reverse", r["payment_id"], "--why", "wrong invoice", "--actor", "clerk")
		}
	}
	paid.reversed = true
	p.seen.add("reversal")
}

func (p *play) isPaid(b *bill) bool {
	return slices.ContainsFunc(p.payments, func(q *payment) bool { return q.invoice == b && !q.reversed })
}

// affectsDecision reports whether the line's balance has a decision.
func (l *line) affectsDecision() bool {
	return slices.ContainsFunc(l.balance.lines, func(other *line) bool { return len(other.decided) > 0 })
}

// withdrawAndRestore withdraws wrong files, and at times a right one, which it later restores. The files stay in the folder.
func (p *play) withdrawAndRestore() {
	// A file that has a decision shows whether the decision survives.
	var mistake *bill
	for _, i := range p.rng.Perm(len(p.invoices)) {
		if b := p.invoices[i]; slices.ContainsFunc(b.lines, (*line).affectsDecision) && b.counts(p.today) && !b.account.prepaid && !p.isPaid(b) {
			mistake = b
		}
	}
	for _, b := range p.invoices {
		if !b.imported || b.account.prepaid {
			continue
		}
		var action string
		switch {
		case b.withdrawn && (!b.wrong && !p.oneIn(3) || p.oneIn(8)):
			action = "restore"
		case !b.withdrawn && (b.wrong && p.oneIn(2) || b == mistake && !p.oneIn(3)):
			action = "withdraw"
		default:
			continue
		}
		p.reconcile("files", action, b.fileName(), "--why", "mistake", "--actor", "clerk")
		b.withdrawn = !b.withdrawn
		p.reviewDecisions(p.truth(p.today)) // The command evaluates the carrier again.
		p.seen.addIf(b.wrong, action+" wrong file")
		p.seen.addIf(!b.wrong, action+" right file")
	}
}
