package reconcile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// statement parses invoices separated by "|", one week apart from 2026-03-07. Each lists "kind amount" pairs.
func statement(t *testing.T, text string) (charges []reconcile.Charge) {
	t.Helper()
	for n, lines := range strings.Split(text, "|") {
		words := strings.Fields(strings.ReplaceAll(lines, ",", ""))
		for i := 0; i < len(words); i += 2 {
			cents, err := carrier.ParseCents(words[i+1], "USD")
			require.NoError(t, err)
			date := day("2026-03-07") + invoice.Date(7*n)
			charges = append(charges, part(invoice.Kind(words[i]), cents, i/2+1, on(fmt.Sprint("I", n+1), date.String())))
		}
	}
	return charges
}

// outcome is "approved held" and then "kind invoice held" for each finding that needs review.
func outcome(v reconcile.Verdict) string {
	var approved, held int64
	for _, b := range v.Balances {
		approved, held = approved+b.Approved, held+b.Held
	}
	parts := []string{usd(approved).Decimal() + " " + usd(held).Decimal()}
	for _, f := range v.Findings {
		if f.Severity != reconcile.Info {
			parts = append(parts, strings.Join(strings.Fields(fmt.Sprint(f.Kind, " ", f.InvoiceNo, " ", usd(f.Hold()).Decimal())), " "))
		}
	}
	return strings.Join(parts, "; ")
}

