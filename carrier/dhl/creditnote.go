package dhl

import (
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// creditSign records how a credit note is printed.
type creditSign struct {
	// stated is true if it has a total, and positive if that total is above 0.
	stated, positive bool
	// plus and minus are true if any of its shipments has that sign.
	plus, minus bool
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
	sign, minus := b.credits[number], r.HasMinus(b.total)
	plus := !minus && strings.ContainsAny(r.Text(b.total), "123456789")
	if strings.EqualFold(r.Text(b.lineType), "I") {
		sign.stated, sign.positive = true, plus
	} else {
		sign.plus, sign.minus = sign.plus || plus, sign.minus || minus
	}
	b.credits[number] = sign
}

// isUnsignedCredit reports whether an invoice is a credit note that is printed like a bill. If its shipments are all negative,
// they stay credits, and a positive total is reported as not adding up.
func (b *book) isUnsignedCredit(number string) bool {
	sign := b.credits[number]
	if sign.stated {
		return sign.positive && (sign.plus || !sign.minus)
	}
	return sign.plus && !sign.minus
}
