package invoice

import "regexp"

// creditNote matches the letters of an invoice type. DHL has types such as "CN INB", and FedEx has "Credit Memo".
var creditNote = regexp.MustCompile(`^cn|credit(not|memo|invoice|$)|gutschrift`)

// IsCreditNote reports whether an invoice's type says that it gives money back.
func IsCreditNote(invoiceType string) bool {
	return invoiceType != "" && creditNote.MatchString(chargeKey(invoiceType))
}