func TestBalances(t *testing.T) {
	t.Parallel()
	ten := func(l *reconcile.Label) { l.Cost = usd(1000) }
	labels := map[string][]reconcile.Label{
		"live": {label(ten)}, "void": {label(ten, voided("2026-03-03"))}, "none": nil,
		"unpriced": {label(func(l *reconcile.Label) { l.Cost, l.CostUnknown = usd(0), true })},
	}
	for _, tt := range [][3]string{
		// A credit of any kind reduces the held amount first.
		{"live", "freight 14 | adjustment -4", "10.00 0.00"},
		{"live", "freight 14 | service_credit -1 | void_credit -1 | unknown -1", "10.00 1.00; over_billed I1 1.00"},
		{"live", "freight 14 | fuel -4", "10.00 0.00"},
		{"live", "freight 14 | invoice_level -4", "10.00 0.00"},
		{"live", "freight 14 | adjustment -6", "8.00 0.00"},
		{"live", "freight 14 | freight -14, freight 10", "10.00 0.00"},
		{"live", "freight 14 | weight 7, adjustment -4", "10.00 7.00; late_adjustment I2 7.00"},
		{"live", "freight 10 | weight 7 | weight -7", "10.00 0.00"},
		{"live", "freight 10 | freight 10 | adjustment -6", "10.00 4.00; billed_twice I2 4.00"},
		{"live", "freight 6, fuel 4 | freight 6, fuel 4 | freight -6", "10.00 4.00; billed_twice I2 4.00"},
		{"live", "freight 6, fuel 4 | weight 4 | void_credit -4", "10.00 0.00"},
		{"live", "freight 10 | chargeback 19 | adjustment -9", "10.00 10.00; chargeback I2 10.00"},
		{"live", "freight 10, unknown 3 | adjustment -3", "10.00 0.00"},
		{"live", "freight 13 | weight 7 | adjustment -7", "10.00 3.00; over_billed I1 3.00"},
		{"live", "freight 10 | adjustment -2 | freight 10", "8.00 10.00; billed_twice I3 10.00"},
		{"live", "freight 10 | freight -10, freight 11", "10.00 1.00; over_billed I2 1.00"},
		{"none", "freight 25 | freight -25", "0.00 0.00"},
		{"none", "freight 25 | adjustment -5", "0.00 20.00; billed_no_label I1 20.00"},

		// A service credit that equals the freight refunds it, with or without its surcharges.
		{"live", "freight 10 | address_correction 7 | service_credit -10", "0.00 7.00; late_adjustment I2 7.00"},
		{"live", "freight 8, fuel 2 | address_correction 7 | service_credit -8", "2.00 7.00; late_adjustment I2 7.00"},
		{"live", "freight 14 | address_correction 7 | service_credit -14", "0.00 7.00; late_adjustment I2 7.00"},
		{"live", "freight 14 | service_credit -10", "0.00 4.00; over_billed I1 4.00"},

		// A credit that nothing explains is a finding.
		{"void", "freight 10 | void_credit -10 | void_credit -10", "-10.00 0.00; credit_unexpected I3 0.00"},
		{"void", "freight 10 | adjustment -12", "-2.00 0.00; credit_unexpected I2 0.00"},
		{"live", "freight 10, tax 2 | adjustment -11, tax -2.20", "-1.20 0.00; credit_unexpected I2 0.00"},
		{"live", "freight 10 | adjustment -50", "-40.00 0.00; credit_unexpected I2 0.00"},
		{"live", "freight 10 | service_credit -10 | service_credit -10", "-10.00 0.00; credit_unexpected I3 0.00"},
		{"none", "freight 25 | adjustment -30", "-5.00 0.00; billed_no_label I2 0.00"},

		// Tax follows its charge.
		{"live", "freight 10, tax 2", "12.00 0.00"},
		{"live", "freight 14, tax 2.80", "12.00 4.80; over_billed I1 4.80"},
		{"live", "freight 10, tax 2 | freight 10, tax 2", "12.00 12.00; billed_twice I2 12.00"},
		{"live", "freight 10, tax 2, freight 10, tax 2", "12.00 12.00; possible_duplicate_line I1 12.00"},
		{"live", "freight 10, tax 0.50, tax 0.50", "10.50 0.50; possible_duplicate_line I1 0.50"},
		{"live", "freight 10, tax 2 | tax 2", "12.00 2.00; possible_duplicate_line I2 2.00"},
		{"live", "freight 10 | tax 2", "12.00 0.00"},
		{"void", "freight 10, tax 2", "0.00 12.00; billed_voided I1 12.00"},
		{"none", "freight 10, tax 2", "0.00 12.00; billed_no_label I1 12.00"},
		{"live", "freight 14, tax 2.80 | adjustment -1, tax -0.20", "12.00 3.60; over_billed I1 3.60"},
		{"live", "freight 14, tax 2.80 | adjustment -4, tax -0.80", "12.00 0.00"},
		{"live", "freight 14, tax 2.80 | adjustment -4.80", "12.00 0.00"},
		{"live", "freight 14, tax 2.80 | adjustment -4", "12.00 0.80; over_billed I1 0.80"},
		{"live", "freight 14, tax 2.80 | adjustment -4 | tax -0.80", "12.00 0.00"},
		{"live", "freight 20, tax 4 | adjustment -2 | adjustment -8, tax -2", "12.00 0.00"},
		{"live", "freight 20, tax 4 | adjustment -2 | adjustment -4, tax -1.20", "12.00 4.80; over_billed I1 4.80"},
		{"void", "freight 10, tax 2 | void_credit -10 | void_credit -10, tax -2", "-10.00 0.00; credit_unexpected I3 0.00"},
		{"live", "freight 13.33, tax 2.53 | adjustment -1.11, tax -0.21 | adjustment -2.22, tax -0.42", "11.90 0.00"},
		{"live", "freight 14, tax 2.80 | freight -14, freight 10, tax -0.80", "12.00 0.00"},

		// Duty and brokerage are approved once, up to a limit.
		{"live", "freight 10, duty 300 | duty 300", "310.00 300.00; billed_twice I2 300.00"},
		{"live", "freight 10, duty 300 | duty 280", "310.00 280.00; possible_duplicate_line I2 280.00"},
		{"live", "freight 10, brokerage 15, brokerage 15", "25.00 15.00; possible_duplicate_line I1 15.00"},
		{"live", "freight 10, tax 2 | duty 300, brokerage 15, tax 63", "390.00 0.00"},
		{"live", "freight 10 | duty 300 | duty -300 | duty 300", "310.00 0.00"},
		{"live", "freight 10 | duty 300 | duty 300 | adjustment -100", "310.00 200.00; billed_twice I3 200.00"},
		{"live", "freight 10 | duty 1000.01", "10.00 1000.01; tax_or_duty I2 1000.01"},
		{"void", "duty 300", "0.00 300.00; billed_voided I1 300.00"},
		{"none", "duty 900", "0.00 900.00; billed_no_label I1 900.00"},
		{"none", "invoice_level 0.05", "0.00 0.05; billed_no_label I1 0.05"},

		// Nothing else is approved without a bound.
		{"live", "freight 10, invoice_level 250.01", "10.00 250.01; invoice_level_charge I1 250.01"},
		{"live", "freight 10, rounding 5000", "10.00 5000.00; invoice_level_charge I1 5000.00"},
		{"live", "freight 10, transfer 5000", "10.00 5000.00; invoice_level_charge I1 5000.00"},
		{"live", "freight 10 | service_credit 40", "10.00 40.00; credit_unexpected I2 40.00"},
		{"live", "freight 10 | invoice_level 3, invoice_level 2", "10.00 5.00; invoice_level_charge I2 5.00"},
		{"live", "freight 10 | invoice_level 3, invoice_level 3", "10.00 6.00; possible_duplicate_line I2 3.00; invoice_level_charge I2 3.00"},
		{"none", "invoice_level 30", "0.00 30.00; billed_no_label I1 30.00"},
		{"live", "freight 10, invoice_level 400 | invoice_level 30, invoice_level -30", "10.00 400.00; invoice_level_charge I1 400.00"},
		{"live", "freight 10, invoice_level 400 | invoice_level 30, invoice_level -400", "10.00 30.00; invoice_level_charge I2 30.00"},
		{"unpriced", "freight 250", "250.00 0.00"},
		{"unpriced", "freight 250.01", "0.00 250.01; price_unknown I1 250.01"},

		// Only freight ends the accrual.
		{"live", "address_correction 1", "0.00 1.00; late_adjustment I1 1.00; never_billed 0.00"},
		{"live", "duty 30", "30.00 0.00; never_billed 0.00"},
	} {
		got := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: labels[tt[0]], Charges: statement(t, tt[1])})
		if outcome(got) != tt[2] {
			t.Errorf("%s label, %s:\n got %s\nwant %s", tt[0], tt[1], outcome(got), tt[2])
		}
	}
}

