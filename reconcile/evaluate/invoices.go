package evaluate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// resolve decides which copies of each invoice count.
func (e *evaluation) resolve(ctx context.Context) (err error) {
	var c reconcile.Copy
	selected := columns.List{
		columns.Read("invoice_id", &c.ID),
		columns.Read("coalesce(file_id, 0)", &c.FileID),
		columns.Read("coalesce(f.name, '')", &c.File),
		columns.Read("i.carrier", &c.Carrier),
		columns.Read("account", &c.Account),
		columns.Read("invoice_no", &c.InvoiceNo),
		columns.Read("currency", &c.Currency),
		columns.Read("invoice_date", record.Date(&c.Date)),
		columns.Read("coalesce(stated_cents, 0)", &c.StatedCents),
		columns.Read("stated_cents IS NULL", &c.Unstated),
		columns.Read("contradicts", &c.Contradicts),
		columns.Read("i.lines", &c.Lines.Count),
		columns.Read("cents", &c.Lines.Cents),
		columns.Read("informative_lines", &c.Informative.Count),
		columns.Read("informative_cents", &c.Informative.Cents),
		columns.Read("digests", &c.Digests),
		columns.Read("content", &c.Content),
		columns.Read("fingerprint", &c.Fingerprint),
		columns.Read("preferred", &c.Preferred),
		columns.Read("origin", &c.Origin),
		columns.Read("i.first_as_of", record.Date(&c.Received)),
		columns.Read("due_date", record.Date(&c.Due)),
		columns.Read("split_part(coalesce(f.options, ''), ' ', 1)", &c.Reader),
	}
	rows, _ := e.tx.Query(ctx, `
		SELECT `+selected.SQL()+`
		FROM invoices i LEFT JOIN invoice_files f USING (file_id)
		WHERE i.carrier = ANY ($1) AND NOT i.superseded AND coalesce(f.sha256, '') NOT IN `+record.Withdrawn+`
			-- An earlier release stored an invoice in parts as one copy.
			AND (cardinality(digests) <= 1 OR NOT EXISTS (
				SELECT FROM invoice_files w
				WHERE w.sha256 IN `+record.Withdrawn+`
					AND EXISTS (SELECT FROM invoice_lines s WHERE s.invoice_id = i.invoice_id AND s.file_id = w.file_id OFFSET 0)
			))
		ORDER BY invoice_id`, e.partners.Billers)
	e.copies, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (*reconcile.Copy, error) {
		err := selected.Scan(row)
		return new(c), err
	})
	if err != nil {
		return fmt.Errorf("reading invoices: %w", err)
	}
	filedTwice, err := e.joinCopies(ctx)
	if err == nil {
		err = e.preferPaid(ctx)
	}
	if err != nil {
		return err
	}
	resolver := reconcile.Resolver{
		AsOf: e.AsOf, RoundingCents: e.Rules.RoundingMinor, Choices: make(map[int64]int),
		Merge: func(parts []*reconcile.Copy) (reconcile.Union, error) { return e.merge(ctx, parts) },
	}
	var content int64
	var rank int
	err = e.each(ctx, `
		SELECT digest, CASE WHEN accepted THEN row_number() OVER (ORDER BY decided_at) ELSE -1 END
		FROM invoice_contents WHERE carrier = ANY (@billers) ORDER BY decided_at`,
		[]any{&content, &rank}, func() { resolver.Choices[content] = rank })
	if err == nil {
		e.resolved, err = resolver.Resolve(e.copies)
	}
	e.resolved.Findings = append(e.resolved.Findings, filedTwice...)
	e.listOwn()
	return err
}

// reusedQuery lists the copies whose invoice number occurs with several dates, and whether each has the date of the invoice that
// was paid. Without a payment, the earliest date counts if the dates are too far apart for a correction.
const reusedQuery = `
	SELECT invoice_id, invoice_date = first_value(invoice_date) OVER (
		PARTITION BY ids ORDER BY coalesce(stated_cents, cents) <> paid, invoice_date > paid_on, CASE WHEN paid <> 0 THEN invoice_id END, invoice_date)
	FROM (
		SELECT carrier, reconcile_key(account) AS account, reconcile_key(invoice_no) AS number, array_agg(invoice_id) AS ids,
			max(invoice_date) - min(invoice_date) AS days
		FROM invoices WHERE carrier = ANY (@billers) AND NOT superseded AND origin = ''
		GROUP BY 1, 2, 3, currency HAVING max(invoice_date) > min(invoice_date)
	) AS r
	JOIN invoices ON invoice_id = ANY (ids)
	CROSS JOIN LATERAL (
		SELECT min(paid_on) AS paid_on, sum(p.cents) AS paid FROM invoice_payments p
		WHERE (p.carrier, reconcile_key(p.invoice_no), reconcile_key(p.account)) = (r.carrier, r.number, r.account)
	) AS p
	WHERE paid <> 0 OR days > 90`

