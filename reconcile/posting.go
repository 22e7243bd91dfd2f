package reconcile

import (
	"strconv"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// audit is the state of [Rules.Judge] for one group.
type audit struct {
	Rules
	Verdict
	matching

	// repeated marks the lines of repeats. repeatedOnAccount is what they add to [InvoiceSums].
	repeats           []*repeat
	repeated          map[*Charge]bool
	repeatedOnAccount map[accountSum]int64
	// tax is the tax that was levied on each line. levied marks the tax lines that it came from.
	tax    map[*Charge]levy
	levied map[*Charge]bool
	// onGoods marks the tax lines that are booked as import tax.
	onGoods map[*Charge]bool

	postings []*posting
	// states give each label's state once the credits have been applied.
	states []func() Standing
	// ids counts the findings of each id.
	ids map[string]int
}

// posting is lines of one invoice that are approved, questioned or credited together.
type posting struct {
	// lines is empty if the posting only carries a finding.
	lines  []*Charge
	label  *Label
	bucket Bucket
	// finding explains the open amount. It may be empty.
	finding Finding

	// amount is the sum of the lines. tax is the tax levied on them.
	amount int64
	tax    levy
	// questioned is the part of a charge that neither the label's price nor a rule approves, and
	// questionedTax is the tax on it.
	questioned, questionedTax int64
	// open and openTax start as the questioned part of a charge, or as the size of a credit. Both
	// shrink as credits are applied.
	open, openTax int64

	// excess is the part of amount that was not quoted, and cause explains most of it. shares divides the excess of a price.
	excess int64
	cause  Cause
	shares []causeShare
	// merged divides the excess of several postings that are withheld as one.
	merged []causeShare
	// judged is true if the excess counts towards the total of a parcel with this quote. late is true if another
	// invoice has that parcel's freight.
	judged, late bool
	quote        carrier.Money
	// allowed is the part of the excess that uses the allowance. routine also includes what tolerances approve.
	allowed, routine int64
	// ifLive has the routine differences that the lines of a void label would have if the label were live.
	ifLive []*posting
	// strict is true if a tolerance or a decision withholds the excess, whatever the allowance.
	strict bool

	isRepeat, isCredit bool
	// returnsRoutine is the part of a credit's open amount that gives back routine differences.
	returnsRoutine int64
	// spareTax is the part of a credit's tax that has settled nothing yet.
	spareTax int64
	// anyDate lets a credit apply to charges that are dated after it.
	anyDate bool
	// applications lists the credits applied to a charge, or the charges that a credit was applied to.
	applications []*posting
	// refundsApproved is true for a credit that returns an approved charge, and so settles no questioned one.
	refundsApproved bool
	// exceedsCharges is true for a credit that gives back more than its label was charged.
	exceedsCharges bool
	// allocated and allocatedTax are what people's allocations settle of a charge.
	allocated, allocatedTax int64
	// parts divides the questioned amount of a charge, or the size of a credit.
	parts Parts
	// disputes is the posting that has the lines, if this one only concerns a part of their amount.
	disputes *posting
}

func (p *posting) date() invoice.Date { return p.lines[0].InvoiceDate }

// credited returns how much of a charge, with its tax, credits have settled.
func (p *posting) credited() int64 { return p.questioned + p.questionedTax - p.open - p.openTax }

// post adds lines to the balance as approved. f is reported as it is, unless it is empty.
func (a *audit) post(l *Label, lines []*Charge, b Bucket, f Finding) *posting {
	if len(a.Decided) > 0 && f.ID != "" && len(lines) > 0 {
		f.ID = a.decidedID(f, *lines[0])
	}
	p := &posting{lines: lines, label: l, bucket: b, finding: a.identify(f, l), amount: sum(lines).Cents}
	if b != Matched {
		p.excess, p.cause = p.amount, f.CauseOrKind()
	}
	for _, c := range lines {
		p.tax.cents += a.tax[c].cents
		p.tax.estimated = p.tax.estimated || a.tax[c].estimated
	}
	a.postings = append(a.postings, p)
	return p
}

// decidedID returns the id under which a finding was decided. A wallet's postage and its fee share one line number, and a stored
// id may count the postage as the second of them.
func (a *audit) decidedID(f Finding, first Charge) string {
	if _, decided := a.Decided[f.ID]; decided || first.Origin == "" || first.Copy > 0 || !isFreight(&first) {
		return f.ID
	}
	first.Copy++
	second := aboutLine(f.Kind, f.Severity, f.Why, first).ID
	if _, decided := a.Decided[second]; decided {
		return second
	}
	return f.ID
}

// approve posts lines that need no explanation.
func (a *audit) approve(l *Label, lines []*Charge, b Bucket) *posting {
	return a.post(l, lines, b, Finding{})
}

// report adds a finding that affects no amount.
func (a *audit) report(f Finding) { a.post(nil, nil, 0, f) }

// question posts a charge that is held until it is credited or a person approves it. If f is informational, a rule
// approves it for now.
func (a *audit) question(l *Label, lines []*Charge, b Bucket, f Finding) *posting {
	p := a.post(l, lines, b, f)
	p.question(p.amount)
	return p
}

// question holds a part of the posting's amount, with its share of the tax.
func (p *posting) question(cents int64) {
	p.questioned, p.questionedTax = cents, max(Prorate(p.tax.cents, cents, p.amount), 0)
	p.open, p.openTax = p.questioned, p.questionedTax
}

// credit posts lines with a negative sum. f is reported for the part that settles no charge.
func (a *audit) credit(l *Label, lines []*Charge, b Bucket, f Finding) *posting {
	p := a.post(l, lines, b, f)
	p.isCredit, p.cause, p.open, p.spareTax = true, CauseCredit, -p.amount, max(-p.tax.cents, 0)
	return p
}

// questionOrCredit posts lines for which nothing is expected, according to their sign.
func (a *audit) questionOrCredit(l *Label, lines []*Charge, b Bucket, f Finding) *posting {
	switch amount := sum(lines).Cents; {
	case amount > 0:
		return a.question(l, lines, b, f)
	case amount < 0:
		return a.credit(l, lines, b, f)
	}
	return a.approve(l, lines, b)
}

// identify names the label in a finding, and makes its id unique in the group. Lines that an invoice
// prints several times may have the same number. The first keeps the id.
func (a *audit) identify(f Finding, l *Label) Finding {
	if f.ID == "" {
		return f
	}
	if l != nil {
		f = f.naming(*l)
	}
	if a.ids == nil {
		a.ids = make(map[string]int)
	}
	id := f.ID
	if n := a.ids[id]; n > 0 {
		f.ID = findingID(f.Kind, id, strconv.Itoa(n))
	}
	a.ids[id]++
	return f
}

func (a *audit) stand(l *Label, state func() LabelState) {
	a.states = append(a.states, func() Standing { return Standing{Label: l, State: state()} })
}

func always(state LabelState) func() LabelState { return func() LabelState { return state } }
