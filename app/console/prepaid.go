package console

import (
	"io"
	"slices"

	"waybill/reconcile/books"
)

// showPrepaid shows one statement for each account and currency, with its latest month first.
func (c *Console) showPrepaid(r *request) error {
	months, err := c.Books.PrepaidStatement(r.Context(), "")
	if err != nil {
		return err
	}
	var statements [][]books.PrepaidMonth
	for _, m := range months {
		if m.Month == books.MonthOf(m.FirstDay) {
			statements = append(statements, nil)
		}
		last := &statements[len(statements)-1]
		*last = slices.Insert(*last, 0, m)
	}
	return c.render(r, "prepaid", "Prepaid accounts", data{"Statements": statements})
}

func (c *Console) exportPrepaid(r *request, w io.Writer) error {
	months, err := c.Books.PrepaidStatement(r.Context(), r.field("carrier"))
	if err != nil {
		return err
	}
	return books.WritePrepaid(w, months)
}
