package books

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/internal/errdetail"
	"waybill/reconcile"
)

// paymentColumns are the columns of a payments file.
type paymentColumns struct {
	number, id, amount, date, reference, carrier, account, currency, kind, note, state, reversal, check sheet.Col
}

func newPaymentColumns(h *sheet.Header) paymentColumns {
	id, number := h.Optional("invoice_id"), h.Need
	if id.Present() {
		number = h.Optional
	}
	// An export has these two for its reader. An import is recorded under the name of the person who makes it.
	h.Optional("recorded_by")
	h.Optional("recorded_at")
	return paymentColumns{
		id:        id,
		number:    number("invoice_no", "invoice number", "invoice no.", "invoice #", "invoice"),
		amount:    h.Need("amount", "amount paid", "payment amount"),
		date:      h.Need("date", "paid_on", "payment date"),
		reference: h.Need("reference", "payment reference", "bank reference"),
		carrier:   h.Optional("carrier"),
		account:   h.Optional("account", "account number"),
		currency:  h.Optional("currency"),
		kind:      h.Optional("type"),
		note:      h.Optional("note", "why", "reason"),
		state:     h.Optional("state"),
		reversal:  h.Optional("reversal_reason"),
		check:     h.Optional("export_check"),
	}
}

// paymentReader turns the rows of a payments file into payments. It is the [invoice.Sink] of the rejected rows.
type paymentReader struct {
	paymentColumns
	invoices invoiceIndex
	// carrierID returns the id of a carrier's current or former name.
	carrierID func(string) string
	actor     string
	today     invoice.Date

	result *PaymentImport
}

// read fills the result's rows, problems and notes. It returns an error if the file as a whole cannot be read.
func (pr *paymentReader) read(t *sheet.Table) error {
	rows, h, err := sheet.OpenNamed(t)
	if err != nil {
		return err
	}
	pr.paymentColumns = newPaymentColumns(h)
	if pr.check.Present() {
		// Otherwise an exported 1.500 KWD would be ambiguous. The checksum catches a wrong reading.
		t.DecimalMark = cmp.Or(t.DecimalMark, sheet.Point)
	}
	if err := h.Check(); err != nil {
		return err
	}
	rows.LearnMoney(pr.amount)
	rows.LearnDays(pr.date)
	err = rows.Each(pr, func(r *sheet.Row, lines []invoice.Line) []invoice.Line {
		if row := pr.row(r); !r.Rejected() {
			pr.result.Rows = append(pr.result.Rows, row)
		}
		return append(lines, invoice.Line{}) // The sink counts the row.
	})
	if pr.result.Notes = t.Notes; len(h.Ignored()) > 0 {
		pr.result.Notes = append(pr.result.Notes, fmt.Sprintf("unused columns: %.300s", strings.Join(h.Ignored(), ", ")))
	}
	if err == nil && len(pr.result.Rows)+len(pr.result.Problems) == 0 && !pr.check.Present() {
		return invalid("the file has no payments below its header")
	}
	return err
}

// Line implements [invoice.Sink].
func (pr *paymentReader) Line(invoice.Line) error { return pr.checkSize() }

// Reject implements [invoice.Sink].
func (pr *paymentReader) Reject(r invoice.Rejection) error {
	pr.result.Problems = append(pr.result.Problems, RowProblem{Row: r.Source.Row, Message: r.Advice})
	return pr.checkSize()
}

// Ignored implements [invoice.Sink].
func (*paymentReader) Ignored([]string) {}

func (pr *paymentReader) checkSize() error {
	if len(pr.result.Rows)+len(pr.result.Problems) > MaxPaymentRows {
		return invalid("a payments file is limited to %d rows: split it, or export fewer dates at a time", MaxPaymentRows)
	}
	return nil
}

func (pr *paymentReader) row(r *sheet.Row) (row PaymentRow) {
	text := func(c sheet.Col) string { return unescapeCell(r.Text(c)) }
	reject := func(err error) {
		if err != nil {
			r.Complain(invoice.FieldUnreadable, "", errdetail.Of(err))
		}
	}
	row.No, row.Exported = r.No, r.Text(pr.check) != ""
	key, err := pr.invoiceKey(r, row.Exported)
	if reject(err); r.Rejected() {
		return row
	}
	p := Payment{
		InvoiceKey: key, Cents: r.NeedMoney(pr.amount, key.Currency).Cents, PaidOn: r.NeedDate(pr.date), Reference: text(pr.reference),
		Signature: Signature{Actor: pr.actor, Why: text(pr.note)},
	}
	kind, state := strings.ToLower(r.Text(pr.kind)), strings.ToLower(r.Text(pr.state))
	p.Difference = kind == "difference"
	switch {
	case !slices.Contains([]string{"", "payment", "refund", "difference"}, kind):
		reject(errors.New("type must be payment, refund, difference or empty"))
	case kind == "refund" && p.Cents > 0:
		reject(errors.New("a refund must have a negative amount"))
	case !slices.Contains([]string{"", "recorded", "reversed"}, state):
		reject(errors.New("state must be recorded, reversed or empty"))
	case !row.Exported && invoice.Corrupted(p.Reference):
		reject(errors.New("reference was turned into a number and lost its digits: format the column as text and enter it again"))
	case state == "reversed":
		by, err := Signature{Actor: pr.actor, Why: cmp.Or(text(pr.reversal), "reversed in a payments file")}.checked(true)
		p.Reversal = &by
		reject(err)
	}
	row.Payment, err = p.validated(pr.today)
	if reject(err); row.Exported && !strings.EqualFold(r.Text(pr.check), row.exportCheck()) {
		reject(errors.New("the row was changed after it was exported: import the original file, or empty export_check to record the row as a new payment"))
	}
	return row
}

// invoiceKey finds the row's invoice. An exported row names its invoice in full and does not need it to be
// stored, because the invoice may have been withdrawn, or may be imported later.
func (pr *paymentReader) invoiceKey(r *sheet.Row, exported bool) (reconcile.InvoiceKey, error) {
	text := func(c sheet.Col) string { return unescapeCell(r.Text(c)) }
	id, number := r.ID(pr.id), text(pr.number)
	if !exported {
		number = r.ID(pr.number)
	}
	key := reconcile.InvoiceKey{Carrier: pr.carrierID(text(pr.carrier)), Account: text(pr.account), InvoiceNo: number, Currency: r.Text(pr.currency)}
	stored := pr.invoices.byID[id]
	sameNumber := stored != nil && invoice.Canonical(number) == invoice.Canonical(stored.InvoiceNo)
	switch {
	case exported && (sameNumber || stored != nil && invoice.Corrupted(number)):
		return stored.InvoiceKey, nil
	case exported:
		return key, nil
	case id == "" && number == "":
		return key, errors.New("invoice_no is empty")
	case stored != nil && number != "" && !sameNumber:
		return key, fmt.Errorf("invoice_id is that of invoice %s, but invoice_no is %q", stored.InvoiceNo, number)
	}
	i, err := pr.invoices.find(InvoiceQuery{Invoice: cmp.Or(id, number), Carrier: key.Carrier, Account: r.ID(pr.account), Currency: key.Currency})
	if err != nil {
		return key, err
	}
	return i.InvoiceKey, nil
}
