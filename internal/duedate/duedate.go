// Package duedate reads the due dates of invoice files. A due date is optional, so unlike other columns
// it never causes a file or a row to be rejected.
package duedate

import (
	"waybill/reconcile/invoice"
	"waybill/reconcile/sheet"
)

// Column is [sheet.Header.Optional], but takes the first of two columns with the same name.
func Column(h *sheet.Header, name string, others ...string) sheet.Col {
	scratch := *h // The copy keeps the complaint about a repeated name.
	return scratch.Optional(name, others...)
}

// Read returns the due date, or 0 if it is empty, unreadable, ambiguous or before the invoice date.
// Do not pass the column to [sheet.Rows.LearnDays]: it must not change how the other dates are read.
func Read(r *sheet.Row, c sheet.Col, invoiced invoice.Date, layouts ...string) invoice.Date {
	scratch := *r // The copy keeps any complaint.
	if due := scratch.Date(c, layouts...); due >= invoiced {
		return due
	}
	return 0
}
