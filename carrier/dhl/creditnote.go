package dhl

import (
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// creditSign records how a credit note is printed.
type creditSign struct {
	// negative is true if its total has a minus sign or, if it states no total, any of its shipments has one.
	negative bool
	stated   bool
}

// maxCreditNotes bounds the memory of the signs. Ingestion refuses a file with so many invoices.
const maxCreditNotes = 100_000

func (b *book) isCreditNote(r *sheet.Row) bool { return invoice.IsCreditNote(r.Text(b.invoiceType)) }

// learnSign notes the sign of a credit note's row during the first pass.
func (b *book) learnSign(r *sheet.Row) {
	if !b.isCreditNote(r) || r.Text(b.total) == "" || len(b.credits) == maxCreditNotes {
		return
	}
	number := strings.Clone(r.ID(b.invoiceNo))
	switch sign := b.credits[number]; {
	case sign.stated:
	case strings.EqualFold(r.Text(b.lineType), "I"):
		// A total of 0 gives nothing back, so its rows keep their signs.
		b.credits[number] = creditSign{r.HasMinus(b.total) || !strings.ContainsAny(r.Text(b.total), "123456789"), true}
	default:
		b.credits[number] = creditSign{negative: sign.negative || r.HasMinus(b.total)}
	}
}

// isUnsignedCredit reports whether an invoice is a credit note that is printed like a bill.
func (b *book) isUnsignedCredit(number string) bool {
	sign, isCredit := b.credits[number]
	return isCredit && !sign.negative
}
