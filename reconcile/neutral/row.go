package neutral

import (
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// columns are where a file keeps what we read.
type columns struct {
	invoiceNo, invoiceDate, dueDate, carrier, account, currency, lineNo, kind,
	trackingNo, reference, shipDate, description, amount, total, transaction, labelID sheet.Col

	further []furtherAmount
	mapping Map
	layouts []string
}

func readColumns(h *sheet.Header, m Map) (columns, error) {
	f := finder{h, m}
	c := columns{
		invoiceDate: f.need("invoice_date"),
		dueDate:     f.dueDate(),
		carrier:     f.need("carrier"),
		account:     f.need("account"),
		currency:    f.need("currency"),
		lineNo:      f.needUnlessMapped("line_no"),
		kind:        f.need("kind"),
		trackingNo:  f.trackingNo(),
		reference:   f.optional("reference"),
		shipDate:    f.optional("ship_date"),
		description: f.optional("description"),
		amount:      f.need("amount"),
		total:       f.needUnlessMapped("invoice_total"),
		labelID:     f.optional("carrier_label_id"),
		further:     f.furtherAmounts(),
		mapping:     m,
		layouts:     m.layouts(),
	}
	// Only a map makes a file a feed: an invoice may have a column of this name too.
	if m.Columns["transaction_id"] != "" {
		c.transaction, c.total = f.need("transaction_id"), sheet.Col{}
		c.lineNo, c.invoiceNo = c.transaction, sheet.Constant("invoice_no", "transactions")
	} else {
		c.invoiceNo = f.need("invoice_no")
	}
	return c, h.Check()
}

// read makes the lines of one row, unless there is a complaint about it.
func (c columns) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	line := invoice.Line{
		InvoiceNo:   r.NeedID(c.invoiceNo),
		InvoiceDate: r.NeedDate(c.invoiceDate, c.layouts...),
		Carrier:     r.NeedID(c.carrier),
		Account:     r.NeedID(c.mapping.translated(r, "account", c.account)),
		Kind:        c.readKind(r),
		TrackingNo:  r.ID(c.trackingNo),
		Reference:   r.OurReference(c.reference),
		ShipDate:    r.Date(c.shipDate, c.layouts...),
	}
	line.Text = r.ChargeName(c.description, func(name string) invoice.Kind { return invoice.Line{Kind: line.Kind, Text: name}.CostKind() })
	line.DueDate = r.DueDate(c.dueDate, line.InvoiceDate, c.layouts...)
	line.LineNo = c.readLineNo(r, line.Kind)
	currency := r.Currency(c.mapping.translated(r, "currency", c.currency))
	line.Amount = r.Money(c.amount, currency)
	line.CarrierLabelID = r.ID(c.labelID)
	if c.transaction.Present() {
		line.Origin = invoice.Feed
		line.InvoiceNo += "-" + line.InvoiceDate.String()
	}
	if line.Unstated = !c.total.Present(); !line.Unstated {
		line.StatedCents = c.mapping.signed(r.NeedMoney(c.total, currency).Cents, "default")
	}
	for _, l := range c.readAmounts(r, line) {
		if isCredit(l.Kind) && l.Amount.Cents > 0 {
			r.Complain(invoice.FieldUnreadable, "amount",
				"a "+string(l.Kind)+" gives money back: its amount must be negative, or its kind is another")
		}
		lines = append(lines, l)
	}
	return lines
}

// readLineNo is the line's number. In a mapped file without one its kind stands in: a parcel has few lines of one
// kind, and those are counted.
func (c columns) readLineNo(r *sheet.Row, kind invoice.Kind) string {
	if !c.lineNo.Present() {
		return string(kind)
	}
	return r.NeedID(c.lineNo)
}

var kindNames = func() (names []string) {
	for _, k := range invoice.Kinds() {
		names = append(names, string(k))
	}
	return names
}()

func (c columns) readKind(r *sheet.Row) invoice.Kind {
	kind, ok := invoice.ParseKind(strings.ToLower(r.NeedText(c.mapping.translated(r, "kind", c.kind))))
	if !ok {
		r.Complain(invoice.FieldUnreadable, "kind", "this type of charge is new: say in the column map what it means")
	}
	return kind
}
