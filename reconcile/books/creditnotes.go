package books

import (
	"context"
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
		amounts = append(amounts, amount(totals[currency], currency))
	}
	return strings.Join(amounts, " and ")
}

// maxNamedInvoices limits the invoice numbers in a note.
const maxNamedInvoices = 5

func describeCreditsUsed(before, after []store.AccountCredit) (notes []string) {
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
		notes = append(notes, fmt.Sprintf("Allocated %s of the credit on invoice %s.", allocated, invoices[0]))
	case len(invoices) > maxNamedInvoices:
		notes = append(notes, fmt.Sprintf("Allocated %s of the credits on %d invoices.", allocated, len(invoices)))
	case len(invoices) > 1:
		notes = append(notes, fmt.Sprintf("Allocated %s of the credits on invoices %s.", allocated, strings.Join(invoices, ", ")))
	}
	if len(recorded) > 0 {
		notes = append(notes, fmt.Sprintf("Recorded %s as credited without an invoice line, because no later invoice has a credit to allocate.", recorded))
	}
	return notes
}

// noteRemainder says what the credits have left of the findings. The decision is saved, so an error only omits the note.
func (b Books) noteRemainder(ctx context.Context, findingIDs []string, out *Decided) {
	withheld := currencyTotals{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(findingIDs))) {
		f, _, err := b.View().Finding(ctx, id)
		if err != nil {
			return
		}
		out.Partial = out.Partial || f.State != reconcile.CreditedBack
		if f.Held() > 0 && f.Held() != reconcile.HoldAll {
			withheld[f.Billed.Currency] += f.Held()
		}
	}
	switch {
	case out.Stale != nil:
	case len(withheld) == 0:
		out.Notes = append(out.Notes, "Nothing remains withheld for these findings.")
	default:
		out.Notes = append(out.Notes, withheld.String()+" is still withheld.")
	}
}
