package ups

import (
	"cmp"
	"strings"

	"waybill/reconcile/invoice"
	"waybill/reconcile/sheet"
)

// summarySections classify the rows of the summary CSV by the parts of their Invoice Section.
var summarySections = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Freight:           "Outbound, Inbound, Worldwide Service, UPS Returns, Packages Delivered but not Previously Billed",
	invoice.Weight:            "Shipping Charge Corrections",
	invoice.AddressCorrection: "Address Corrections",
	invoice.Adjustment:        "Adjustments & Other Charges, Adjustments",
	invoice.VoidCredit:        "Void Credits, Voids",
	invoice.ServiceCredit:     "Guaranteed Service Refunds",
	invoice.Chargeback:        "Chargebacks",
	invoice.InvoiceLevel:      "Service Charges, Fees",
})

// summaryColumns are the columns of the summary CSV, which has one row per shipment or correction.
type summaryColumns struct {
	account, number, date, dueDate, due, currency, tracking, pickup, charge, section sheet.Col
	references                                                                       []sheet.Col
}

func isSummary(fields []string) bool {
	return sheet.NewHeader(fields).Has("Billed Charge", "Invoice Section")
}

func readSummary(rows *sheet.Rows, sink invoice.Sink) error {
	h, err := rows.Header()
	if err != nil {
		return err
	}
	c := summaryColumns{
		account:    h.Account("Account Number"),
		number:     h.Need("Invoice Number"),
		date:       h.Need("Invoice Date"),
		dueDate:    h.DueDate("Invoice Due Date"),
		due:        h.Optional("Amount Due"),
		currency:   cmp.Or(h.Optional("Invoice Currency Code", "Currency"), sheet.Constant("Currency", "USD")),
		tracking:   h.Need("Tracking Number"),
		pickup:     h.Optional("Pickup Date"),
		charge:     h.Need("Billed Charge"),
		section:    h.Need("Invoice Section"),
		references: []sheet.Col{h.Optional("Reference No.1"), h.Optional("Reference No.2"), h.Optional("Reference No.3")},
	}
	rows.UsualDateOrder(sheet.MonthFirst)
	if err := cmp.Or(h.Check(), rows.LearnMoney(c.due, c.charge), rows.LearnDays(c.date, c.pickup)); err != nil {
		return err
	}
	return rows.Each(sink, c.read)
}

func (c summaryColumns) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	currency := r.Currency(c.currency)
	line := invoice.Line{
		Carrier:     Carrier,
		Account:     r.NeedID(c.account),
		InvoiceNo:   r.NeedID(c.number),
		InvoiceDate: r.NeedDate(c.date),
		TrackingNo:  r.ID(c.tracking),
		Reference:   r.OurReference(c.references...),
		ShipDate:    r.Date(c.pickup),
		Text:        r.Words(c.section),
		Amount:      r.NeedMoney(c.charge, currency),
		StatedCents: r.Money(c.due, currency).Cents,
		Unstated:    r.Text(c.due) == "",
	}
	line.DueDate = r.DueDate(c.dueDate, line.InvoiceDate)
	section, detail, _ := strings.Cut(line.Text, "/")
	line.Kind = summarySections.Classify(detail, section)
	switch {
	case line.Kind == invoice.Adjustment && line.TrackingNo == "" && line.Reference == "":
		// Every other section says whether its rows are about shipments.
		line.Kind = invoice.InvoiceLevel
	case line.Kind == invoice.VoidCredit && line.Amount.Cents > 0:
		line.Kind = invoice.Adjustment
	}
	line.LineNo = summaryLineNo(line, summarySections.Kind(detail, section))
	return append(lines, line)
}

// summaryLineNo names a row by the kind of its section. The name identifies stored rows and their findings, so
// it must not change when the row's classification does.
func summaryLineNo(line invoice.Line, section invoice.Kind) string {
	switch {
	case line.TrackingNo == "" && section != invoice.Unknown:
		section = invoice.InvoiceLevel
	case section == invoice.VoidCredit && line.Amount.Cents > 0:
		section = invoice.Adjustment
	}
	return string(section)
}
