package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// WithoutRepeats removes the feed transactions that the group has under more than one day, as happens
// with exports in different time zones, or under more than one account of a wallet. The largest amount counts, on its
// earliest day, and under the account of its label. It also removes the [debitedAdjustments].
// It returns the removed lines, and a finding for each whose amount differs.
func (g Group) WithoutRepeats() (kept Group, repeats []Charge, findings []Finding) {
	type transaction struct {
		subject, id, currency string
		origin                invoice.Origin
		kind                  invoice.Kind
		credit                bool
	}
	var lines []*Charge
	for i := range g.Charges {
		if c := &g.Charges[i]; c.Origin != "" && c.LineNo != "" {
			lines = append(lines, c)
		}
	}
	ownsLabel := func(c *Charge) bool { return len(g.Labels) > 0 && g.Labels[0].Carrier == c.Carrier }
	dropped := make(map[*Charge]bool)
	for _, same := range groupBy(lines, func(c *Charge) transaction {
		return transaction{bare(cmp.Or(g.TrackingNo, c.Account)), bare(c.LineNo), c.Amount.Currency, c.Origin, c.Kind, c.Amount.Cents < 0}
	}) {
		counted := slices.MinFunc(same, func(a, b *Charge) int {
			return cmp.Or(cmp.Compare(magnitude(b.Amount.Cents), magnitude(a.Amount.Cents)), cmp.Compare(a.InvoiceDate, b.InvoiceDate),
				trueFirst(ownsLabel(a), ownsLabel(b)), cmp.Compare(a.Carrier, b.Carrier))
		})
		for _, c := range filter(same, func(c *Charge) bool { return c.InvoiceDate != counted.InvoiceDate || c.Carrier != counted.Carrier }) {
			dropped[c], repeats = true, append(repeats, *c)
			if c.Amount != counted.Amount && c.Amount.Cents != 0 {
				f := aboutLine(TransactionChanged, Warning, OtherAmount, *c)
				f.OtherInvoiceNo = counted.InvoiceNo
				findings = append(findings, f)
			}
		}
	}
	for _, c := range debitedAdjustments(slices.DeleteFunc(lines, func(c *Charge) bool { return dropped[c] })) {
		dropped[c], repeats = true, append(repeats, *c)
	}
	if kept = g; len(repeats) > 0 {
		kept.Charges = nil
		for i := range g.Charges {
			if !dropped[&g.Charges[i]] {
				kept.Charges = append(kept.Charges, g.Charges[i])
			}
		}
	}
	return kept, repeats, findings
}
