package finance

import (
	"context"
	"encoding/csv"
	"errors"
	"io"
	"strconv"

	"waybill/carrier"
	"waybill/internal/platform/spreadsheet"
	"waybill/reconcile/store"
)

func decimal(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal()
}

// WriteCSV writes two rows for each entry, the debit first. Amounts are never negative. The output for
// a closed month must stay the same in every release.
func (j Journal) WriteCSV(w io.Writer) error {
	text := spreadsheet.Text
	records := [][]string{{
		"date", "entry", "period", "type", "carrier", "account", "shop", "ledger_account", "ledger_code", "currency", "debit", "credit",
	}}
	for _, e := range j.Entries {
		if e.Cents < 0 {
			e.Cents, e.Debit, e.DebitCode, e.Credit, e.CreditCode = -e.Cents, e.Credit, e.CreditCode, e.Debit, e.DebitCode
		}
		row := func(account, code string, debit, credit int64) []string {
			return []string{
				j.Month.LastDay().String(), "WB-" + j.Month.String() + "-" + strconv.Itoa(e.No), string(e.Period), string(e.Type), text(e.Carrier),
				text(e.Account), text(e.Shop), account, text(code), e.Currency, decimal(debit, e.Currency), decimal(credit, e.Currency),
			}
		}
		records = append(records, row(string(e.Debit), e.DebitCode, e.Cents, 0), row(string(e.Credit), e.CreditCode, 0, e.Cents))
	}
	return csv.NewWriter(w).WriteAll(records)
}

// WriteInvoices writes invoices with their remaining balances as CSV.
func WriteInvoices(w io.Writer, invoices []store.Invoice) error {
	text := spreadsheet.Text
	records := [][]string{{
		"invoice_id", "carrier", "account", "invoice_no", "invoice_date", "due_date", "currency",
		"total", "held", "approved", "paid", "credit_applied", "to_pay", "status",
	}}
	for _, i := range invoices {
		row := []string{i.ID(), text(i.Carrier), text(i.Account), text(i.InvoiceNo), i.Date.String(), i.Due.String(), i.Currency}
		for _, cents := range []int64{i.TotalCents, i.HoldCents, i.PayCents, i.PaidCents, i.CreditAppliedCents, i.ToPayCents} {
			row = append(row, decimal(cents, i.Currency))
		}
		records = append(records, append(row, InvoiceStatus(i)))
	}
	return csv.NewWriter(w).WriteAll(records)
}

// InvoiceStatus is "withdrawn", "prepaid", "open" (something is left to pay), "credit" (the carrier owes
// money), "held" (only a held amount is left) or "settled".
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

// WriteLines writes all lines of an invoice as CSV.
func (b Books) WriteLines(ctx context.Context, w io.Writer, i store.Invoice) error {
	text, out := spreadsheet.Text, csv.NewWriter(w)
	err := out.Write([]string{"invoice_no", "file", "row", "line_no", "kind", "tracking_no", "ship_date", "description", "amount", "currency"})
	err = errors.Join(err, store.New(b.DB).EachInvoiceLine(ctx, i, func(l store.Line) error {
		return out.Write([]string{
			text(i.InvoiceNo), text(l.File), strconv.Itoa(l.Row), text(l.LineNo), string(l.Kind), text(l.TrackingNo), l.ShipDate.String(),
			text(l.Text), decimal(l.Cents, i.Currency), i.Currency,
		})
	}))
	out.Flush()
	return errors.Join(err, out.Error())
}
