package reconcile

import (
	"cmp"

	"waybill/carrier"
	"waybill/reconcile/invoice"
)

// InvoiceKey is what makes an invoice one. Amounts of two currencies never meet: an invoice in two
// currencies foots in each.
type InvoiceKey struct {
	Carrier   string
	Account   string
	InvoiceNo string
	Currency  string
}

func (k InvoiceKey) compare(o InvoiceKey) int {
	return cmp.Or(cmp.Compare(k.Carrier, o.Carrier), cmp.Compare(k.Account, o.Account),
		cmp.Compare(k.InvoiceNo, o.InvoiceNo), cmp.Compare(k.Currency, o.Currency))
}

// Sum is so many lines, or labels, and their money in minor units.
type Sum struct {
	Count int64
	Cents int64
}

func (s *Sum) add(cents int64) {
	s.Count++
	s.Cents += cents
}

func (s *Sum) addAll(o Sum) {
	s.Count += o.Count
	s.Cents += o.Cents
}

// Invoice is an invoice as it was read and as its lines were placed.
type Invoice struct {
	InvoiceKey
	Date invoice.Date

	// StatedCents is the total that the invoice states; Contradicts is true if its rows do not
	// agree about it.
	StatedCents int64
	Contradicts bool

	// Unstated is true where no row states a total: there is nothing to hold the lines against.
	Unstated bool

	// Lines is what was read and counts, Buckets where it went. Informative is what was read and only
	// repeats what other lines say: it is in no bucket.
	Lines       Sum
	Informative Sum
	Buckets     [Buckets]Sum

	// RoundsCents is by how many minor units the carrier's own rounding may part the stated total from
	// the lines.
	RoundsCents int64

	// RoundedCents is what it did part them by. It is in the bucket Rounding once the ledger is closed.
	RoundedCents int64

	// Digests tell its content, one for each file that holds a part. Stored is true where it comes from
	// an earlier run and no file of this one holds it, WithStored where at least a part does.
	Digests    []int64
	Stored     bool
	WithStored bool

	// Before is true for a stored invoice that a run as of an earlier day stored.
	Before bool

	// Contested is true where another copy of the invoice says something else, and this one is judged.
	Contested bool

	// Transfers are top-ups and withdrawals of a prepaid account. They are not in Lines or in a bucket.
	Transfers Sum

	source invoice.Source
}

// Foots tells whether what counts adds up to the stated total, the carrier's rounding included.
func (i *Invoice) Foots() bool {
	return !i.Contradicts && i.Difference() == 0
}

// Difference is what the lines, the carrier's rounding included, are short of the stated total, in
// minor units. It is 0 for an invoice that foots.
func (i *Invoice) Difference() int64 {
	if i.Unstated {
		return 0
	}
	return i.StatedCents - i.Lines.Cents - i.RoundedCents
}

// foot decides whether informative lines count, by what the invoice states: where it adds up only with
// them, they do. Both readings are found in carriers' files, so neither is taken for granted.
func (i *Invoice) foot() {
	if i.Unstated {
		return
	}
	missing := i.StatedCents - i.Lines.Cents
	with := missing - i.Informative.Cents
	switch {
	case missing == 0:
	case with == 0, magnitude(missing) > i.RoundsCents && magnitude(with) <= i.RoundsCents:
		i.Lines.addAll(i.Informative)
		i.Informative, missing = Sum{}, with
	}
	if magnitude(missing) <= i.RoundsCents {
		i.RoundedCents = missing
	}
}

// footed is a copy of an invoice as [Invoice.foot] leaves it.
func (i *Invoice) footed() *Invoice {
	c := *i
	c.foot()
	return &c
}

func keyOf(l invoice.Line) InvoiceKey {
	return InvoiceKey{l.Carrier, l.Account, l.InvoiceNo, l.Amount.Currency}
}

// footingFindings reports an invoice that does not foot, or that foots only with the carrier's rounding.
func footingFindings(i *Invoice) []Finding {
	var f Finding
	switch {
	case i.Contradicts:
		f = aboutInvoice(InvoiceNotFooting, Error, TotalsDiffer, i)
	case !i.Foots():
		f = aboutInvoice(InvoiceNotFooting, Error, LinesMissTotal, i)
	case i.RoundedCents != 0:
		f = aboutInvoice(RoundedTotal, Info, CarrierRounds, i)
	default:
		return nil
	}
	return []Finding{f.expecting(carrier.Money{Cents: i.StatedCents, Currency: i.Currency})}
}

// AboutTax says for the record what of an invoice is tax, duty and brokerage, which are not in any label's
// price.
func AboutTax(i *Invoice) Finding {
	f := aboutInvoice(TaxOrDuty, Info, NotInThePrice, i)
	f.Billed.Cents = i.Buckets[Taxes].Cents
	return f.nothingExpected()
}

// aboutInvoice starts a finding whose id names the invoice, so that a decision about one invoice covers no other.
func aboutInvoice(kind Kind, severity Severity, why Reason, i *Invoice) Finding {
	return Finding{
		ID:          findingID(kind, i.Carrier, i.Account, i.InvoiceNo, i.Currency),
		Kind:        kind,
		Severity:    severity,
		Why:         why,
		Carrier:     i.Carrier,
		Account:     i.Account,
		InvoiceNo:   i.InvoiceNo,
		InvoiceDate: i.Date,
		Billed:      carrier.Money{Cents: i.Lines.Cents, Currency: i.Currency},
		Source:      invoice.Source{File: i.source.File},
	}
}
