package reconcile

import (
	"cmp"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// InvoiceKey identifies an invoice. An invoice in two currencies has two keys, and must add up in each.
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

// Sum is a number of lines or labels, and their amount in minor units.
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

// Invoice holds an invoice's totals, and their breakdown into buckets.
type Invoice struct {
	InvoiceKey
	Date invoice.Date

	// StatedCents is the total that the invoice states. Contradicts is true if its rows state different totals.
	StatedCents int64
	Contradicts bool

	// Unstated is true if no row states a total, so that the lines cannot be checked against one.
	Unstated bool

	// Lines sums the lines that count, and Buckets breaks that sum down. Informative sums the lines that only repeat
	// others, which are in no bucket.
	Lines       Sum
	Informative Sum
	Buckets     [Buckets]Sum

	// RoundsCents is the allowed rounding difference between the stated total and the lines, in minor units.
	RoundsCents int64

	// RoundedCents is the actual rounding difference. An evaluation adds it to the bucket Rounding.
	RoundedCents int64

	// Digests has a content hash for each file with a part of the invoice.
	Digests []int64

	// Contested is true if this version counts, but another copy of the invoice differs.
	Contested bool

	// Transfers are top-ups and withdrawals of a prepaid account. They are not in Lines or in a bucket.
	Transfers Sum

	source invoice.Source
}

// Foots reports whether the lines add up to the stated total, allowing for the carrier's rounding.
func (i *Invoice) Foots() bool {
	return !i.Contradicts && i.Difference() == 0
}

// Difference returns the stated total less the lines and the rounding, in minor units. It is 0 if the invoice adds up.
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

// AboutTax reports an invoice's tax, duty and brokerage for information. No label's price includes them.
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

// AboutFiledTwice withholds an invoice whose copy under another account no longer counts, but has payments or disputes.
func AboutFiledTwice(i *Invoice, other string) Finding {
	f := aboutInvoice(InvoiceFiledTwice, Warning, SameContent, i)
	f.ID = findingID(f.Kind, i.ID(), other)
	f.Advice = "The invoice was also imported for " + other + ", where it has payments or disputes, but it counts only here. " +
		"Reverse those payments and record them here, dispute the same charges here, and then acknowledge this finding."
	return f
}
