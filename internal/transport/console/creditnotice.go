package console

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

// currencyTotals holds a total per currency, in minor units.
type currencyTotals map[string]int64

func (totals currencyTotals) String() string {
	var amounts []string
	for _, currency := range slices.Sorted(maps.Keys(totals)) {
		amounts = append(amounts, money(totals[currency], currency))
	}
	return strings.Join(amounts, " and ")
}

// markCredited applies "Mark as credited". Waybill chooses the credits, so the notice says which it used.
func (c *Console) markCredited(r *request, decision store.Decision, seen map[string]reconcile.State) (string, error) {
	before, err := c.Finance.Credits(r.Context(), store.CreditFilter{})
	if err != nil {
		return "", err
	}
	changed, err := c.Records.Decide(r.Context(), decision, seen)
	if err != nil {
		return "", err
	}
	// The decision is saved, so a failure from here on only shortens the notice.
	notice := "Updated " + count(changed, "finding") + "."
	if after, err := c.Finance.Credits(r.Context(), store.CreditFilter{}); err == nil {
		notice += describeCreditsUsed(before, after)
	}
	if stale := c.Books.AfterDecision(r.Context(), decision); stale != nil {
		return notice + staleNotice(stale), nil
	}
	return notice + c.describeWithheld(r, slices.Collect(maps.Keys(seen))), nil
}

// maxNamedInvoices limits the invoice numbers in a notice.
const maxNamedInvoices = 5

func describeCreditsUsed(before, after []store.AccountCredit) (text string) {
	earlier := make(map[string]int64)
	for _, credit := range before {
		earlier[credit.ID] = credit.AllocatedCents
	}
	allocated, recorded := currencyTotals{}, currencyTotals{}
	var invoices []string
	for _, credit := range after {
		switch cents := credit.AllocatedCents - earlier[credit.ID]; {
		case cents <= 0:
		case credit.Recorded:
			recorded[credit.Currency] += cents
		default:
			allocated[credit.Currency] += cents
			invoices = append(invoices, credit.InvoiceNo)
		}
	}
	switch invoices = slices.Compact(invoices); {
	case len(invoices) == 1:
		text = fmt.Sprintf(" Allocated %s of the credit on invoice %s.", allocated, invoices[0])
	case len(invoices) > maxNamedInvoices:
		text = fmt.Sprintf(" Allocated %s of the credits on %s.", allocated, count(len(invoices), "invoice"))
	case len(invoices) > 1:
		text = fmt.Sprintf(" Allocated %s of the credits on invoices %s.", allocated, strings.Join(invoices, ", "))
	}
	if len(recorded) > 0 {
		text += fmt.Sprintf(" Recorded %s as credited without an invoice line, because no later invoice has a credit to allocate.", recorded)
	}
	return text
}

func (c *Console) describeWithheld(r *request, findingIDs []string) string {
	withheld := currencyTotals{}
	for _, id := range findingIDs {
		f, _, err := c.Finance.Finding(r.Context(), id)
		if err != nil {
			return ""
		}
		if f.Held() > 0 && f.Held() != reconcile.HoldAll {
			withheld[f.Billed.Currency] += f.Held()
		}
	}
	if len(withheld) == 0 {
		return " Nothing remains withheld."
	}
	return fmt.Sprintf(" %s is still withheld.", withheld)
}
