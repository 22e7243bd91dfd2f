package shipengine

import (
	"cmp"
	"io"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// Adjustments is the dialect of ShipEngine's nightly adjustment reports. They list corrections
// only; postage comes from a transaction export read with a column map.
type Adjustments struct{}

var _ invoice.Dialect = Adjustments{}

// Name is "shipengine-adjustments".
func (Adjustments) Name() string { return "shipengine-adjustments" }

// Detect implements [invoice.Dialect].
func (Adjustments) Detect(head []byte) bool {
	return sheet.Head(head).Has("TransactionID", "AdjustmentAmount", "AdjustmentDate")
}

// Read implements [invoice.Dialect].
func (Adjustments) Read(r io.Reader, sink invoice.Sink) error {
	rows, h, err := sheet.OpenNamed(r)
	if err != nil {
		return err
	}
	id, adjustment := h.Need("TransactionID"), h.Optional("AdjustmentID")
	amount, date := h.Need("AdjustmentAmount"), h.Need("AdjustmentDate")
	tracking, reason := h.Need("TrackingNumber", "ActualTrackingNumber"), h.Optional("ReasonCode")
	if err := h.Check(); err != nil {
		return err
	}
	rows.LearnMoney(amount)
	rows.LearnDays(date)
	return rows.Each(sink, func(row *sheet.Row, lines []invoice.Line) []invoice.Line {
		day, kind := row.NeedDate(date), invoice.TaxKind(row.Words(reason))
		if kind == invoice.Unknown {
			kind = invoice.Adjustment
		}
		line := invoice.Line{
			Carrier: "shipengine", Account: "shipengine", InvoiceNo: "adjustments-" + day.String(), InvoiceDate: day,
			LineNo: cmp.Or(row.ID(adjustment), row.NeedID(id)), Kind: kind, Correction: kind == invoice.Adjustment,
			TrackingNo: row.NeedID(tracking), Text: "adjustment " + row.Words(reason),
			Unstated: true, Origin: invoice.Feed,
		}
		line.Amount = row.NeedMoney(amount, row.CurrencyOr(sheet.Col{}, line))
		return append(lines, line)
	})
}
