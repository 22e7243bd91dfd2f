package reconcile

import (
	"cmp"
	"slices"
	"time"

	"waybill/carrier/invoice"
)

// Rules are the parameters of judging. There is no clock in them: what is due is judged as of a day.
type Rules struct {
	// AsOf is the day as of which everything is judged.
	AsOf invoice.Date

	// GraceDays is how long after the purchase a carrier may take to bill a label. RefundDays is how long after a
	// void it may take to credit it; 0 means GraceDays.
	GraceDays, RefundDays int

	// Since is the first day on which all parcels were bought through Waybill, or 0. Earlier charges need no label.
	Since invoice.Date

	// Zone turns instants into days: carriers print days without a zone.
	Zone *time.Location

	// Tolerances are by kind of charge; [Price] is a label's price as a whole. [Total] replaces the default
	// allowance, which applies to every difference that has no tolerance.
	Tolerances map[invoice.Kind]Tolerance

	// LateDays is how long after the purchase a charge may still come; 0 is 200 days: carriers rebill
	// after five months and credit voids for six, and use a number again later than that.
	LateDays int

	// DisputeDays is how long after an invoice its carrier takes claims; 0 if that is not known.
	DisputeDays int

	// DoubtDays is the longest that a carrier takes to bill; 0 if that is not known.
	DoubtDays int

	// KeysSince is the instant after which a label's key record cannot have been purged.
	KeysSince time.Time

	// Limits bound the charges that have no price to be compared with.
	Limits Limits

	// Approvals has the amount that a person approved, by finding id.
	Approvals map[string]Stake
	// Accepted has the amounts of those approvals that say that a charge is right, which a write-off does not.
	Accepted map[string]int64
	// Decided has the ids of the findings that a person has decided. If the value is true, the finding stays whatever the allowance,
	// the tolerances and RefundDays say.
	Decided map[string]bool
	// Stored has the amounts of the findings that must keep their charges, by id: those that a person has decided, and those
	// about many parcels.
	Stored map[string]int64

	// Allocations and Disputes are what people have decided about credits and approved charges. Both are optional.
	Allocations *Allocations
	Disputes    map[LineKey]ChargeDispute
}

const (
	// EarlyDays lets a carrier's day come before ours: its clock stands in another zone.
	EarlyDays = 2

	lateDays = 200

	// shipDays is how far apart purchase and shipping usually are, to tell two labels apart that
	// both lie in the window.
	shipDays = 14
)

// match is the labels a charge may belong to: one, none, or several that cannot be told apart.
type match struct {
	labels []int
	why    Reason
}

// matching is a group whose lines have been assigned to its labels.
type matching struct {
	group Group
	lines []*Charge
	// labelOf has the lines that match exactly one label, and byLabel lists them in the order of the labels. misses has the others.
	labelOf map[*Charge]*Label
	byLabel [][]*Charge
	misses  map[*Charge]match
	// contested marks the labels that a charge may belong to, among others.
	contested []bool
	// whole and pooled are the results of [asShipment].
	whole  *Label
	pooled *entry
	// formerRepeats and taxOnRepeats are the results of [subject.keepDecisions] and [subject.leaveTaxWithRepeats].
	formerRepeats, taxOnRepeats []*Charge
}

func (r Rules) matchGroup(g Group) matching {
	m := matching{
		group: g, labelOf: make(map[*Charge]*Label), misses: make(map[*Charge]match),
		byLabel: make([][]*Charge, len(g.Labels)), contested: make([]bool, len(g.Labels)),
	}
	for i := range g.Charges {
		c := &g.Charges[i]
		m.lines = append(m.lines, c)
		found := r.match(c, g.Labels)
		if len(found.labels) == 1 {
			at := found.labels[0]
			m.labelOf[c], m.byLabel[at] = &g.Labels[at], append(m.byLabel[at], c)
			continue
		}
		m.misses[c] = found
		for _, at := range found.labels {
			m.contested[at] = m.contested[at] || classOf(c.Line) != classFee
		}
	}
	if len(g.Labels) > 1 && !slices.Contains(m.contested, true) {
		var owned [][]*Charge
		for _, lines := range m.byLabel {
			owned = append(owned, filter(lines, func(c *Charge) bool { return !c.isResellerFee(m.labelOf[c]) }))
		}
		m.whole, m.pooled = asShipment(g.Labels, owned)
	}
	return m
}

// match finds the label of a charge among those that bear its tracking number. The number alone is
// no key: carriers use it again, on other accounts and in later years.
func (r Rules) match(c *Charge, labels []Label) match {
	switch {
	case c.TrackingNo == "" && c.MasterTrackingNo == "":
		return match{why: NoTracking}
	case len(labels) == 0:
		return match{why: NoSuchTracking}
	}
	// The line's own number is the best evidence, then the shipment's, then the one it replaced.
	for _, by := range []struct {
		number string
		why    Reason
	}{{c.TrackingNo, SameTracking}, {c.MasterTrackingNo, SameMaster}, {c.OriginalTrackingNo, SameOriginal}} {
		if by.number == "" {
			continue
		}
		if same := among(labels, func(l Label) bool { return l.hasNumber(by.number) }); same != nil {
			return r.matchAmong(c, labels, same, by.why)
		}
	}
	return match{why: NoSuchTracking}
}

// matchAmong chooses among the labels that bear a number: by account, and by when they were bought.
func (r Rules) matchAmong(c *Charge, labels []Label, same []int, why Reason) match {
	candidates := slices.DeleteFunc(slices.Clone(same), func(i int) bool { return labels[i].Account != c.Account })
	if len(candidates) == 0 {
		candidates = slices.DeleteFunc(slices.Clone(same), func(i int) bool {
			return !labels[i].billableTo(c.Account)
		})
		if why == SameTracking {
			why = SameButZeros
		}
	}
	if len(candidates) == 0 {
		return match{why: OtherAccount}
	}
	candidates = r.within(labels, candidates, c.Date(), invoice.Date(r.LateBy())) //nolint:gosec // G115: at most some years.
	switch len(candidates) {
	case 0:
		return match{why: OutsideWindow}
	case 1:
		return match{labels: candidates, why: why}
	}
	if c.ShipDate != 0 {
		if near := r.within(labels, candidates, c.ShipDate, shipDays); len(near) == 1 {
			return match{labels: near, why: SameTrackingShipDate}
		}
	}
	return match{labels: candidates, why: SeveralLabels}
}

// billableTo reports whether an invoice for an account number may bill the label.
func (l *Label) billableTo(account string) bool { return l.Resold || SameAccount(l.Account, account) }

// within keeps the candidates that were bought so many days before a date, at most.
func (r Rules) within(labels []Label, candidates []int, date invoice.Date, days invoice.Date) []int {
	return filter(candidates, func(i int) bool {
		age := date - invoice.DateOf(labels[i].BoughtAt, r.Zone)
		return age >= -EarlyDays && age <= days
	})
}

func among(labels []Label, ok func(Label) bool) []int {
	var kept []int
	for i, l := range labels {
		if ok(l) {
			kept = append(kept, i)
		}
	}
	return kept
}

// LateBy is how many days after the purchase a charge may still come.
func (r Rules) LateBy() int { return cmp.Or(r.LateDays, lateDays) }

// SameAccount tells whether two account numbers are one, the zeros aside that carriers pad them with.
func SameAccount(a, b string) bool { return bare(a) == bare(b) }

// bare is the canonical form of an identifier.
func bare(id string) string { return invoice.Canonical(id) }
