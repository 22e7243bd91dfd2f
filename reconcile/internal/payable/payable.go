// Package payable computes the amount to pay that reports and lists of invoices show.
package payable

import "waybill/reconcile"

// Owed returns an invoice's remaining balance. Unlike [reconcile.Payable.ToPay], it is not negative for a withheld
// amount that has been paid, because the carrier owes nothing until it grants a credit.
func Owed(p reconcile.Payable) int64 {
	settled := p.Paid + max(p.CreditApplied-p.Recorded, 0)
	return p.ToPay() + min(p.Held, max(settled-max(p.Approved()-p.Recorded, 0), 0))
}