func TestCreditGoesToTheHeldChargeBeforeTheApprovedOne(t *testing.T) {
	t.Parallel()
	judge := func(r reconcile.Rules, text string) reconcile.Verdict {
		return r.Judge(reconcile.Group{Labels: []reconcile.Label{label()}, Charges: statement(t, text)})
	}
	approving := func(f reconcile.Finding) reconcile.Rules {
		r := rules
		r.Approvals = map[string]reconcile.Stake{f.ID: f.Stake()}
		return r
	}
	const charges = "freight 8.40 | weight 7 | freight 8.40"
	weight := judge(rules, charges).Findings[0]
	require.Equal(t, "15.40 6.40; late_adjustment I2 7.00; billed_twice I3 6.40", outcome(judge(approving(weight), charges+"| adjustment -2")))
	require.Equal(t, "8.40 8.40; billed_twice I3 8.40", outcome(judge(approving(weight), charges+"| adjustment -7")), "an exact amount decides")

	before := judge(rules, charges+"| adjustment -2")
	require.Equal(t, before.Findings, judge(approving(before.Findings[0]), charges+"| adjustment -2").Findings, "approving a remainder moves no credit")
}

func TestTaxFollowsTheDecisionAboutItsCharge(t *testing.T) {
	t.Parallel()
	const charges = "freight 18.40, tax 3.68 | adjustment -9"
	stake := func(text string) reconcile.Stake {
		return rules.Judge(reconcile.Group{Labels: []reconcile.Label{label()}, Charges: statement(t, text)}).Findings[0].Stake()
	}
	some, onlyTax := stake(charges), stake(charges+"| adjustment -1")
	_, outgrown := onlyTax.Outgrows(some)
	require.False(t, outgrown)
	_, outgrown = some.Outgrows(onlyTax)
	require.True(t, outgrown)
}

func TestPrepaidChargeOnTheDayOfTheVoidWaitsForItsRefund(t *testing.T) {
	t.Parallel()
	for date, want := range map[string]reconcile.Kind{
		"2026-03-01": reconcile.VoidCreditMissing, "2026-03-02": reconcile.VoidCreditMissing, "2026-03-03": reconcile.BilledVoided,
	} {
		c := charge(on("day", date))
		c.Origin = invoice.Feed
		v := rules.Judge(reconcile.Group{Labels: []reconcile.Label{label(voided("2026-03-01"))}, Charges: []reconcile.Charge{c}})
		require.Equal(t, want, v.Findings[0].Kind, date)
	}
}

