package console

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"

	books "waybill/internal/finance"
)

var errNeedsDirectConnection = fail(http.StatusConflict, "Previewing and closing a month need a direct database connection, "+
	"but this console uses a transaction pooler. Ask an operator to run `waybill reconcile close`.")

// lastMonth is the latest month that has ended in UTC.
func (c *Console) lastMonth() books.Month {
	return books.MonthOf(books.MonthOf(c.today()).FirstDay() - 1)
}

func (c *Console) listMonths(r *request) error {
	closed, closedErr := c.Books.ClosedMonths(r.Context())
	accruals, err := c.accrualForm(r)
	if err := cmp.Or(closedErr, err); err != nil {
		return err
	}
	next, unavailable := c.lastMonth(), ""
	if len(closed) > 0 {
		next = closed[0].Month.Next()
	}
	if c.Books.Evaluator == nil {
		unavailable = errNeedsDirectConnection.Error()
	}
	return c.render(r, "months", "Months", data{"Closed": closed, "Next": next, "Unavailable": unavailable, "Accruals": accruals})
}

// preview returns the journal that closing the month would freeze, or the frozen one.
func (c *Console) preview(r *request, text string) (books.Journal, error) {
	month, err := books.ParseMonth(text)
	switch {
	case err != nil:
		return books.Journal{}, err
	case c.Books.Evaluator == nil:
		return books.Journal{}, errNeedsDirectConnection
	}
	return c.Books.Preview(r.Context(), month)
}

func (c *Console) previewMonth(r *request) error {
	journal, err := c.preview(r, r.field("month"))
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
		"J": journal, "Ledgers": byCurrency(journal.Balances), "ToReview": toReview, "Seen": fingerprint(journal), "First": len(closed) == 0,
		// On its last day in UTC, a month may have ended in the carriers' time zones. Books.Close decides.
		"Closable": journal.Month.LastDay() <= c.today(),
	})
}

// fingerprint identifies a journal's entries, so that a month is closed only with the figures that the user saw.
func fingerprint(j books.Journal) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %#v", j.Month, j.Entries)))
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
	journal, err := c.preview(r, r.PathValue("month"))
	if err != nil {
		return "", err
	}
	if journal.Closed == nil && fingerprint(journal) != r.field("seen") {
		return "", fail(http.StatusConflict, "The figures changed after you loaded the preview, so the month was not closed. Preview it again.")
	}
	journal, changed, err := c.Books.Close(r.Context(), journal.Month, r.signature())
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
