package sheet

import "waybill/carrier/invoice"

// DueDate finds the column of an invoice's due date. A due date is optional, so it never causes a file to be
// rejected: unlike [Header.Optional], this takes the first of two columns with the same name.
func (h *Header) DueDate(name string, others ...string) Col {
	scratch := *h // The copy keeps the complaint about a repeated name.
	return scratch.Optional(name, others...)
}

// DueDate returns the due date, or 0 if it is empty, unreadable, ambiguous or before the invoice date.
// Only text that cannot be decoded rejects the row, because the file does state a date then.
// Do not pass the column to [Rows.LearnDays]: it must not change how the other dates are read.
func (r *Row) DueDate(c Col, invoiced invoice.Date, layouts ...string) invoice.Date {
	if invoice.Undecoded(r.raw(c)) {
		r.complainOfEncoding(c)
	}
	scratch := *r // The copy keeps any complaint.
	if due := scratch.Date(c, layouts...); due >= invoiced {
		return due
	}
	return 0
}
