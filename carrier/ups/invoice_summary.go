package ups

import (
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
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
	invoice.InvoiceLevel:      "Service Charges, Fees, On-Call Pickup, On-Call Pickup Requests",
})

// summaryColumns are the columns of the summary CSV, which has one row per shipment or correction.
type summaryColumns struct {
	account, number, date, dueDate, due, currency, tracking, pickup, charge, incentive, section sheet.Col
	references                                                                                  []sheet.Col

	totals summaryTotals
	rows   *sheet.Rows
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
		currency:   h.Optional("Invoice Currency Code", "Currency"),
		tracking:   h.Need("Tracking Number"),
		pickup:     h.Optional("Pickup Date"),
		charge:     h.Need("Billed Charge"),
		incentive:  h.Optional("Incentive Credit"),
		totals:     make(summaryTotals),
		rows:       rows,
		section:    h.Need("Invoice Section"),
		references: []sheet.Col{h.Optional("Reference No.1"), h.Optional("Reference No.2"), h.Optional("Reference No.3")},
	}
	rows.UsualDateOrder(sheet.MonthFirst)
	if err := h.Check(); err != nil {
		return err
	}
	rows.LearnMoney(c.due, c.charge, c.incentive)
	rows.LearnDays(c.date, c.pickup)
	rows.Learn(c.learnTotal)
	return rows.Each(sink, c.read)
}

func (c summaryColumns) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	if c.repeatsTotal(r) {
		return lines
	}
	due := c.due
	if r.Text(due) == "" {
		due = sheet.Constant("Amount Due", c.totals.of(r.ID(c.number)).due)
	}
	line := invoice.Line{
		Carrier:     Carrier,
		Account:     r.NeedID(c.account),
		InvoiceNo:   r.NeedID(c.number),
		InvoiceDate: r.NeedDate(c.date),
		TrackingNo:  r.ID(c.tracking),
		Reference:   r.OurReference(c.references...),
		ShipDate:    r.Date(c.pickup),
		Text:        r.Words(c.section),
		Unstated:    r.Text(due) == "",
		Summary:     true,
	}
	currency := r.CurrencyOr(c.currency, line)
	line.Amount, line.StatedCents = r.Money(c.charge, currency), r.Money(due, currency).Cents
	line.DueDate = r.DueDate(c.dueDate, line.InvoiceDate)
	if c.isTotal(r) {
		// No charge carries this total. A line of 0 keeps it, so that the invoice is reported as not adding up.
		line.Kind, line.LineNo, line.Text = invoice.InvoiceLevel, "total", "Amount Due"
		return append(lines, line)
	}
	r.NeedText(c.charge)
	section, detail, _ := strings.Cut(line.Text, "/")
	line.Kind = summarySections.Classify(detail, section)
	switch {
	case line.Kind == invoice.Adjustment && line.TrackingNo == "" && line.Reference == "":
		// Every other section says whether its rows are about shipments.
		line.Kind = invoice.InvoiceLevel
	case line.Kind == invoice.VoidCredit && line.Amount.Cents > 0:
		line.Kind = invoice.Adjustment
	case line.Kind == invoice.Freight && chargeNames.Leading(detail) == invoice.Return:
		line.Kind = invoice.Return
	case line.Kind == invoice.InvoiceLevel:
		dropFeeNumber(&line)
	}
	line.LineNo = summaryLineNo(line, summarySections.Kind(detail, section))
	incentive := c.incentiveOf(r, line)
	if incentive.Amount.Cents == 0 {
		return append(lines, line)
	}
	if line.Unstated {
		c.rows.Note("the file states no Amount Due, so Incentive Credit was deducted from Billed Charge: compare the total with the invoice")
	}
	return append(lines, line, incentive)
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
