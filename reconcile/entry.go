package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// class is the accounting treatment of an invoice line.
type class int

const (
	// classPrice lines together are compared with the label's cost.
	classPrice class = iota
	// classCorrection changes the price afterwards, in either direction.
	classCorrection
	// classRefund returns the price of a void label.
	classRefund
	// classServiceCredit is a credit for another reason, such as a late delivery.
	classServiceCredit
	classChargeback
	// classCustoms is duty, brokerage, and tax that was not levied on a charge of the carrier.
	classCustoms
	// classFee is charged to the account. It includes rounding lines and transfers.
	classFee
	classes
)

// CustomsKinds are the kinds of line whose ground is in the label's [TaxBasis].
func CustomsKinds() []invoice.Kind {
	return []invoice.Kind{invoice.Tax, invoice.Duty, invoice.ImportTax, invoice.Brokerage}
}

func classOf(l invoice.Line) class {
	if l.Kind == invoice.Unknown {
		l.Kind = l.CostKind()
	}
	switch l.Kind {
	case invoice.Adjustment, invoice.AddressCorrection, invoice.Weight:
		return classCorrection
	case invoice.VoidCredit:
		return classRefund
	case invoice.ServiceCredit:
		return classServiceCredit
	case invoice.Chargeback:
		return classChargeback
	case invoice.Tax, invoice.Duty, invoice.ImportTax, invoice.Brokerage:
		return classCustoms
	case invoice.InvoiceLevel, invoice.Transfer, invoice.Rounding:
		return classFee
	default:
		if l.Correction {
			return classCorrection
		}
		return classPrice
	}
}

// entry is the lines of one invoice for one label, in one currency, by class.
type entry struct {
	key   InvoiceKey
	date  invoice.Date
	lines [classes][]*Charge
	// reversals hold the price lines that mirror another charge. See [separateReversals].
	reversals [][]*Charge
	// reversed is the part of the price that reversals on any invoice take back.
	reversed int64
	// namesService is true if the entry has freight of 0.00 that only names the service, as on an invoice for duty.
	namesService bool
}

// entriesOf groups lines by invoice, earliest first. Lines keep their order, because the first one
// identifies a finding.
func entriesOf(charges []*Charge) []*entry {
	var entries []*entry
	for _, lines := range groupBy(charges, (*Charge).invoiceKey) {
		e := &entry{key: lines[0].invoiceKey(), date: lines[0].InvoiceDate}
		for _, c := range lines {
			e.lines[classOf(c.Line)] = append(e.lines[classOf(c.Line)], c)
		}
		entries = append(entries, e)
	}
	for _, e := range filter(entries, func(e *entry) bool { return e.hasFreight() && !e.hasPaidFreight() }) {
		paidElsewhere := slices.ContainsFunc(charges, func(c *Charge) bool {
			return isPaidFreight(c) && !c.Correction && bare(c.number()) == bare(e.price()[0].number())
		})
		clears := slices.ContainsFunc(e.lines[classCustoms], func(c *Charge) bool { return c.Kind != invoice.Tax })
		e.namesService = clears || paidElsewhere && sum(e.price()).Cents > 0
	}
	slices.SortFunc(entries, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.date, b.date), a.key.compare(b.key)) })
	return entries
}

func (e *entry) price() []*Charge { return e.lines[classPrice] }

func (e *entry) all() []*Charge { return slices.Concat(e.lines[:]...) }

func (e *entry) hasFreight() bool {
	return !e.namesService && slices.ContainsFunc(e.price(), isFreight)
}

func (e *entry) hasPaidFreight() bool { return slices.ContainsFunc(e.price(), isPaidFreight) }

// billsFreight reports whether the entry charges for carriage. A label needs exactly one such entry.
func (e *entry) billsFreight() bool { return e.hasFreight() && sum(e.price()).Cents >= 0 }

// billsAgain reports whether the entry would be a duplicate if another entry already billed the freight.
func (e *entry) billsAgain() bool { return e.hasFreight() && sum(e.price()).Cents > 0 }

func priceOf(entries []*entry) (lines []*Charge) {
	for _, e := range entries {
		lines = append(lines, e.price()...)
	}
	return lines
}

func isFreight(c *Charge) bool { return c.Kind == invoice.Freight && c.Amount.Cents >= 0 }

func (c *Charge) invoiceKey() InvoiceKey { return keyOf(c.Line) }

// number is the tracking number of the line's parcel, or else of its shipment.
func (c *Charge) number() string { return cmp.Or(c.TrackingNo, c.MasterTrackingNo) }

// sum adds lines of one currency.
func sum(charges []*Charge) carrier.Money {
	var total carrier.Money
	for _, c := range charges {
		total.Currency = c.Amount.Currency
		total.Cents += c.Amount.Cents
	}
	return total
}

// without returns the charges that are not among others.
func without(charges []*Charge, others ...*Charge) []*Charge {
	return filter(charges, func(c *Charge) bool { return !slices.Contains(others, c) })
}

func filter[T any](all []T, keep func(T) bool) []T {
	var kept []T
	for _, item := range all {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func count[T any](all []T, matches func(T) bool) int { return len(filter(all, matches)) }

// groupBy partitions items by key, in order of first appearance.
func groupBy[T any, K comparable](all []T, key func(T) K) [][]T {
	var groups [][]T
	index := make(map[K]int)
	for _, item := range all {
		k := key(item)
		if _, seen := index[k]; !seen {
			index[k], groups = len(groups), append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], item)
	}
	return groups
}
