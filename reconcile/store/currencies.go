package store

import (
	"context"
	"fmt"

	"waybill/reconcile/ingest"
)

// currenciesQuery returns the two maps of [ingest.Currencies]. It takes the most common currency of a few of each entry's labels, because
// reading all of them would be slow, and a single label may have been sold in the wrong currency.
const currenciesQuery = `
	SELECT (
		SELECT jsonb_strip_nulls(jsonb_object_agg(name, (
			SELECT mode() WITHIN GROUP (ORDER BY currency)
			FROM (SELECT currency FROM labels WHERE carrier = name ORDER BY account DESC, carrier_label_id DESC LIMIT 100) AS few
		)))
		FROM unnest($1::text[]) AS name
	), (
		SELECT jsonb_object_agg(carrier, currencies) FROM (
			SELECT carrier, jsonb_object_agg(number, currency ORDER BY cents) AS currencies FROM (
				SELECT carrier, reconcile_key(invoice_no) AS number, currency, abs(sum(cents)) AS cents
				FROM invoice_payments GROUP BY 1, 2, 3 HAVING sum(cents) <> 0
			) AS paid GROUP BY 1
		) AS by_carrier
	)`

// ReadingOptions adds to the options what the database knows about a file: where its invoices are filed, and their currency if
// it names none. The hash may be empty.
func (s *Store) ReadingOptions(ctx context.Context, o ingest.Options, sha256 string) (ingest.Options, error) {
	var names []string
	for _, e := range o.Entries {
		names = append(names, e.Name)
	}
	var c ingest.Currencies
	if err := s.db.QueryRow(ctx, currenciesQuery, names).Scan(&c.OfLabels, &c.OfPayments); err != nil {
		return o, fmt.Errorf("reading the accounts' currencies: %w", err)
	}
	o.Currencies = c
	return s.withFilings(ctx, o, sha256)
}
