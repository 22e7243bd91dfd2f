package reconcile

import (
	"cmp"

	"waybill/carrier"
)

// Limits are the largest amounts, in minor units, that can be approved without a quote. An amount within its limit still needs a
// ground, or room in its invoice's limit. A nil field has its default, which is worth about the same in every currency.
type Limits struct {
	// AccountFees applies to the fees of one invoice. A limit that a person has set is their ground.
	AccountFees *int64
	// Customs applies to the duty, brokerage and import tax of one parcel.
	Customs *int64
	// Unpriced applies to a parcel whose price is unknown.
	Unpriced *int64
}

// FeeLimit returns the limit on the account fees of one invoice.
func (l Limits) FeeLimit(currency string) int64 { return limitOr(l.AccountFees, 250*dollar, currency) }

func (l Limits) customs(currency string) int64 { return limitOr(l.Customs, 1000*dollar, currency) }

func (l Limits) unpriced(currency string) int64 { return limitOr(l.Unpriced, 250*dollar, currency) }

func limitOr(set *int64, usCents int64, currency string) int64 {
	if set != nil {
		return *set
	}
	return worth(usCents, currency)
}

// invoiceLimit is the most that one invoice can have approved without a ground, before tax.
func invoiceLimit(currency string) int64 { return worth(500*dollar, currency) }

// TaxBasis is what an order says about the tax and duty that its parcel can incur. The SQL function tax_basis derives it.
type TaxBasis struct {
	// Country is that of the shipper, who is the recipient of a return. It is empty if the order is unknown.
	Country string `json:"country"`
	// ReturnFromAbroad is true if the shipper may have to import the parcel, even if the order has no declaration.
	ReturnFromAbroad bool `json:"return_from_abroad"`
	// DeclaredCents is the value of the goods. DeclaredCurrency is empty if the order has no customs declaration.
	DeclaredCents    int64  `json:"declared_cents"`
	DeclaredCurrency string `json:"declared_currency"`
	// CustomerPaysDuty is true if the declaration says so. The carrier then bills the shipper only if it cannot collect the duty.
	CustomerPaysDuty bool `json:"customer_pays_duty"`
	// PriceHasTax is true if the label's price includes the carrier's tax.
	PriceHasTax bool `json:"price_has_tax"`
}

// declared returns the value of the goods, and whether the order has a customs declaration.
func (b TaxBasis) declared() (carrier.Money, bool) {
	return carrier.Money{Cents: b.DeclaredCents, Currency: b.DeclaredCurrency}, b.DeclaredCurrency != ""
}

// clearsCustoms reports whether the order is known to be one that can have customs charges.
func (b TaxBasis) clearsCustoms() bool { return b.DeclaredCurrency != "" || b.ReturnFromAbroad }

// taxBasisOf returns an unknown basis for a line without a label.
func taxBasisOf(l *Label) TaxBasis { return cmp.Or(l, new(Label)).TaxBasis }

// leaveToInvoice makes an approved posting count towards its invoice's limit, because its parcel gives it no ground.
func (p *posting) leaveToInvoice() *posting {
	p.routine = max(p.amount, 0)
	return p
}
