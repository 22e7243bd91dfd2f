// Package payment is the part of a report that the nightly summary repeats.
package payment

import "waybill/reconcile/books/caveat"

// Summary says what to pay, and why that may be wrong.
type Summary struct {
	Totals   []Total          `json:"totals"`
	Warnings []caveat.Warning `json:"warnings"`
}

// Total has the amounts of one currency, in minor units.
type Total struct {
	Currency    string `json:"currency"`
	ToPay       int64  `json:"to_pay_cents"`
	Withheld    int64  `json:"hold_cents"`
	Accrued     int64  `json:"accrued_cents"`
	AboveQuotes int64  `json:"approved_above_quotes_cents"`
}
