package easypost

import (
	"io"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// PaymentLog is the dialect of the report payment_log, which lists the wallet's transactions. Each day counts as one
// invoice without a stated total.
type PaymentLog struct{}

var _ invoice.Dialect = PaymentLog{}

// Name is "easypost-payments".
func (PaymentLog) Name() string { return "easypost-payments" }

// Detect recognises the report by its headings.
func (PaymentLog) Detect(head []byte) bool {
	return sheet.Head(head).Has("source_type", "target_type", "amount", "created_at")
}

// Read implements [invoice.Dialect].
func (PaymentLog) Read(r io.Reader, sink invoice.Sink) error {
	return readReport(r, sink, func(h *sheet.Header) (reader, sheet.Col, []sheet.Col) {
		p := payment{
			created:  h.Need("created_at"),
			id:       h.Need("id"),
			status:   h.Need("status"),
			source:   h.Need("source_type"),
			target:   h.Need("target_type"),
			charge:   h.Optional("charge_type"),
			amount:   h.Need("amount"),
			tracking: h.Optional("tracking_code", "tracking_number"),
			shipment: h.Optional("shipment_id"),
			other:    h.Optional("other"),
			labelFee: h.Optional("amount_label_fee"),
			postage:  h.Optional("amount_postage_fee"),
		}
		if !p.tracking.Present() && !p.shipment.Present() {
			// Without them, postage cannot be told from fees.
			h.Need("the shipment columns: export the payment log with shipment_id and tracking_code")
		}
		return p.read, p.created, []sheet.Col{p.amount}
	})
}

// payment is where a report keeps what we read.
type payment struct {
	created, id, status, source, target, charge, amount, tracking, shipment, other, labelFee, postage sheet.Col
}

// read makes the line of a movement. Amounts bear no sign: money that leaves the wallet is charged, money that
// comes into it is given back. A payment that did not go through moves nothing, and is a line of nothing.
func (p payment) read(r *sheet.Row, lines []invoice.Line) []invoice.Line {
	day := r.NeedDate(p.created)
	line := invoice.Line{
		Carrier:     invoiceCarrier,
		Account:     wallet,
		InvoiceNo:   "payments-" + day.String(),
		InvoiceDate: day,
		ShipDate:    day,
		LineNo:      r.NeedID(p.id),
		TrackingNo:  r.ID(p.tracking),
		Amount:      p.signed(r),
		Unstated:    true,
		Origin:      invoice.Feed,

		CarrierLabelID: r.ID(p.shipment),
	}
	line.Text = strings.TrimSpace(r.Words(p.charge) + " " + r.Words(p.source) + " to " + r.Words(p.target))
	line.Kind, line.Correction = p.sort(r, line.TrackingNo != "" || r.ID(p.shipment) != "", line.Amount.Cents)
	switch status := strings.ToLower(r.NeedText(p.status)); status {
	case "complete", "creditable":
	case "pending", "failure":
		line.Amount.Cents, line.Kind, line.Correction = 0, invoice.Transfer, false
		line.Text = status + " " + line.Text
	default:
		r.Complain(invoice.FieldUnreadable, "status", "status is none of pending, complete, failure, creditable")
	}
	return append(lines, p.splitFee(r, line)...)
}

// splitFee separates EasyPost's label fee from the postage, if the amount includes it.
func (p payment) splitFee(r *sheet.Row, line invoice.Line) []invoice.Line {
	if line.Kind != invoice.Freight {
		return []invoice.Line{line}
	}
	fee := line
	fee.Amount = r.Money(p.labelFee, billedIn)
	if fee.Amount.Cents <= 0 || line.Amount.Cents < fee.Amount.Cents+r.Money(p.postage, billedIn).Cents {
		return []invoice.Line{line}
	}
	fee.Kind, fee.Text = invoice.InvoiceLevel, "label fee"
	if line.Amount.Cents -= fee.Amount.Cents; line.Amount.Cents == 0 {
		return []invoice.Line{fee}
	}
	return []invoice.Line{line, fee}
}

// signed is the amount as a charge: positive out of the wallet, which the report calls user, negative into it.
func (p payment) signed(r *sheet.Row) carrier.Money {
	amount := r.NeedMoney(p.amount, billedIn)
	out, in := r.NeedText(p.source) == "user", r.NeedText(p.target) == "user"
	switch {
	case amount.Cents < 0:
		r.Complain(invoice.FieldUnreadable, "amount", "amount has a sign, which this report does not write: download it again")
	case out == in:
		r.Complain(invoice.FieldUnreadable, "source_type",
			"source_type and target_type do not say whether money left the wallet or came into it")
	case in:
		amount.Cents = -amount.Cents
	}
	return amount
}

// sort says what a movement is for. A service_fee with a shipment or with postage buys a label; any other is
// a fee. What is paid into the wallet or out of it to the bank is a transfer.
func (p payment) sort(r *sheet.Row, shipment bool, cents int64) (kind invoice.Kind, correction bool) {
	charge := strings.ToLower(r.Text(p.charge))
	switch {
	case strings.EqualFold(r.Text(p.other), "delta"):
		return invoice.Adjustment, true
	case (charge == "refund" || charge == "partial_refund") && cents <= 0:
		return invoice.VoidCredit, false
	case charge == "service_fee" && (shipment || p.hasPostage(r, cents)):
		return invoice.Freight, false
	case charge == "insurance" && shipment:
		return invoice.Accessorial, false
	case (charge == "manual_credit" || charge == "manual_debit") && shipment:
		return invoice.Adjustment, true
	}
	switch charge {
	case "service_fee", "insurance", "manual_credit", "manual_debit", "subscription":
		return invoice.InvoiceLevel, false
	case "recharge", "payment_refund", "payment_failure_deduction":
		return invoice.Transfer, false
	}
	return invoice.TaxKind(charge), false
}

// maxServiceFee is the largest amount, in cents, that is taken for a fee and not for a parcel's postage.
const maxServiceFee = 100

// hasPostage reports whether a service_fee includes postage. In a log without that column, only the amount can show it.
func (p payment) hasPostage(r *sheet.Row, cents int64) bool {
	if !p.postage.Present() {
		return cents > maxServiceFee
	}
	return r.Money(p.postage, billedIn).Cents > 0
}
