package books

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// open is what a credit line can settle of a fault. It includes what is recorded, because the line takes its place.
func (f *fault) open() int64 { return f.amount() + f.recordedNet + f.recordedTax }

// note returns a new reason for each command, so that Waybill does not take it for a repeat.
func (p *play) note() string {
	p.turns["note"]++
	return fmt.Sprint("letter ", p.turns["note"])
}

// allocateCredits allocates one of the credits that belong to no label. That is mostly a lump credit.
func (p *play) allocateCredits() {
	t := p.truth(p.today)
	credits := t.allocatable()
	for _, i := range p.rng.Perm(len(credits)) {
		credit := credits[i]
		targets := only(slices.Concat(t.faults, t.settled), func(f *fault) bool {
			return f.line.balance.account == credit.balance.account && f.open() > 0
		})
		if p.unallocated(credit, t) > 0 && len(targets) > 0 {
			p.rng.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
			p.allocateCredit(credit, targets, t)
			p.afterStep()
			return
		}
	}
}

func (p *play) allocateCredit(credit *line, targets []*fault, t *truth) {
	left, findings := p.unallocated(credit, t), p.findings()
	args := []string{"credits", "allocate", p.creditID(credit), "--why", p.note(), "--actor", "clerk"}
	p.trim(credit, t)
	switch p.inTurn("several", "one", "part", "rebate") {
	case "several":
		slices.SortStableFunc(targets, func(a, b *fault) int { return cmp.Compare(a.open(), b.open()) })
		targets = targets[:min(len(targets), 3)]
	case "one":
		targets = targets[:1]
	case "part":
		targets, left = targets[:1], partOf(min(left, targets[0].open()))
		args = append(args, "--amount", decimal(left))
	case "rebate":
		targets, args = nil, append(args, "--rebate")
		p.allocate(credit, nil, left)
	}
	var count int
	for _, f := range targets {
		if cents := min(left, f.open()); cents > 0 {
			args = append(args, p.findingFor(f, findings)["finding_id"])
			p.allocate(credit, f, cents)
			left, count = left-cents, count+1
		}
	}
	p.reconcile(args...)
	p.seen.addIf(credit.balance.tracking == "" && count == 1, "lump credit to one finding")
	p.seen.addIf(credit.balance.tracking == "" && count > 1, "lump credit to several findings")
}

// partOf returns about half of an amount. It is a multiple of 30 where possible, so that its tax needs no rounding.
func partOf(cents int64) int64 { return cmp.Or(cents/60*30, cents) }

// allocate adds an allocation to the model. f is nil for a rebate. The amount has the credit's rate of tax, as far as
// the fault's open charge and tax allow.
func (w *world) allocate(credit *line, f *fault, cents int64) {
	a := &allocation{credit: credit, net: cents}
	if f != nil {
		a.claim = f.claim
		a.tax = min(max(prorate(-credit.tax, cents, credit.credited()), cents-f.net-f.recordedNet), f.tax+f.recordedTax)
		a.net -= a.tax
	}
	w.allocations = append(w.allocations, a)
}

// trim reduces the clerk's allocations of a credit to what they settle, because the rest is about to be allocated again.
func (w *world) trim(credit *line, t *truth) {
	for _, a := range w.allocations {
		if a.credit == credit && a.fixedBy == nil && a.line != nil {
			a.net, a.tax = 0, 0
			if i := slices.IndexFunc(t.settlements, func(s settlement) bool { return s.by == a }); i >= 0 {
				a.net, a.tax = t.settlements[i].net, t.settlements[i].tax
			}
		}
	}
}

// record adds a credit without a line to the model. Its tax is in the same proportion as the fault's.
func (w *world) record(f *fault, cents int64, on day, reference string, replacedAt int64) {
	tax := prorate(f.tax, cents, f.amount())
	w.allocations = append(w.allocations, &allocation{claim: f.claim, net: cents - tax, tax: tax, on: on, reference: reference, replacedAt: replacedAt})
}

// recordAnnouncedCredit records a credit of which the carrier has told the clerk. A line for it may follow.
func (p *play) recordAnnouncedCredit() {
	faults := only(p.truth(p.today).faults, func(f *fault) bool { return f.open() == f.amount() })
	kind := p.inTurn("line follows", "none", "whole", "line follows", "none", "part")
	if kind == "line follows" {
		faults = only(faults, func(f *fault) bool {
			return slices.ContainsFunc(f.line.balance.lines, func(l *line) bool { return l.refunds == f.line && !l.invoice.imported })
		})
	}
	if kind == "none" || len(faults) == 0 {
		return
	}
	f := faults[p.rng.IntN(len(faults))]
	cents, on, reference := f.amount(), max(f.line.invoice.date, p.today-day(p.rng.IntN(11))), p.note()
	args := []string{
		"credits", "record", p.findingFor(f, p.findings())["finding_id"], "--date", on.String(), "--reference", reference, "--actor", "clerk",
	}
	if kind == "part" {
		cents = partOf(cents)
		args = append(args, "--amount", decimal(cents))
	}
	p.reconcile(args...)
	p.record(f, cents, on, reference, p.truth(p.today).printed(f)+cents)
	p.afterStep()
}

