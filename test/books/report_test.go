package books

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// checkReport checks a full report against the design's identities, and then against the truth.
func (p *play) checkReport(t *truth, r report) {
	p.checkIdentities(t, r)
	p.checkBalances(t, r)
	p.checkInvoices(t, r)
	p.checkAccruals(t, r)
	p.checkExcessCredits(t, r)
	p.checkClaims(r)
}

// checkClaims requires a dispute for every claim that Waybill cannot prove.
func (p *play) checkClaims(r report) {
	for _, e := range r.exceptions {
		if e["state"] != "disputed" && slices.ContainsFunc(r.claims, func(c row) bool { return c["finding_id"] == e["finding_id"] }) {
			require.Contains(p.t, []string{"billed_twice", "billed_voided", "void_credit_missing"}, e["kind"], "%s: claimed unasked: %v", p.today, e)
		}
	}
}

func (r row) balanceKey() string {
	return fmt.Sprintf("%s [%s]", r.key("account", "currency"), r.shipment())
}

// shipment returns the tracking number of the row's label, although the row may name one of its pieces.
func (r row) shipment() string {
	number, _, _ := strings.Cut(r["tracking_no"], pieceSuffix)
	return number
}

// billed is what the row's invoice asks for: the sum of its lines, unless it states another total.
func (r row) billed() int64 {
	if r["foots"] == "no" {
		return r.cents("stated_total")
	}
	return r.cents("sum_of_buckets")
}

// checkIdentities ties the report's tables to each other and to its totals. It takes from the truth only the amounts
// that the tables do not show separately: holds on whole invoices, and credits without a line.
func (p *play) checkIdentities(t *truth, r report) {
	fromBalances, fromInvoices, held := amounts{}, amounts{}, amounts{}
	for _, b := range r.balances {
		require.Equal(p.t, b.cents("billed")-b.cents("credited"), b.cents("approved")+b.cents("held"), "%s: %v", p.today, b)
		require.GreaterOrEqual(p.t, b.cents("held"), int64(0), "%s: %v", p.today, b)
		held.add(b.cents("held"), b["currency"]+" "+b.shipment())
		fromBalances.add(b.cents("held"), b.key("carrier", "currency"), "held")
	}
	for _, c := range r.claims {
		p.seen.add("claim")
		require.Positive(p.t, c.cents("amount_claimed"), "%s: %v", p.today, c)
		held.add(-c.cents("amount_claimed"), c["currency"]+" "+c.shipment())
		require.GreaterOrEqual(p.t, held[c["currency"]+" "+c.shipment()], int64(0), "%s: claims exceed the hold: %v", p.today, c)
	}
	withheldButPaid := make(map[string]int64)
	for _, o := range t.invoices {
		withheldButPaid[o.invoice.key()] = o.withheldButPaid()
	}
	for _, i := range r.invoices {
		require.Equal(p.t, i.billed(), i.cents("pay")+i.cents("hold"), "%s: %v", p.today, i)
		require.GreaterOrEqual(p.t, i.cents("hold"), int64(0), "%s: %v", p.today, i)
		require.Equal(p.t, i.cents("pay")-i.cents("paid")-i.cents("credit_applied")+withheldButPaid[i.key("carrier", "account", "currency", "invoice_date")], i.cents("to_pay"), "%s: %v", p.today, i)
		fromInvoices.add(i.cents("hold"), i.key("carrier", "currency"), "held")
	}
	for _, o := range t.invoices {
		fromBalances.add(o.heldAsWhole, o.invoice.account.carrier, o.invoice.account.currency, "held")
	}
	p.requireAmounts(fromInvoices, fromBalances, "balances differ from invoices")
	for _, o := range t.invoices {
		fromInvoices.add(o.withheldButPaid()-o.recorded, o.invoice.account.carrier, o.invoice.account.currency, "to_pay")
	}
	for _, i := range r.invoices {
		key := i.key("carrier", "currency")
		fromInvoices.add(i.billed(), key, "billed")
		fromInvoices.add(i.cents("pay"), key, "approved")
		fromInvoices.add(i.cents("paid"), key, "paid")
		fromInvoices.add(i.cents("approved_above_quotes"), key, "approved_above_quotes")
		fromInvoices.add(i.cents("approved_without_quote"), key, "approved_without_quote")
		fromInvoices.add(i.cents("pay")-i.cents("paid"), key, "to_pay")
	}
	for _, a := range r.accruals {
		fromInvoices.add(a.cents("accrual"), a.key("carrier", "currency"), "accrued")
	}
	p.requireAmounts(fromInvoices, r.totals, "totals differ from invoices and accruals")
}