// TestBalanceIdentities judges arbitrary lines, most of which no carrier would print.
func TestBalanceIdentities(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		labels := rapid.SampledFrom([][]reconcile.Label{
			nil, {label()}, {label(voided("2026-03-09"))}, {label(exempt)}, {label(), label()}, {parcel("1"), parcel("2")},
		}).Draw(t, "labels")
		var charges []reconcile.Charge
		billed, positive := make(map[string]int64), make(map[string]int64)
		for i := range rapid.IntRange(1, 9).Draw(t, "lines") {
			n := rapid.IntRange(0, 3).Draw(t, "invoice")
			c := part(
				rapid.SampledFrom(append(invoice.Kinds()[:18], invoice.Freight, invoice.Freight, invoice.Freight, invoice.Tax)).Draw(t, "kind"),
				rapid.SampledFrom([]int64{840, 840, -840, 1680, 168, -168, 100, -100, 0, 740, 30_000}).Draw(t, "cents"), i,
				on(fmt.Sprint("I", n), (day("2026-03-07")+invoice.Date(n)).String()))
			if len(labels) == 2 && labels[0].TrackingNo != labels[1].TrackingNo {
				ofShipment(rapid.SampledFrom([]string{"T1", "T2"}).Draw(t, "parcel"))(&c)
			}
			c.Amount.Currency = rapid.SampledFrom([]string{"USD", "USD", "USD", "USD", "EUR"}).Draw(t, "currency")
			charges = append(charges, c)
			billed[c.Amount.Currency] += c.Amount.Cents
			positive[c.Amount.Currency] += max(c.Amount.Cents, 0)
		}
		v := rules.Judge(reconcile.Group{Labels: labels, Charges: charges})
		placed, ids, held := make(map[*reconcile.Charge]bool), make(map[string]bool), make(map[string]int64)
		for _, p := range v.Placements {
			placed[p.Charge] = true
		}
		for _, f := range v.Findings {
			ids[f.ID] = true
			held[f.Billed.Currency] += f.Hold()
		}
		require.Equal(t, []int{len(charges), len(charges), len(labels), len(v.Findings)}, []int{len(placed), len(v.Placements), len(v.Standings), len(ids)})
		for _, b := range v.Balances {
			require.Equal(t, billed[b.Currency], b.Billed-b.Credited)
			require.Equal(t, b.Billed-b.Credited, b.Approved+b.Held)
			require.Equal(t, held[b.Currency], b.Held)
			require.GreaterOrEqual(t, b.Held, int64(0))
			require.LessOrEqual(t, b.Held, b.Billed)
		}
	})
}

func TestSettlePayables(t *testing.T) {
	t.Parallel()
	payable := func(account, currency string, date invoice.Date, total, held, paid int64) *reconcile.Payable {
		key := reconcile.InvoiceKey{Carrier: "sim", Account: account, InvoiceNo: date.String(), Currency: currency}
		return &reconcile.Payable{InvoiceKey: key, Date: date, Total: total, Held: held, Paid: paid}
	}
	all := []*reconcile.Payable{
		payable("0A1", "USD", 3, -4200, 0, 0), payable("A1", "USD", 2, 1700, 400, 0), payable("A1", "USD", 1, 5900, 0, 2500),
		payable("A1", "EUR", 1, 1000, 0, 0), payable("B2", "USD", 1, 1000, 0, 1500), payable("B2", "USD", 2, 1000, 300, 0),
	}
	all[5].Prepaid = true
	reconcile.SettlePayables(all)
	var toPay []int64
	for _, p := range all {
		toPay = append(toPay, p.ToPay())
	}
	require.Equal(t, []int64{0, 0, 500, 1000, -500, 0}, toPay, "the nearest invoice takes the credit")

	all[2].Credited = 3000
	reconcile.SettlePayables(all)
	require.Equal(t, []int64{100, 400}, []int64{all[1].ToPay(), all[2].ToPay()}, "the invoice that was credited comes first")
}
