package console

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"waybill/reconcile/books"
)

// filteredPayments returns the payments that the list's filter selects, oldest first.
func (c *Console) filteredPayments(r *request) ([]books.Payment, error) {
	from, fromErr := r.date("from")
	to, err := r.date("to")
	if err := cmp.Or(fromErr, err); err != nil {
		return nil, err
	}
	return c.Books.AllPayments(r.Context(), books.PaymentFilter{Carrier: r.field("carrier"), Reference: r.field("reference"), From: from, To: to})
}

func (c *Console) listPayments(r *request) error {
	billers, billersErr := c.Books.View().Carriers(r.Context())
	payments, err := c.filteredPayments(r)
	if err := cmp.Or(billersErr, err); err != nil {
		return err
	}
	slices.Reverse(payments)
	page, err := pageOf(r, payments, func(p books.Payment) string { return strconv.FormatInt(p.ID, 10) })
	if err != nil {
		return err
	}
	return c.render(r, "payments", "Payments", data{"Page": page, "Totals": books.SumPayments(payments), "Billers": billers})
}

func (c *Console) exportPayments(r *request, w io.Writer) error {
	payments, err := c.filteredPayments(r)
	if err != nil {
		return err
	}
	return books.WritePayments(w, payments)
}