// checkBalances checks the listed balances, and that every hold is listed. The report omits shipments billed at their price.
func (p *play) checkBalances(t *truth, r report) {
	want, got, listed := amounts{}, amounts{}, map[string]bool{}
	for _, b := range r.balances {
		listed[b.balanceKey()] = true
		got.add(b.cents("approved"), b.balanceKey(), "approved")
		got.add(b.cents("held"), b.balanceKey(), "held")
	}
	for _, l := range t.lines {
		if key := balanceKey(l.balance); listed[key] {
			want.add(l.net+l.tax, key, "approved")
		}
	}
	for _, f := range t.faults {
		want.add(-f.held(), balanceKey(f.line.balance), "approved")
		want.add(f.held(), balanceKey(f.line.balance), "held")
	}
	p.requireAmounts(want, got, "balances as of "+t.asOf.String())
}

func (p *play) checkInvoices(t *truth, r report) {
	p.requireAmounts(t.invoiceAmounts(), invoiceAmounts(r.invoices, "hold", "pay"), "invoices as of "+t.asOf.String())
}

func (t *truth) invoiceAmounts() amounts {
	want := amounts{}
	for _, o := range t.invoices {
		key := o.invoice.key()
		want.add(o.held, key, "held")
		want.add(o.approved(), key, "approved")
		want.add(o.paid, key, "paid")
		want.add(o.recorded+o.deducted, key, "credit_applied")
		want.add(o.toPay()+o.withheldButPaid(), key, "to_pay")
	}
	return want
}

func (p *play) checkAccruals(t *truth, r report) {
	want, got := amounts{}, amounts{}
	for _, b := range t.accrued {
		want.add(b.cents, b.account.number, b.account.currency, b.shop())
	}
	for _, a := range r.accruals {
		got.add(a.cents("accrual"), a.key("account", "currency", "shop"))
	}
	p.requireAmounts(want, got, "accruals as of "+t.asOf.String())
}

// checkExcessCredits requires a finding for every shipment that was credited more than it was billed.
func (p *play) checkExcessCredits(t *truth, r report) {
	net, billed := map[*balance]int64{}, map[*balance]bool{}
	stored := p.storedAllocations(t.asOf)
	for _, l := range t.lines {
		if l.net < 0 { // What the clerk has allocated of a credit is explained.
			net[l.balance] -= notAllocatedByClerk(l, stored).net
		} else {
			net[l.balance] += l.net
		}
		billed[l.balance] = billed[l.balance] || l.kind == "freight" && l.net > 0
	}
	for b, cents := range net {
		if cents < 0 && b.tracking != "" {
			p.seen.add("excess credit")
			kinds := []string{"credit_unexpected", "chargeback"} // A chargeback may be negative.
			switch {
			case b.label == nil:
				kinds = []string{"billed_no_label"}
			case !b.label.voided.by(t.asOf) && !billed[b] && -cents <= b.label.cost: // The freight may still arrive.
				kinds = append(kinds, "late_adjustment", "within_tolerance")
			}
			if !slices.ContainsFunc(r.exceptions, func(e row) bool { return slices.Contains(kinds, e["kind"]) && e.shipment() == b.tracking }) {
				p.t.Errorf("%s: no %s finding as of %s for %s", p.today, kinds, t.asOf, p.describe(b))
			}
		}
	}
}
