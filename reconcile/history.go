package reconcile

import (
	"cmp"
	"slices"
)

// history is the invoices of one account number and currency, oldest first. It gives the grounds that no single parcel can: the
// account's usual price, and the rates of tax that finance has accepted.
type history struct {
	Rules
	invoices []*Summed
	// prices has, for each invoice, its parcels with a quote and those whose price finance has accepted.
	prices []Sum
	// taxSurplus is the most by which an accepted rate of tax exceeds the lawful one, in basis points.
	taxSurplus int64
}

const (
	// usualSample is the number of parcels whose average is the usual price, if the account has so many.
	usualSample = 100
	// usualPercent lets the mix of services and weights vary between invoices.
	usualPercent = 125
	// surplusRounding is how far rounding moves an invoice's rate of tax, in basis points.
	surplusRounding = 10
)

func (r Rules) historyOf(invoices []*Summed) history {
	h := history{Rules: r, invoices: slices.SortedFunc(slices.Values(invoices), func(x, y *Summed) int {
		return cmp.Or(cmp.Compare(x.Date, y.Date), x.compare(y.InvoiceKey))
	})}
	for _, s := range h.invoices {
		prices := s.Priced
		for _, t := range s.Routine {
			switch {
			case !t.Cause.Unquoted() || len(r.Accepted) == 0 || r.Accepted[s.unverifiedID(t.Cause)] < t.Cents-t.Credited || t.Cents == t.Credited:
			case t.Cause == CauseTaxRate:
				h.taxSurplus = max(h.taxSurplus, Prorate(t.Cents-t.Credited, whole, t.Base)+surplusRounding)
			case t.Cause.isParcelWithoutQuote():
				prices.addAll(Sum{Count: t.Count, Cents: t.Cents - t.Credited})
			}
		}
		h.prices = append(h.prices, prices)
	}
	return h
}

func (c Cause) isParcelWithoutQuote() bool { return c == Cause(PriceUnknown) || c == CauseBeforeSince }

// ground returns how much of a total on one of the invoices has a ground.
func (h history) ground(at int, t RoutineTotal) int64 {
	switch {
	case t.Cause == CauseTaxRate:
		return Prorate(t.Base, h.taxSurplus, whole)
	case t.Cause.isParcelWithoutQuote():
		usual := h.usualPrices(at)
		return Prorate(usual.Cents, t.Count*usualPercent, usual.Count*100)
	case t.Cause == Cause(InvoiceLevelCharge) && h.Limits.AccountFees != nil:
		return *h.Limits.AccountFees
	}
	return 0
}

// usualPrices returns the sample of prices that is nearest to an invoice. Earlier invoices come first, so that a new invoice does
// not reopen one that has been paid.
func (h history) usualPrices(at int) (sample Sum) {
	for i := at; i >= 0 && sample.Count < usualSample; i-- {
		sample.addAll(h.prices[i])
	}
	for i := at + 1; i < len(h.prices) && sample.Count < usualSample; i++ {
		sample.addAll(h.prices[i])
	}
	return sample
}
