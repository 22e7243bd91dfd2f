package records

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"
	"uuid"

	"waybill/carrier/trackingno"
	"waybill/internal/bykey"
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
	matches, indexed := q.partialMatch()
	// A stale row may name an earlier carrier choice. The concatenations keep Postgres from reading a whole shop's or account's index.
	matches += ` AND @shop IN ('', shop || '') AND (stale OR @account IN ('', carrier || ''))`
	if limit <= windowSize {
		// Exact matches may lie beyond the window, so they do not count towards a full page.
		recent := q.window(matches)
		if ids, err := s.run(ctx, q, recent); err != nil {
			return nil, err
		} else if len(ids) == limit {
			return s.run(ctx, q, exact, recent)
		}
	}
	return s.run(ctx, q, exact, `SELECT created_at, intent_id FROM order_search WHERE `+indexed+` AND `+matches+` OFFSET 0`)
}

// partialMatch returns the condition on a row of order_search, and a wider one for the trigram index. The text must occur within
// one field, or each of its words must begin a word of the recipient.
func (q filterSQL) partialMatch() (condition, indexed string) {
	folded, words := fold(q.Text), foldWords(q.Text)
	q.args["folded"], q.args["trigrams"] = folded, trigrams(folded)
	condition, indexed = `strpos(identifiers, @folded) > 0`, `trigrams @> @trigrams::smallint[]`
	if !q.SearchPersonal {
		return condition, indexed
	}
	condition += ` OR strpos(personal, @folded) > 0`
	if len(words) < 2 {
		return `(` + condition + `)`, indexed
	}
	if keys := trigrams(words...); len(keys) > 0 {
		q.args["trigrams"] = keys
	} else { // Words as short as those of "Wu Li" have no trigram, but the name has, in either order.
		slices.Reverse(words)
		q.args["reversed"], indexed = trigrams(strings.Join(words, "")), `(`+indexed+` OR trigrams @> @reversed::smallint[])`
	}
	for i, word := range words {
		words[i] = "% " + word + "%" // A folded word has no wildcard.
	}
	q.args["words"] = words
	return `(` + condition + ` OR personal_words LIKE ALL (@words))`, indexed
}

// PieceNo returns the piece of an intent's label that a scanned barcode or a tracking number names. It is 0 for any other text,
// and for a label of one piece.
func (s Store) PieceNo(ctx context.Context, intentID uuid.UUID, text string) (no int, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT coalesce(min(piece_no + 0), 0) FROM label_pieces
		WHERE label_id = (SELECT label_id FROM label_intents WHERE intent_id = $1) AND tracking_no || '' = ANY ($2)`,
		intentID, append(trackingno.Candidates(text), text)).Scan(&no)
	return no, err
}

// maxShops bounds the shops that [Store.Shop] compares.
const maxShops = 10_000

// Shop returns the name of the shop that a user has typed, which may differ in case. An unknown name is returned as it is.
func (s Store) Shop(ctx context.Context, typed string) (string, error) {
	if typed == "" {
		return "", nil
	}
	// Each step takes the next name from the index. An exact match needs no step.
	next := `SELECT shop FROM label_intents WHERE ` + bykey.Listed("shop") + ` <> '' AND ` + bykey.Listed("shop")
	var shops []string
	err := bykey.InOrder(s.DB).QueryRow(ctx, `
		WITH RECURSIVE shops (name) AS (
			SELECT ''::text WHERE (`+next+` >= $1 ORDER BY `+bykey.Listed("shop")+` LIMIT 1) IS DISTINCT FROM $1
			UNION ALL SELECT (`+next+` > name ORDER BY `+bykey.Listed("shop")+` LIMIT 1) FROM shops WHERE name IS NOT NULL
		)
		SELECT ARRAY(SELECT name FROM shops WHERE name <> '' LIMIT $2)`, typed, maxShops).Scan(&shops)
	if i := slices.IndexFunc(shops, func(name string) bool { return strings.EqualFold(name, typed) }); i >= 0 {
		return shops[i], err
	}
	return typed, err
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
