package ingest

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// Currencies is what the database knows about the currency of a file that names none.
type Currencies struct {
	// OfLabels has the currency of each entry's labels.
	OfLabels map[string]string
	// OfPayments has the currency in which invoices were paid, by entry and then by [invoice.Canonical] number.
	OfPayments map[string]map[string]string
}

// currencyOf returns the currency of a line whose file names none, or "". A paid invoice keeps the currency of its payment,
// because in another currency it would be a new, unpaid invoice.
func (r *reader) currencyOf(l invoice.Line) string {
	entry, _ := r.route(l)
	o := r.options
	var configured string
	if at := slices.IndexFunc(o.Entries, func(e Entry) bool { return e.Name == entry }); at >= 0 {
		configured = o.Entries[at].Currency
	}
	return cmp.Or(o.Currencies.OfPayments[entry][invoice.Canonical(l.InvoiceNo)], configured, o.Currencies.OfLabels[entry])
}
