package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Cost names what one invoice charges to one shop for one kind of line. Shop is empty for lines
// without a label. The price of a label that is billed as expected counts as [invoice.Freight].
type Cost struct {
	reconcile.InvoiceKey
	Shop string
	Kind invoice.Kind
}

// addCosts adds a verdict's lines to the costs. Top-ups are no cost. A credit
// reduces the cost that it settles, whatever its own kind.
func (e *evaluation) addCosts(v reconcile.Verdict) {
	costs := make(map[*reconcile.Charge]Cost, len(v.Placements))
	taxed := make(map[Cost]bool)
	for _, p := range v.Placements {
		c := p.Charge
		costs[c] = Cost{e.billOf(c).InvoiceKey, cmp.Or(p.Label, new(reconcile.Label)).Shop, p.CostKind()}
		taxed[costs[c]] = c.Kind == invoice.Tax
		if c.Kind != invoice.Transfer || !c.Unstated {
			e.Costs[costs[c]] += c.Amount.Cents
		}
	}
	for _, a := range v.Applications {
		settled := cmp.Or(costs[a.Charge], Cost{InvoiceKey: e.billOf(a.Charge).InvoiceKey}) // Small differences have no line.
		withTax := append(slices.Clip(a.Settles), reconcile.Part{Kind: invoice.Tax, Cents: a.Tax})
		if a.Credit == nil {
			addParts(e.Recorded, settled.InvoiceKey, settled.Shop, 1, withTax)
			continue
		}
		own, inGroup := costs[a.Credit]
		if !inGroup { // A person has allocated a credit from elsewhere.
			own = Cost{InvoiceKey: e.billOf(a.Credit).InvoiceKey, Shop: e.creditShops[a.CreditID]}
		}
		addParts(e.Costs, own.InvoiceKey, own.Shop, 1, a.Uses)
		addParts(e.Costs, own.InvoiceKey, settled.Shop, -1, a.Settles)
		// The credit's tax follows the charge's to the shop, unless that was billed for the invoice as a whole.
		tax, isOfShop := Cost{own.InvoiceKey, "", invoice.Tax}, taxed[Cost{settled.InvoiceKey, settled.Shop, invoice.Tax}]
		if isOfShop {
			tax.Shop = settled.Shop
		}
		if included := a.Uses.Total() - a.Net; included != 0 {
			e.Costs[tax] -= included
		} else if isOfShop && a.AllocationID != 0 {
			e.Costs[Cost{own.InvoiceKey, own.Shop, invoice.Tax}] += a.Tax
			e.Costs[tax] -= a.Tax
		}
		addParts(e.Credited, settled.InvoiceKey, settled.Shop, 1, withTax)
		addParts(e.Credited, own.InvoiceKey, settled.Shop, -1, withTax)
	}
}

// addParts adds parts, times a sign, to the costs of an invoice and a shop.
func addParts(costs map[Cost]int64, key reconcile.InvoiceKey, shop string, sign int64, parts reconcile.Parts) {
	for _, p := range parts {
		costs[Cost{key, shop, p.Kind}] += sign * p.Cents
	}
}

// addPlainCosts adds the lines that never left the database.
func (e *evaluation) addPlainCosts(ctx context.Context) error {
	if !e.mode.addsCosts() {
		return nil
	}
	var id int64
	var shop string
	var sum reconcile.Sum
	invoices := e.ownBills()
	return e.each(ctx, `SELECT bill_no, shop, count(*), sum(cents) FROM staged_numbers WHERE plain GROUP BY 1, 2`,
		[]any{&id, &shop, &sum.Count, &sum.Cents}, func() {
			if _, own := invoices[id]; own {
				e.tally.add(bookedKey(bookedPlain, id, invoice.Freight, shop), sum)
			}
		})
}

// listPayables lists every invoice with its payments up to the as-of day. A payment whose invoice does
// not count, for example after a withdrawal, is listed with a total of 0.
func (e *evaluation) listPayables(ctx context.Context) error {
	e.listRefunds()
	index := make(map[reconcile.InvoiceKey]int)
	for _, v := range e.own {
		index[v.Canonical()] = len(e.Payables)
		e.Payables = append(e.Payables, e.payable(v))
	}
	paid := reconcile.Payable{InvoiceKey: reconcile.InvoiceKey{Carrier: e.Carrier}}
	err := e.each(ctx, `
		SELECT min(account), min(invoice_no), currency, min(paid_on), sum(cents)
		FROM invoice_payments WHERE carrier = @carrier AND paid_on <= @as_of
		GROUP BY reconcile_key(account), reconcile_key(invoice_no), currency
		HAVING sum(cents) <> 0`, []any{&paid.Account, &paid.InvoiceNo, &paid.Currency, record.Date(&paid.Date), &paid.Paid}, func() {
		if i, ok := index[paid.Canonical()]; ok {
			e.Payables[i].Paid = paid.Paid
		} else {
			e.Payables = append(e.Payables, paid)
		}
	})
	if err != nil {
		return fmt.Errorf("reading payments: %w", err)
	}
	return nil
}

// Payment is a payment or a refund that has not been reversed.
type Payment struct {
	reconcile.InvoiceKey
	Cents     int64
	PaidOn    invoice.Date
	Reference string
	// Difference is true if no money moved, as for a settlement discount.
	Difference bool
}

// Payments lists the payments that an evaluation of the request counts, oldest first.
func (s *Session) Payments(ctx context.Context, r Request) ([]Payment, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT carrier, account, invoice_no, currency, cents, paid_on - date '1970-01-01' AS paid_on, reference, difference
		FROM invoice_payments p
		WHERE carrier = $1 AND paid_on <= $2 AND reverses IS NULL
			AND NOT EXISTS (SELECT FROM invoice_payments r WHERE r.reverses = p.payment_id)
		ORDER BY p.paid_on, payment_id`, r.Carrier, record.Day(r.AsOf))
	payments, err := pgx.CollectRows(rows, pgx.RowToStructByName[Payment])
	if err != nil {
		return nil, fmt.Errorf("reading payments: %w", err)
	}
	return payments, nil
}

const defaultPaymentDays = 30

// payable returns an invoice's total and due date. The file's own due date takes precedence over the rules.
func (e *evaluation) payable(v *reconcile.Version) reconcile.Payable {
	p := reconcile.Payable{
		InvoiceKey: v.InvoiceKey, Date: v.Date, Total: v.Total(), Prepaid: e.Rules.prepaid(v),
		Credited: e.tally.sums[resultKey{Bill: e.bills[v.InvoiceKey].id, Outcome: credited}].Cents,
		Refunds:  e.bills[v.InvoiceKey].refunds,
	}
	p.AboveQuotes, p.WithoutQuote = reconcile.ApprovedUnquoted(e.bills[v.InvoiceKey].causes)
	if !p.Prepaid {
		days := *cmp.Or(e.Rules.PaymentDays, new(defaultPaymentDays))
		p.Due = cmp.Or(v.Parts[0].Due, v.Date+invoice.Date(days)) //nolint:gosec // G115: at most maxDays.
	}
	return p
}

// prepaid is true for transaction feeds, unless the rules say otherwise.
func (c Rules) prepaid(v *reconcile.Version) bool {
	return *cmp.Or(c.Prepaid, new(v.Parts[0].Origin != ""))
}
