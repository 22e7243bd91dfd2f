package books

import (
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// work is what the clerk does after a night's report.
func (p *play) work() {
	p.disputeLostParcels()
	p.allocateCredits()
	p.recordAnnouncedCredit()
	p.undoCredit()

	findings := p.findings()
	t := p.decideFaults(findings)
	for _, a := range t.accrued {
		if p.today > a.label.bought+graceDays && p.oneIn(5) {
			p.decideUnbilled(a, findings)
		}
	}
	p.acceptTotals(t, findings)
	p.payInBulk()
	p.pay()
	p.reversePayment()
	p.withdrawAndRestore()
}

func (p *play) findings() []row {
	return slices.DeleteFunc(p.list("findings", "list", "--state", "all"), func(r row) bool { return r["state"] == "cleared" })
}

// findingFor returns the one finding that explains a fault.
func (p *play) findingFor(f *fault, findings []row) row {
	b := f.line.balance
	var found []row
	for _, r := range findings {
		if r.shipment() == b.tracking && !slices.Contains([]string{"never_billed", "credit_unexpected", "invoice_not_footing"}, r["kind"]) &&
			!strings.HasPrefix(r["difference"], "-") && // A lump credit on the same invoice has its own finding.
			(r["invoice_no"] == f.line.invoice.number() || b.account.prepaid && slices.Contains(findingKinds[f.reason], r["kind"])) {
			found = append(found, r)
		}
	}
	require.Len(p.t, found, 1, "%s: findings for %s\n%s", p.today, f.reason, p.describe(b))
	require.Contains(p.t, findingKinds[f.reason], found[0]["kind"], "%s: %s\n%s", p.today, f.reason, p.describe(b))
	return found[0]
}

func (p *play) requireState(f *fault, finding row) {
	states := map[string][]string{
		"": {"new", "open"}, "ack": {"acknowledged"}, "dispute": {"disputed"}, "write-off": {"acknowledged"},
	}[f.action()]
	if f.amount() == 0 {
		states = []string{"credited"}
	}
	require.Contains(p.t, states, finding["state"], "%s: state of %s\n%s", p.today, f.reason, p.describe(f.line.balance))
}

// findingKinds are the kinds of finding that may explain each fault.
var findingKinds = map[string][]string{
	"overcharge":               {"over_billed"},
	"duplicate":                {"billed_twice", "possible_duplicate_line"},
	"no label":                 {"billed_no_label"},
	"charged after void":       {"billed_voided"},
	"void not credited":        {"void_credit_missing"},
	"void without refund":      {"voided_label_scanned"},
	"small differences":        {"small_differences"},
	"correction":               {"adjustment"},
	"later address_correction": {"late_adjustment", "adjustment"},
	"later chargeback":         {"chargeback"},
	"later unknown":            {"late_adjustment"},
	"large fee":                {"invoice_level_charge"},
	"large duty":               {"tax_or_duty"},
	"repeated duty":            {"billed_twice", "tax_or_duty"},
	"disputed charge":          {"disputed_charge"},
	"duty without label":       {"billed_no_label", "tax_or_duty"},
}

// decideFaults checks the state of every finding with an amount, and acts on some. It returns the new truth.
func (p *play) decideFaults(findings []row) *truth {
	t, chosen := p.truth(p.today), map[string][]*fault{}
	for _, f := range slices.Concat(t.faults, t.settled) {
		p.requireState(f, p.findingFor(f, findings))
		action := p.chooseAction(f)
		chosen[action] = append(chosen[action], f)
	}
	for _, action := range []string{"ack", "dispute", "write-off", "reopen"} {
		if len(chosen[action]) == 0 {
			continue
		}
		args := []string{"findings", action, "--why", "reviewed", "--actor", "clerk"}
		for _, f := range chosen[action] {
			args = append(args, p.findingFor(f, findings)["finding_id"])
			p.decide(f, action)
		}
		p.reconcile(args...)
		t = p.afterStep()
	}
	for _, f := range chosen["credit"] {
		// Each of these takes credits, so the next must start from the new truth.
		if now := t.find(f.claim); now != nil && now.amount() > 0 {
			p.markCredited(now, p.findingFor(f, findings)["finding_id"])
			t = p.afterStep()
		}
	}
	return t
}

// chooseAction returns what the clerk does about a finding tonight, which is mostly nothing.
func (p *play) chooseAction(f *fault) string {
	switch now := f.action(); {
	case f.amount() == 0:
		if p.oneIn(20) {
			return "reopen"
		}
	case now == "" && p.oneIn(4):
		return p.inTurn("ack", "dispute", "credit", "dispute", "write-off", "ack", "dispute", "dispute", "write-off")
	case now == "dispute" && p.oneIn(12):
		return "write-off"
	case now != "" && p.oneIn(30):
		return "reopen"
	}
	return ""
}

// decide adds a decision to the model. Reopening a credited finding also undoes the clerk's allocations to it.
func (p *play) decide(f *fault, action string) {
	p.seen.add(action)
	if action != "reopen" {
		f.line.decided[f.reason] = &decision{action: action, amount: f.net, on: p.today}
		return
	}
	delete(f.line.decided, f.reason)
	if f.amount() == 0 {
		p.allocations = slices.DeleteFunc(p.allocations, func(a *allocation) bool { return a.fixedBy == nil && a.claim == f.claim })
		p.seen.add("credited finding reopened")
	}
}

// disputeLostParcels disputes all or half of a charge that the rules approve, unless it has been credited.
func (p *play) disputeLostParcels() {
	lines := p.truth(p.today).lines
	for _, l := range lines {
		if !l.lost || l.disputed > 0 || slices.ContainsFunc(lines, func(c *line) bool { return c.refunds == l }) || p.oneIn(3) {
			continue
		}
		args := []string{"disputes", "add", l.invoice.number(), "--why", "lost", "--actor", "clerk", "--line", lineNumber(l), "--tracking", l.tracking()}
		if l.disputed = l.net; p.oneIn(2) {
			l.disputed = l.net / 10 * 5
			args = append(args, "--amount", decimal(l.disputed))
		}
		p.reconcile(args...)
		l.decided["disputed charge"] = &decision{action: "dispute", amount: l.disputed, on: p.today}
		p.afterStep()
	}
}

// acceptTotals requires a finding for each invoice that does not add up, and at times acknowledges it.
func (p *play) acceptTotals(t *truth, findings []row) {
	for _, o := range t.invoices {
		b := o.invoice
		i := slices.IndexFunc(findings, func(r row) bool { return r["kind"] == "invoice_not_footing" && r["invoice_no"] == b.number() })
		require.Equal(p.t, b.misstated != 0, i >= 0, "%s: whether %s is reported as not adding up", p.today, b.number())
		closed := len(p.closed) > 0 && b.date <= p.closed[len(p.closed)-1].end
		if b.heldAsWhole() && (closed && p.oneIn(2) || p.oneIn(12)) {
			p.reconcile("findings", "ack", findings[i]["finding_id"], "--why", "the carrier confirms the total", "--actor", "clerk")
			b.acknowledged = true
			p.seen.add("ack unfooted invoice")
			p.afterStep()
		}
	}
}

// reviewDecisions records which decisions have no fault, or one that exceeds them. A finding that is
// credited in full loses its decision, and keeps only its dispute.
func (p *play) reviewDecisions(t *truth) {
	for _, f := range t.settled {
		if d := f.line.decided[f.reason]; d != nil && d.action != "dispute" {
			delete(f.line.decided, f.reason)
		}
	}
	current := map[*decision]bool{}
	for _, f := range t.faults {
		d := f.line.decided[f.reason]
		if d == nil {
			continue
		}
		current[d] = true
		p.seen.addIf(d.cleared && f.action() != "", "decision survives clearing")
		p.seen.addIf(f.action() == "", "amount exceeds decision")
		p.outgrown = p.outgrown || f.action() == ""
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
func (p *play) decideUnbilled(a accrual, findings []row) {
	b := a.balance
	i := slices.IndexFunc(findings, func(r row) bool { return r.shipment() == b.tracking && r["kind"] == "never_billed" })
	require.NotEqual(p.t, -1, i, "%s: no never_billed finding\n%s", p.today, p.describe(b))
	action := "ack"
	if b.label.writtenOff = 0; p.oneIn(2) {
		action, b.label.writtenOff, b.label.writtenOffCents = "write-off", p.today, a.cents
	}
	p.reconcile("findings", action, findings[i]["finding_id"], "--why", "overdue", "--actor", "clerk")
	p.seen.add(action + " unbilled label")
	p.afterStep()
}

// affectsDecision reports whether the line's balance has a decision.
func (l *line) affectsDecision() bool {
	return slices.ContainsFunc(l.balance.lines, func(other *line) bool { return len(other.decided) > 0 })
}

// supportsDecision reports whether a decided amount would grow without the credits in a file.
func (p *play) supportsDecision(b *bill) bool {
	t := p.truth(p.today)
	return slices.ContainsFunc(t.settlements, func(s settlement) bool {
		f := t.find(s.claim)
		return s.credit != nil && s.credit.invoice == b && f != nil && f.action() != "" && f.net+s.net > f.line.decided[f.reason].amount
	})
}

// withdrawAndRestore withdraws wrong files, and at times a right one, which it later restores. The files stay in the folder.
func (p *play) withdrawAndRestore() {
	// A file that has a decision shows whether the decision survives.
	var mistake *bill
	for _, i := range p.rng.Perm(len(p.invoices)) {
		if b := p.invoices[i]; slices.ContainsFunc(b.lines, (*line).affectsDecision) && b.counts(p.today) && !b.account.prepaid && !p.isPaid(b) {
			if mistake = b; !p.outgrown && p.supportsDecision(b) {
				break
			}
		}
	}
	for _, b := range p.invoices {
		if !b.imported || b.account.prepaid {
			continue
		}
		var action string
		switch {
		case b.withdrawn && (!b.wrong && !p.oneIn(3) || p.oneIn(8) || b.wrong && p.today == lastDay):
			action = "restore"
		case !b.withdrawn && (b.wrong && p.oneIn(2) || b == mistake && !p.oneIn(3)):
			action = "withdraw"
		default:
			continue
		}
		p.reconcile("files", action, b.fileName(), "--why", "mistake", "--actor", "clerk")
		b.withdrawn = !b.withdrawn
		p.afterStep()
		p.seen.addIf(b.wrong, action+" wrong file")
		p.seen.addIf(!b.wrong, action+" right file")
	}
}
