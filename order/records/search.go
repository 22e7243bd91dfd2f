package records

import (
	"context"
	"unicode/utf8"
	"uuid"

	"waybill/reconcile"
)

// windowSize is the number of rows that a search reads in order before it uses the trigram index. That index
// returns all matches unsorted, which is slow for the common text that fills a page within the window.
const windowSize = 10_000

// Searchable reports whether a text is long enough for a partial search.
func Searchable(text string) bool { return utf8.RuneCountInString(fold(text)) >= MinPartial }

func (s Store) search(ctx context.Context, q filterSQL, limit int) ([]uuid.UUID, error) {
	exact := q.exactMatches()
	if !q.Partial || !Searchable(q.Text) {
		return s.run(ctx, q, exact)
	}
	// A stale row may name an earlier carrier choice. The concatenations keep Postgres from reading a whole shop's or account's index.
	matches := q.partialMatch() + ` AND @shop IN ('', shop || '') AND (stale OR @account IN ('', carrier || ''))`
	if limit <= windowSize {
		// Exact matches may lie beyond the window, so they do not count towards a full page.
		recent := q.window(matches)
		if ids, err := s.run(ctx, q, recent); err != nil {
			return nil, err
		} else if len(ids) == limit {
			return s.run(ctx, q, exact, recent)
		}
	}
	return s.run(ctx, q, exact, `SELECT created_at, intent_id FROM order_search WHERE trigrams @> @trigrams::smallint[] AND `+matches+` OFFSET 0`)
}

// partialMatch returns the condition on a row of order_search. The text must occur within one field, or each
// of its words must begin a word of the recipient.
func (q filterSQL) partialMatch() string {
	folded, words := fold(q.Text), foldWords(q.Text)
	q.args["folded"], q.args["trigrams"] = folded, trigrams(folded)
	condition := `strpos(identifiers, @folded) > 0`
	if !q.SearchPersonal {
		return condition
	}
	condition += ` OR strpos(personal, @folded) > 0`
	if keys := trigrams(words...); len(words) > 1 && len(keys) > 0 {
		for i, word := range words {
			words[i] = "% " + word + "%" // A folded word has no wildcard.
		}
		q.args["words"], q.args["trigrams"] = words, keys
		condition += ` OR personal_words LIKE ALL (@words)`
	}
	return `(` + condition + `)`
}

// MaxInvoices limits the invoices that a search returns.
const MaxInvoices = 10

// Invoices returns the newest carrier invoices whose number contains the text.
func (s Store) Invoices(ctx context.Context, text string) ([]reconcile.InvoiceKey, error) {
	if !Searchable(text) {
		return nil, nil
	}
	return list[reconcile.InvoiceKey](ctx, s, `
		SELECT carrier, account, invoice_no, currency FROM invoice_totals
		WHERE strpos(lower(translate(invoice_no, ' -_./#:', '')), $1) > 0
		ORDER BY invoice_date DESC, invoice_id DESC LIMIT $2`, fold(text), MaxInvoices)
}