// preferPaid keeps an invoice in force when another with its number arrives.
func (e *evaluation) preferPaid(ctx context.Context) error {
	var id int64
	var paid bool
	return e.each(ctx, reusedQuery, []any{&id, &paid}, func() {
		if at := slices.IndexFunc(e.copies, func(c *reconcile.Copy) bool { return c.ID == id }); at >= 0 {
			e.copies[at].Preferred = paid
		}
	})
}

// mergeQuery finds the rows that several copies share, unless that is cached. A feed's row is
// identified by its transaction id, and the largest amount wins, so that a completed payment
// replaces a pending one. An invoice's row is identified by its content. Equal rows within one
// copy are numbered and all count.
const mergeQuery = `
	WITH source_rows AS (
		SELECT invoice_id, row_no, count(*) AS lines, sum(cents) AS cents, max(tracking_no) AS tracking_no,
			count(*) FILTER (WHERE informative) AS informative_lines,
			coalesce(sum(cents) FILTER (WHERE informative), 0) AS informative_cents,
			CASE WHEN $3 THEN min(reconcile_key(line_no))
			ELSE sum(hashtextextended(concat_ws(' ', reconcile_key(tracking_no), reconcile_key(line_no), cents), 0))::text
			END COLLATE "C" AS identity
		FROM {lines} AS s
		WHERE invoice_id = ANY ($2) AND NOT EXISTS (SELECT FROM reconcile_merges WHERE merge_key = $1)
		GROUP BY invoice_id, row_no
	), parcel_rows AS (
		-- A transaction for several parcels has a row for each.
		SELECT *, CASE WHEN min(nullif(tracking_no, '')) OVER same <> max(tracking_no) OVER same THEN reconcile_key(tracking_no) END AS parcel
		FROM source_rows WINDOW same AS (PARTITION BY identity)
	), ranked AS (
		SELECT *, (row_number() OVER same = 1)::integer AS counts, cents NOT IN (0, lag(cents, 1, cents) OVER same) AS conflict
		FROM (SELECT *, row_number() OVER (PARTITION BY identity, parcel, invoice_id ORDER BY abs(cents) DESC, row_no) AS nth FROM parcel_rows) AS r
		WINDOW same AS (
			PARTITION BY identity, parcel, nth
			ORDER BY abs(cents) DESC, cents DESC, lines DESC, tracking_no DESC,
				CASE WHEN $3 THEN invoice_id ELSE array_position($2, invoice_id) END
		)
	), added AS (
		INSERT INTO reconcile_merges
		SELECT $1, invoice_id, array_agg(row_no) FILTER (WHERE counts = 0), sum(counts * (lines - informative_lines)),
			sum(counts * (cents - informative_cents)), sum(counts * informative_lines), sum(counts * informative_cents),
			count(*) FILTER (WHERE conflict)
		FROM ranked GROUP BY invoice_id
		RETURNING *
	)
	SELECT sum(lines), sum(cents), sum(informative_lines), sum(informative_cents), sum(conflicts)
	FROM (TABLE added UNION ALL SELECT * FROM reconcile_merges WHERE merge_key = $1) AS parts`

func (e *evaluation) merge(ctx context.Context, parts []*reconcile.Copy) (u reconcile.Union, err error) {
	key, ids := mergeKey(parts)
	if err := e.load(ctx, `f.invoice_ids && $2::bigint[] AND NOT EXISTS (SELECT FROM reconcile_merges WHERE merge_key = $3)`, ids, key); err != nil {
		return u, err
	}
	err = e.tx.QueryRow(ctx, e.withLines(mergeQuery), key, ids, parts[0].Origin != "").Scan(
		&u.Lines.Count, &u.Lines.Cents, &u.Informative.Count, &u.Informative.Cents, &u.Conflicts)
	if err != nil {
		return u, fmt.Errorf("merging the copies of invoice %s: %w", parts[0].InvoiceNo, err)
	}
	return u, nil
}

// mergeKey names a list of copies. Copies never change, so a cached merge stays valid.
func mergeKey(parts []*reconcile.Copy) (key string, ids []int64) {
	for _, p := range parts {
		ids = append(ids, p.ID)
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Append(nil, ids))), ids
}

// checkAccounts reports accounts that are not in the rules, and invoices that are overdue.
func (e *evaluation) checkAccounts(ctx context.Context) error {
	var findings []reconcile.Finding
	days := make(map[string][]invoice.Date)
	for _, v := range e.resolved.Versions {
		account := invoice.Canonical(v.Account)
		days[account] = append(days[account], v.Date)
		if !e.Rules.knows(account) {
			findings = append(findings, reconcile.AboutAccount(v.Invoice))
		}
	}
	for _, a := range e.Rules.Accounts {
		dates := append(slices.Sorted(slices.Values(days[invoice.Canonical(a.Number)])), e.AsOf)
		if len(dates) == 1 {
			dates = []invoice.Date{0, e.AsOf}
		}
		for n, next := range dates[1:] {
			findings = append(findings, reconcile.JudgeRhythm(reconcile.Rhythm{
				Carrier: e.Carrier, Account: a.Number, Every: a.EveryDays, Last: dates[n], Next: next,
			})...)
		}
	}
	return e.find(ctx, findings...)
}
