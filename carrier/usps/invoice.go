package usps

import (
	"io"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/carrier/trackingno"
)

// invoiceCarrier is how labels and invoice lines name the Postal Service.
const invoiceCarrier = "usps"

// Transactions is the dialect of exports from the Enterprise Payment System (EPS). Each day of an account counts as one
// invoice without a stated total. Transactions are not grouped by bank withdrawal, because an early export does not name
// the withdrawal yet, and a transaction would then be on two invoices.
type Transactions struct{}

var _ invoice.Dialect = Transactions{}

// Name is "usps-eps".
func (Transactions) Name() string { return "usps-eps" }

// Detect recognises the file by its headings.
func (Transactions) Detect(head []byte) bool {
	h := sheet.Head(head)
	return h.Has("EPS Transaction ID", "Transaction Type", "Transaction Amount") || h.Has("epsTranId", "tranType", "tranAmt")
}

// transactions is where a file keeps what we read.
type transactions struct {
	account, id, amount, date, kind, pic, reference1, reference2, dispute, postage, reason sheet.Col

	// parcels has the first parcel of each recent transaction that was read without postage.
	parcels map[string]string
}

// Read implements [invoice.Dialect].
func (Transactions) Read(r io.Reader, sink invoice.Sink) error {
	rows, h, err := sheet.OpenNamed(r)
	if err != nil {
		return err
	}
	t := transactions{
		account:    h.Account("EPS Account #", "EPS Account Number", "epsAcctNum"),
		id:         h.Need("EPS Transaction ID", "epsTranId"),
		amount:     h.Need("Transaction Amount", "tranAmt"),
		date:       h.Need("Transaction Date/Time", "Transaction Date", "tranDate"),
		kind:       h.Need("Transaction Type", "tranType"),
		pic:        h.Need("Package Identification Code (PIC)", "Package Identification Code", "PIC"),
		reference1: h.Optional("Cust Ref Num1", "custRefNum1"),
		reference2: h.Optional("Cust Ref Num2", "custRefNum2"),
		dispute:    h.Optional("Dispute ID", "disputeId"),
		postage:    h.Optional("Postage"),
		reason:     h.Optional("Reason", "assessmentType"),
		parcels:    make(map[string]string),
	}
	if err := h.Check(); err != nil {
		return err
	}
	rows.Sign("$")
	rows.UsualDateOrder(sheet.MonthFirst)
	rows.LearnMoney(t.amount, t.postage)
	rows.LearnDays(t.date)
	return rows.Each(sink, t.read)
}

// read makes a line of a transaction.
func (t transactions) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	day := r.NeedDate(t.date)
	line := invoice.Line{
		Carrier:     invoiceCarrier,
		Account:     r.NeedID(t.account),
		InvoiceNo:   "transactions-" + day.String(),
		InvoiceDate: day,
		ShipDate:    day,
		LineNo:      r.NeedID(t.id),
		TrackingNo:  trackingno.WithoutRouting(r.ID(t.pic)),
		Reference:   r.OurReference(t.reference1, t.reference2),
		Text:        r.Words(t.kind),
		Amount:      r.NeedMoney(t.amount, "USD"),
		Unstated:    true,
		Origin:      invoice.Feed,
	}
	line.Amount.Cents = t.share(r, line)
	sortTransaction(r, &line, r.ID(t.dispute) != "")
	if line.Kind == invoice.VoidCredit && t.hasReason(r, "POSTAGEDELTA") { // It corrects a weight or a zone.
		line.Kind, line.Correction = invoice.Adjustment, true
	}
	return append(lines, line)
}

func (t transactions) hasReason(r *sheet.Row, word string) bool {
	return strings.Contains(strings.ToUpper(r.Text(t.reason)), word)
}

// maxRemembered bounds the memory of [transactions.parcels].
const maxRemembered = 100_000

// share returns a row's part of its transaction. A transaction for several parcels has a row for each, and repeats its whole
// amount on all of them.
func (t transactions) share(r *sheet.Row, line invoice.Line) int64 {
	switch postage := r.Money(t.postage, "USD").Cents; {
	case line.Amount.Cents == 0:
		return 0
	case postage > 0 && line.Amount.Cents < 0:
		return -postage
	case postage != 0, r.Text(t.postage) != "" && t.hasReason(r, "AGGREGATED"):
		return postage
	}
	if len(t.parcels) == maxRemembered {
		clear(t.parcels)
	}
	key := line.Account + " " + line.LineNo + " " + line.Amount.Decimal()
	first, seen := t.parcels[key]
	if !seen {
		t.parcels[key] = strings.Clone(line.TrackingNo)
	}
	if seen && first != line.TrackingNo || t.postage.Present() && t.hasReason(r, "AGGREGATED") {
		r.Complain(invoice.FieldMissing, "Postage",
			"the transaction combines parcels, but this row has no postage of its own: export the transactions again with the column Postage")
	}
	return line.Amount.Cents
}

var transactionTypes = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Freight:      "Label Purchase, Purchase",
	invoice.VoidCredit:   "Label Refund, Refund, Postage Refund",
	invoice.Adjustment:   "Adjustment, Postage Adjustment, Label Adjustment, APV Adjustment, Postage Due, Correction, Postage Correction",
	invoice.InvoiceLevel: "SCAN Form, SCAN Form Used, Fee, Account Fee, Annual Fee, Permit Fee, Service Fee",
	invoice.Transfer:     "Deposit, ACH Deposit, Check Deposit, Wire Deposit, Transfer, Funds Transfer, Transfer In, Transfer Out, Withdrawal",
})

// sortTransaction sets the kind of a line. The type decides the sign of a refund, because exports
// print refunds both with and without a minus.
func sortTransaction(r *sheet.Row, line *invoice.Line, disputed bool) {
	line.Kind = transactionTypes.Classify(line.Text)
	switch {
	case line.Text == "":
		r.Complain(invoice.FieldMissing, "Transaction Type", "Transaction Type is empty")
	case line.Kind == invoice.VoidCredit && line.Amount.Cents > 0:
		line.Amount.Cents = -line.Amount.Cents
		line.Text += " (printed without a minus)"
	case line.Kind == invoice.Freight && line.Amount.Cents < 0:
		r.Complain(invoice.FieldUnreadable, "Transaction Amount",
			"a purchase has a negative amount: ask the Postal Service which way the money went")
	case line.Kind == invoice.Adjustment, line.Kind == invoice.Unknown && disputed:
		line.Kind, line.Correction = invoice.Adjustment, true
	}
}
