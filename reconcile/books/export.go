package books

import (
	"context"
	"encoding/csv"
	"errors"
	"io"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/internal/spreadsheet"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

func decimal(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal()
}

// WriteInvoices writes invoices with their remaining balances and the codes of their warnings as CSV.
func WriteInvoices(w io.Writer, list InvoiceList) error {
	text := spreadsheet.Text
	records := [][]string{{
		"invoice_id", "carrier", "account", "invoice_no", "invoice_date", "due_date", "currency",
		"total", "held", "approved", "paid", "credit_applied", "to_pay", "status", "warnings",
	}}
	for _, i := range list.Items {
		row := []string{i.ID(), text(i.Carrier), text(i.Account), text(i.InvoiceNo), i.Date.String(), i.Due.String(), i.Currency}
		for _, cents := range []int64{i.TotalCents, i.HoldCents, i.PayCents, i.PaidCents, i.CreditAppliedCents, i.ToPayCents} {
			row = append(row, decimal(cents, i.Currency))
		}
		records = append(records, append(row, InvoiceStatus(i), strings.Join(list.Caveats.For(i.InvoiceKey, i.Prepaid).Codes(), " ")))
	}
	return csv.NewWriter(w).WriteAll(records)
}

// InvoiceStatus is "withdrawn", "prepaid", "open" (something is left to pay), "credit" (the carrier owes
// money), "held" (only a held amount is left, which may have been paid) or "settled".
func InvoiceStatus(i store.Invoice) string {
	switch {
	case i.Withdrawn:
		return "withdrawn"
	case i.Prepaid:
		return "prepaid"
	case i.ToPayCents > 0:
		return "open"
	case i.ToPayCents < 0:
		return "credit"
	case i.HoldCents > 0:
		return "held"
	}
	return "settled"
}

// WriteLines writes all lines of an invoice as CSV, each with the label that it matches.
func (b Books) WriteLines(ctx context.Context, w io.Writer, i store.Invoice) error {
	text, out := spreadsheet.Text, csv.NewWriter(w)
	err := out.Write([]string{
		"invoice_no", "file", "row", "line_no", "kind", "tracking_no", "ship_date", "description", "amount", "currency", "shop", "caller_id", "order_id", "label_id",
	})
	err = errors.Join(err, store.New(b.DB).EachMatchedLine(ctx, i, func(l store.Line, label reconcile.Label) error {
		return out.Write([]string{
			text(i.InvoiceNo), text(l.File), strconv.Itoa(l.Row), text(l.LineNo), string(l.Kind), text(l.TrackingNo), l.ShipDate.String(),
			text(l.Text), decimal(l.Cents, i.Currency), i.Currency, text(label.Shop), text(label.CallerID), text(label.OrderText), label.LabelID,
		})
	}))
	out.Flush()
	return errors.Join(err, out.Error())
}
