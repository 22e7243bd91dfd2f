package reconcile

import "waybill/carrier/invoice"

// HoldAll is a hold that exceeds any invoice.
const HoldAll = 1 << 50

// Hold returns how much of its invoice should not be paid while the finding is open or disputed, in
// minor units and including tax.
func (f Finding) Hold() int64 {
	switch {
	case f.Severity == Info || f.InvoiceNo == "":
		return 0
	case f.concernsInvoice():
		return HoldAll
	}
	return f.Outstanding()
}

func (f Finding) concernsInvoice() bool {
	return f.Kind == InvoiceNotFooting || f.Kind == InvoiceChanged || f.Kind == AccountUnknown || f.Kind == InvoiceFiledTwice
}

// Outstanding returns how much of the finding's charge a credit can still settle, in minor units and including tax.
func (f Finding) Outstanding() int64 {
	if f.InvoiceNo == "" || f.concernsInvoice() || f.Settled {
		return 0
	}
	return f.questioned() + f.Tax
}

// questioned returns the amount in question, before tax.
func (f Finding) questioned() int64 {
	if f.Kind == CurrencyMismatch || f.Kind == AmbiguousMatch {
		return max(f.Billed.Cents, 0)
	}
	return max(f.Difference.Cents, 0)
}

// Held returns the finding's hold, or 0 once it is cleared or a person has released it.
func (f Finding) Held() int64 {
	if f.State == Acknowledged || f.State == CreditedBack || f.State == Cleared {
		return 0
	}
	return f.Hold()
}

// Accrued returns the expected cost of the finding's label if that is unbilled and not written off, in
// minor units of Expected's currency. A return label that is billed on use is not accrued. A label that
// is billed in another currency stays accrued until that charge is approved.
func (f Finding) Accrued() int64 {
	if f.Kind == CurrencyMismatch && f.Held() > 0 {
		return f.Expected.Cents
	}
	if f.Kind != Pending && f.Kind != NeverBilled || f.Why == AwaitingUse || f.DisputeStatus() == WrittenOff {
		return 0
	}
	return f.Expected.Cents
}

// Total returns what the invoice asks for: its stated total, or else the sum of its lines.
func (i *Invoice) Total() int64 {
	if i.Unstated {
		return i.Lines.Cents
	}
	return i.StatedCents
}

// Hold is the amount that findings withhold from one invoice.
type Hold struct {
	// Cents is the sum held from its lines. All is true if the invoice as a whole is in question.
	Cents int64
	All   bool
}

// With returns the hold with that of another finding added.
func (h Hold) With(f Finding) Hold {
	if held := f.Held(); held == HoldAll {
		h.All = true
	} else {
		h.Cents += held
	}
	return h
}

// Of returns the amount held from an invoice. It exceeds the total if credits for other shipments
// have reduced that. A hold on the whole invoice leaves out credits between invoices. Each such credit has
// already released the hold on its charge, so it must be deducted exactly once.
func (h Hold) Of(p Payable) int64 {
	if h.All {
		return max(p.Total-p.Credited, h.Cents)
	}
	return h.Cents
}

// Payable is what is owed on one invoice, in minor units.
type Payable struct {
	InvoiceKey
	Date invoice.Date
	// Due is 0 for a prepaid invoice.
	Due invoice.Date
	// Prepaid is true if the carrier has already debited the lines from a prepaid account.
	Prepaid bool

	Total, Held int64
	// Credited is what has been credited for its questioned charges, less what it credits for those of other invoices.
	Credited int64
	// Paid is the sum of the recorded payments. [SettlePayables] sets it for a prepaid invoice.
	Paid int64
	// CreditApplied is Recorded and the credit that other invoices give to this one. It is negative on those.
	CreditApplied int64
	// Recorded is the sum of its credits that have no invoice line.
	Recorded int64
	// Fixed has the offsets that payments and closes rely on, or is nil. All invoices of an account share it.
	Fixed *FixedOffsets
	// Refunds has what its credits settle of other invoices' charges, or is nil.
	Refunds *FixedOffsets
	// AboveQuotes is what the rules approve within its limit, and WithoutQuote what they approve on another ground than a quote.
	// Both are before tax and credits.
	AboveQuotes, WithoutQuote int64
}

// Approved returns the part of the total that is not held.
func (p Payable) Approved() int64 { return p.Total - p.Held }

// ToPay returns the remaining balance. It is negative if the carrier owes money.
func (p Payable) ToPay() int64 { return p.Approved() - p.Paid - p.CreditApplied }

// ID returns a stable identifier that is equal for all spellings and versions of the invoice.
func (k InvoiceKey) ID() string {
	k = k.Canonical()
	return "I" + findingID("invoice", k.Carrier, k.Account, k.InvoiceNo, k.Currency)[1:]
}
