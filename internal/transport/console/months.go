package console

import (
	"cmp"

	books "waybill/internal/finance"
)

// monthRoutes are the pages for month end.
func (c *Console) monthRoutes() []route {
	return []route{
		{get, "/months", viewer, c.listMonths, false},
		{get, "/months/preview", viewer, c.previewMonth, true},
		{get, "/months/{month}", viewer, c.showMonth, false},
		{post, "/months/{month}", finance, c.once(c.closeMonth), true},
		{get, "/months/{month}/journal.csv", finance, c.exportJournal, true},
	}
}

func (c *Console) listMonths(r *request) error {
	closed, closedErr := c.Books.ClosedMonths(r.Context())
	accruals, err := c.accrualForm(r)
	if err := cmp.Or(closedErr, err); err != nil {
		return err
	}
	next := r.lastMonth()
	if len(closed) > 0 {
		next = closed[0].Month.Next()
	}
	return c.render(r, "months", "Months", data{"Closed": closed, "Next": next, "Accruals": accruals})
}

func (c *Console) previewMonth(r *request) error {
	month, err := books.ParseMonth(r.field("month"))
	if err != nil {
		return err
	}
	journal, err := c.Books.Preview(r.Context(), month)
	if err != nil {
		return err
	}
	if journal.Closed != nil {
		return r.redirect(root + "/months/" + journal.Month.String())
	}
	exposures, exposuresErr := c.Finance.Exposures(r.Context())
	closed, err := c.Books.ClosedMonths(r.Context())
	if err := cmp.Or(exposuresErr, err); err != nil {
		return err
	}
	var toReview int64
	for _, e := range exposures {
		toReview += e.Findings
	}
	return c.render(r, "closing", "Preview of "+monthName(journal.Month), data{
		"J": journal, "Ledgers": byCurrency(journal.Balances), "ToReview": toReview, "Seen": journal.Digest(), "First": len(closed) == 0,
		// On its last day for the user, a month may have ended in the carriers' time zones. Books.Close decides.
		"Closable": journal.Month.LastDay() <= r.today(),
	})
}

// byCurrency splits balances, which are sorted by currency, into one list for each.
func byCurrency(balances []books.LedgerBalance) (groups [][]books.LedgerBalance) {
	for i, b := range balances {
		if i == 0 || b.Currency != balances[i-1].Currency {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], b)
	}
	return groups
}

func (c *Console) closeMonth(r *request) (string, error) {
	if r.field("confirm") == "" {
		return "", invalid("Closing a month is permanent. Tick the box to confirm it.")
	}
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return "", err
	}
	journal, changed, err := c.Books.CloseAsPreviewed(r.Context(), month, r.field("seen"), r.signature())
	switch {
	case err != nil:
		return "", err
	case !changed:
		return monthName(journal.Month) + " was already closed by " + journal.Closed.Actor + ".", nil
	}
	return "Closed " + monthName(journal.Month) + ".", nil
}

// journal returns the journal of the closed month that the path names.
func (c *Console) journal(r *request) (books.Journal, error) {
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return books.Journal{}, errNotFound
	}
	return c.Books.Journal(r.Context(), month)
}

func (c *Console) showMonth(r *request) error {
	journal, err := c.journal(r)
	if err != nil {
		return err
	}
	return c.render(r, "month", monthName(journal.Month), data{"J": journal, "Ledgers": byCurrency(journal.Balances)})
}

func (c *Console) exportJournal(r *request) error {
	journal, err := c.journal(r)
	if err != nil {
		return err
	}
	return r.download("journal-"+journal.Month.String()+".csv", journal.WriteCSV)
}
