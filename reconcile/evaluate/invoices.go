package evaluate

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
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
		columns.Read("summary", &c.Summary),
		columns.Read("parcel_digest", &c.ParcelDigest),
		columns.Read("preferred", &c.Preferred),
		columns.Read("origin", &c.Origin),
		columns.Read("i.first_as_of", record.Date(&c.Received)),
		columns.Read("due_date", record.Date(&c.Due)),
		columns.Read("split_part(coalesce(f.options, ''), ' ', 1)", &c.Reader),
	}
	rows, _ := e.conn.Query(ctx, `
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
