package console

import (
	"cmp"
	"slices"
	"strconv"

	"waybill/reconcile/books"
)

// monthRoutes are the pages for month end.
func (c *Console) monthRoutes() []route {
	return []route{
		{get, "/months", viewer, c.listMonths, false},
		{get, "/months/preview", viewer, c.previewMonth, true},
		{get, "/months/progress", viewer, c.showProgress, false},
		{get, "/months/{month}", viewer, c.showMonth, false},
		{post, "/months/{month}", finance, c.once(c.closeMonth), true},
		{post, "/months/{month}/reopen", finance, c.once(c.reopenMonth), false},
		{get, "/months/{month}/journal.csv", finance, c.exportJournal, true},
	}
}

func (c *Console) listMonths(r *request) error {
	closed, closedErr := c.Books.ClosedMonths(r.Context())
	reopened, reopenedErr := c.Books.ReopenedMonths(r.Context())
	accruals, err := c.accrualForm(r)
	if err := cmp.Or(closedErr, reopenedErr, err); err != nil {
		return err
	}
	next := r.lastMonth()
	if len(closed) > 0 {
		next = closed[0].Month.Next()
	} else if len(reopened) > 0 {
		next = slices.MaxFunc(reopened, func(a, b books.ClosedMonth) int { return a.Reopened.At.Compare(b.Reopened.At) }).Month
	}
	return c.render(r, "months", "Months", data{"Closed": closed, "Reopened": reopened, "Next": next, "Accruals": accruals})
}

func (c *Console) previewMonth(r *request) error {
	month, err := books.ParseMonth(r.field("month"))
	if err != nil {
		return err
	}
	journal, err := c.booksWithProgress(r).Preview(r.Context(), month)
	if err != nil {
		return err
	}
	if journal.Closed != nil {
		return r.redirect(root + "/months/" + journal.Month.String())
	}
	accounts, accountsErr := c.accrualForm(r)
	closed, err := c.Books.ClosedMonths(r.Context())
	if err := cmp.Or(accountsErr, err); err != nil {
		return err
	}
	return c.render(r, "closing", "Preview of "+monthName(journal.Month), data{
		"J": journal, "Ledgers": byCurrency(journal.Balances), "Seen": journal.Digest(), "First": len(closed) == 0, "BookZones": accounts.Zones,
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
		return "", invalid("Tick the box to confirm that you have checked the figures and the checklist.")
	}
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return "", err
	}
	journal, changed, err := c.booksWithProgress(r).Close(r.Context(), month, r.signature(), books.AsPreviewed(r.field("seen")))
	switch {
	case err != nil:
		return "", err
	case !changed:
		return monthName(journal.Month) + " was already closed by " + journal.Closed.Actor + ".", nil
	}
	return "Closed " + monthName(journal.Month) + ".", nil
}

func (c *Console) reopenMonth(r *request) (string, error) {
	month, monthErr := books.ParseMonth(r.PathValue("month"))
	revision, err := r.ordinal("revision")
	if err := cmp.Or(monthErr, err); err != nil {
		return "", err
	}
	closed, changed, err := c.Books.Reopen(r.Context(), month, revision, r.signature())
	switch {
	case err != nil:
		return "", err
	case !changed:
		return "That close of " + monthName(month) + " was already reopened by " + closed.Reopened.Actor + ".", nil
	}
	return "Reopened " + monthName(month) + ".", nil
}

// ordinal reads a field that counts from 1. It returns 0 for an empty field.
func (r *request) ordinal(name string) (int, error) {
	n, err := strconv.Atoi(r.field(name))
	if r.field(name) != "" && (err != nil || n < 1) {
		return 0, invalid("The %s must be a whole number, 1 or more.", name)
	}
	return n, nil
}

// journal returns a journal of the month that the path names. Revision 0 is the close that is in force.
func (c *Console) journal(r *request, revision int) (books.Journal, error) {
	month, err := books.ParseMonth(r.PathValue("month"))
	if err != nil {
		return books.Journal{}, errNotFound
	}
	return c.Books.Journal(r.Context(), month, revision)
}

func (c *Console) showMonth(r *request) error {
	journal, journalErr := c.journal(r, 0)
	closed, err := c.Books.ClosedMonths(r.Context())
	accounts, accountsErr := c.accrualForm(r)
	if err := cmp.Or(journalErr, err, accountsErr); err != nil {
		return err
	}
	return c.render(r, "month", monthName(journal.Month), data{
		"J": journal, "Ledgers": byCurrency(journal.Balances), "Latest": len(closed) > 0 && closed[0].Month == journal.Month,
		"TaxRate": books.DefaultTaxRate, "BookZones": accounts.Zones,
	})
}

func (c *Console) exportJournal(r *request) error {
	revision, revisionErr := r.ordinal("revision")
	part, err := r.ordinal("part")
	if err := cmp.Or(revisionErr, err); err != nil {
		return err
	}
	journal, err := c.journal(r, revision)
	if err != nil {
		return err
	}
	options := books.ExportOptions{
		Preset: r.field("preset"), Detail: r.field("detail") != "", CurrentCodes: r.field("current_codes") != "", Currency: r.field("currency"), Part: part,
	}
	if options.Preset == "xero" { // The form always sends the tax rate.
		options.TaxRate = r.field("tax_rate")
	}
	file, err := c.Books.Export(r.Context(), journal, options)
	if err != nil {
		return err
	}
	return r.download(file.Name, file.WriteCSV)
}