// markCredited runs `findings credit`, which names no credit. It takes the account's unallocated credits since the
// charge: one of the exact amount, or else the oldest. If there has been no credit that the clerk could mean, it records
// one without a line, which any later line replaces.
func (p *play) markCredited(f *fault, id string) {
	t := p.truth(p.today)
	credits := only(append(t.allocatable(), p.offeredCreditsOfLabels(t)...), func(c *line) bool {
		automatic, _, rebate := p.uses(c, t)
		return c.balance.account == f.line.balance.account && c.invoice.date > f.line.invoice.date && automatic+rebate < c.credited()
	})
	// Waybill takes the credits of one invoice in the order of their ids.
	slices.SortStableFunc(credits, func(a, b *line) int {
		return cmp.Or(cmp.Compare(a.invoice.date, b.invoice.date), cmp.Compare(p.creditID(a), p.creditID(b)))
	})
	if i := slices.IndexFunc(credits, func(c *line) bool { return p.unallocated(c, t) == f.amount() }); i >= 0 {
		credits = credits[i : i+1]
	}
	records := len(credits) == 0 && t.printed(f) == 0 && f.open() == f.amount()
	if records {
		p.record(f, f.amount(), p.today, "marked as credited", 1)
	}
	refused := !records && !slices.ContainsFunc(t.settlements, func(s settlement) bool { return s.claim == f.claim && s.by != nil && s.credit != nil })
	for _, c := range credits {
		if cents := min(p.unallocated(c, t), f.amount()); cents > 0 {
			p.trim(c, t)
			p.allocate(c, f, cents)
			a := p.allocations[len(p.allocations)-1]
			f.net, f.tax, refused = f.net-a.net, f.tax-a.tax, false
		}
	}
	p.seen.add("credit")
	status, _, stderr := p.try("findings", "credit", id, "--why", p.note(), "--actor", "clerk")
	require.Equal(p.t, refused, status != 0, "%s: whether `findings credit` is refused: %s\n%s", p.today, stderr, p.describe(f.line.balance))
}

// offeredCreditsOfLabels returns the credits that name a label, and that Waybill offers as possible lump sums.
func (p *play) offeredCreditsOfLabels(t *truth) []*line {
	offered := testdb.Column[string](p.t, p.pool, `SELECT concat_ws(' ', invoice_date, tracking_no, cents) FROM invoice_credits`)
	return only(t.lines, func(l *line) bool {
		return l.balance.label != nil && slices.Contains(offered, fmt.Sprint(l.invoice.date, " ", l.tracking(), " ", l.credited()-t.returnedExcess(l)))
	})
}

// undoCredit at times undoes all that the clerk has allocated of a credit, or deletes a credit without a line.
func (p *play) undoCredit() {
	kind := p.inTurn("none", "none", "none", "allocation", "credit without a line")
	made := only(p.storedAllocations(p.today), func(a *allocation) bool {
		return a.fixedBy == nil && a.net+a.tax > 0 && (a.credit == nil) == (kind == "credit without a line")
	})
	if kind == "none" || len(made) == 0 {
		return
	}
	undone := made[p.rng.IntN(len(made))]
	var id string
	if undone.credit == nil {
		id = p.recordedID(undone)
	} else {
		id = p.creditID(undone.credit)
	}
	p.reconcile("credits", "undo", id, "--why", "wrong finding", "--actor", "clerk")
	p.allocations = slices.DeleteFunc(p.allocations, func(a *allocation) bool {
		return a == undone || a.fixedBy == nil && a.credit != nil && a.credit == undone.credit
	})
	p.seen.add(kind + " undone")
	p.afterStep()
}

func (p *play) creditID(credit *line) string {
	a := credit.balance.account
	return p.queryID(`SELECT credit_id FROM invoice_credits WHERE (account, currency, invoice_date, tracking_no, cents) = ($1, $2, $3::date, $4, $5)`,
		a.number, a.currency, credit.invoice.date.String(), credit.tracking(), credit.credited()-p.truth(p.today).returnedExcess(credit))
}

func (w *waybill) recordedID(a *allocation) string {
	return w.queryID(`
		SELECT 'C-' || allocation_id FROM (`+standingAllocations+`) a JOIN findings f ON f.finding_id = a.target_id
		WHERE (a.reference, a.credited_on, a.cents, f.invoice_date) = ($1, $2::date, $3, $4::date)`,
		a.reference, a.on.String(), a.net+a.tax, a.line.invoice.date.String())
}

func (w *waybill) queryID(query string, args ...any) (id string) {
	w.t.Helper()
	require.NoError(w.t, w.pool.QueryRow(w.t.Context(), query, args...).Scan(&id), "looking up the credit %v", args)
	return id
}
