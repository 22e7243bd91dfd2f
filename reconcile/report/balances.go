package report

import (
	"maps"
	"slices"

	"waybill/reconcile"
)

// BalancesName is the file with the balance of each shipment that was not simply billed at its price. It is omitted if
// there is no such shipment.
const BalancesName = "balances.csv"

// Balance adds the balance of a shipment or an account to the report.
func (r *Report) Balance(b reconcile.Balance) (err error) {
	if r.balances == nil {
		r.balances, err = r.files.createTable(BalancesName,
			[]string{"carrier", "account", "tracking_no", "currency", "expected", "billed", "credited", "approved", "held"})
		if err != nil {
			return err
		}
	}
	cells := []cell{textCell(r.parameters.Carrier), textCell(b.Account), textCell(b.TrackingNo), textCell(b.Currency)}
	for _, cents := range []int64{b.Expected, b.Billed, b.Credited, b.Approved, b.Held} {
		cells = append(cells, moneyCell{Cents: cents, Currency: b.Currency})
	}
	return r.balances.write(cells)
}

func (r *Report) closeBalances() error {
	if r.balances == nil {
		return nil
	}
	return r.balances.close()
}

// payables returns what is owed on each invoice, by canonical key.
func (r *Report) payables(run Run) map[reconcile.InvoiceKey]*reconcile.Payable {
	all := make(map[reconcile.InvoiceKey]*reconcile.Payable)
	for _, i := range run.Invoices {
		all[i.Canonical()] = &reconcile.Payable{InvoiceKey: i.InvoiceKey, Date: i.Date, Total: i.Total()}
	}
	for _, p := range run.Payables {
		all[p.Canonical()] = &p
	}
	for key, p := range all {
		p.Held = r.tally.holds[key].Of(*p)
	}
	reconcile.SettlePayables(slices.Collect(maps.Values(all)))
	return all
}

func summariseTotals(invoices []summaryInvoice, accrued map[string]int64) (totals []summaryTotal) {
	type sums struct{ approved, held, paid, toPay, above, without int64 }
	byCurrency := make(map[string]sums)
	for currency := range accrued {
		byCurrency[currency] = sums{}
	}
	for _, i := range invoices {
		s := byCurrency[i.Currency]
		byCurrency[i.Currency] = sums{
			s.approved + i.Pay.Minor, s.held + i.Hold.Minor, s.paid + i.Paid.Minor, s.toPay + i.ToPay.Minor,
			s.above + i.AboveQuotes.Minor, s.without + i.WithoutQuote.Minor,
		}
	}
	for _, c := range slices.Sorted(maps.Keys(byCurrency)) {
		s := byCurrency[c]
		totals = append(totals, summaryTotal{
			Currency: c, Billed: money(s.approved+s.held, c), Approved: money(s.approved, c), Held: money(s.held, c),
			Paid: money(s.paid, c), ToPay: money(s.toPay, c), Accrued: money(accrued[c], c), AboveQuotes: money(s.above, c), WithoutQuote: money(s.without, c),
		})
	}
	return totals
}
