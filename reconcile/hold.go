package reconcile

// HoldAll is a hold that exceeds any invoice.
const HoldAll = 1 << 50

// Hold returns how much of its invoice should not be paid while the finding is open or disputed, in
// minor units.
func (f Finding) Hold() int64 {
	if f.Severity == Info || f.InvoiceNo == "" {
		return 0
	}
	switch f.Kind {
	case InvoiceNotFooting, InvoiceChanged, AccountUnknown:
		return HoldAll
	case CurrencyMismatch, AmbiguousMatch:
		return max(f.Billed.Cents, 0)
	default:
		return max(f.Difference.Cents, 0)
	}
}

// Total returns what the invoice asks for: its stated total, or else the sum of its lines.
func (i *Invoice) Total() int64 {
	if i.Unstated {
		return i.Lines.Cents
	}
	return i.StatedCents
}
