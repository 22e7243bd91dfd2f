package evaluate

import (
	"regexp"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Outcomes that sum the money that came into an account.
const (
	toppedUp = "topped_up"
	refunded = "refunded_line"
)

// The names of transfers that give their direction. They take precedence over the sign, because USPS prints
// amounts without one.
var (
	transferIn  = regexp.MustCompile(`(?i)(deposit|transfer in)$`)
	transferOut = regexp.MustCompile(`(?i)(withdrawal|transfer out)$`)
)

// inflow returns the outcome of a top-up, a withdrawal or a refund, and the amount that it adds to a prepaid
// account. The outcome is empty for a charge, and for a discount that is part of a price.
func inflow(c *reconcile.Charge) (outcome string, cents int64) {
	cents = -c.Amount.Cents
	switch {
	case c.Kind == invoice.Transfer && transferIn.MatchString(c.Text):
		return toppedUp, max(cents, -cents)
	case c.Kind == invoice.Transfer && transferOut.MatchString(c.Text):
		return toppedUp, min(cents, -cents)
	case c.Kind == invoice.Transfer:
		return toppedUp, cents
	case cents > 0 && (c.Kind != invoice.Accessorial || c.Correction):
		return refunded, cents
	}
	return "", 0
}

// movements splits an invoice's total for the statement of a prepaid account.
func (e *evaluation) movements(v *reconcile.Version) record.Movements {
	sum := func(outcome string) int64 {
		return e.tally.sums[resultKey{Bill: e.bills[v.InvoiceKey].id, Outcome: outcome}].Cents
	}
	m := record.Movements{TopUps: sum(toppedUp), Charges: v.Total() + sum(refunded), Refunds: sum(refunded)}
	if !v.Unstated {
		m.Charges -= sum(transfer) // A stated total includes the transfers.
	}
	return m
}
