package reconcile

import (
	"cmp"
	"fmt"

	"waybill/carrier"
)

// Stake is a finding's severity and amounts at one time, such as when a person decided on it.
type Stake struct {
	Severity Severity
	// Billed and Difference are in minor units of Currency. Currency is empty if the finding is not about money.
	Billed     int64
	Difference int64
	Currency   string
}

// Stake returns the finding's current stake. Its currency is that of Difference, Billed or Expected, in that order.
func (f Finding) Stake() Stake {
	s := Stake{Severity: f.Severity, Billed: f.Billed.Cents, Difference: f.Difference.Cents}
	if f.Tax > 0 && f.questioned() == 0 {
		s.Billed = 0 // Only tax is left, and that follows the decision about its charge.
	}
	s.Currency = cmp.Or(f.Difference.Currency, f.Billed.Currency, f.Expected.Currency)
	return s
}

// Outgrows reports whether a decision about was no longer covers the finding, and why: the amount has grown, its sign or
// currency has changed, or the severity has risen. A finding keeps its id when its amount changes, so without this check, a
// decision about one cent could hide a thousand.
func (s Stake) Outgrows(was Stake) (why string, outgrown bool) {
	now, before := s.Amount(), was.Amount()
	switch {
	case s.Currency != was.Currency:
		return fmt.Sprintf("was about %s, is about %s", was.text(), s.text()), true
	case now != 0 && (now < 0) != (before < 0) || magnitude(now) > magnitude(before):
		return fmt.Sprintf("grew from %s to %s", was.text(), s.text()), true
	case rank(s.Severity) < rank(was.Severity):
		return fmt.Sprintf("was %s, is %s: %s", was.Severity, s.Severity, s.text()), true
	}
	return "", false
}

// Amount returns Difference or, if that is 0, Billed.
func (s Stake) Amount() int64 { return cmp.Or(s.Difference, s.Billed) }

func (s Stake) text() string {
	if s.Currency == "" {
		return "no money"
	}
	return carrier.Money{Cents: s.Amount(), Currency: s.Currency}.Decimal() + " " + s.Currency
}
