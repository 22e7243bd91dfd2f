package books

import (
	"context"
	"encoding/csv"
	"io"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/internal/spreadsheet"
)

// PrepaidMonth is one month of a prepaid account's statement, in minor units. The balances count from the first
// imported day, because no feed's own balance is stored. They differ from the carrier's by the balance before that day.
type PrepaidMonth struct {
	Carrier, Account, Currency string
	Month                      Month
	// FirstDay and LastDay are the account's first and last imported day, in any month.
	FirstDay, LastDay invoice.Date
	// Opening + TopUps - Charges + Refunds is Closing. TopUps is net of withdrawals.
	Opening, TopUps, Charges, Refunds, Closing int64
}

// prepaidQuery reads the totals of each day as they were last evaluated, so it needs no invoice lines, whether they
// are archived or not. A day that an earlier release evaluated has no movements until the next run, so its refunds
// are netted with its charges.
const prepaidQuery = `
	WITH days AS (
		SELECT carrier, account, reconcile_key(account) AS account_key, currency, invoice_date,
			coalesce(m.top_ups, -transfer_cents) AS top_ups, coalesce(m.charges, stated_cents, cents) AS charges, coalesce(m.refunds, 0) AS refunds
		FROM invoice_totals, jsonb_to_record(detail -> 'movements') AS m (top_ups bigint, charges bigint, refunds bigint)
		WHERE prepaid AND $1 IN ('', carrier)
		UNION ALL -- Credits that people have recorded because the feed has no line for them.
		SELECT t.carrier, t.account, reconcile_key(t.account), t.currency, a.credited_on, 0, 0, p.cents
		FROM applied_credits p
		JOIN allocations a USING (allocation_id)
		JOIN findings f USING (finding_id)
		JOIN invoice_totals t ON (t.carrier, t.account, t.invoice_no, t.currency) = (f.carrier, f.account, f.invoice_no, f.currency)
		WHERE a.source_id = '' AND p.cents > 0 AND t.prepaid AND $1 IN ('', t.carrier)
	), accounts AS (
		SELECT carrier, account_key, currency, min(account) AS account, min(invoice_date) AS first_day, max(invoice_date) AS last_day
		FROM days GROUP BY 1, 2, 3
	), sums AS (
		SELECT carrier, account_key, currency, date_trunc('month', invoice_date::timestamp) AS month,
			sum(top_ups) AS top_ups, sum(charges) AS charges, sum(refunds) AS refunds, sum(top_ups - charges + refunds) AS change
		FROM days GROUP BY 1, 2, 3, 4
	)
	SELECT carrier, account, currency, month::date - date '1970-01-01', first_day - date '1970-01-01', last_day - date '1970-01-01',
		(sum(change) OVER so_far - coalesce(change, 0))::bigint, coalesce(top_ups, 0)::bigint,
		coalesce(charges, 0)::bigint, coalesce(refunds, 0)::bigint, (sum(change) OVER so_far)::bigint
	FROM accounts
	CROSS JOIN generate_series(date_trunc('month', first_day::timestamp), last_day::timestamp, '1 month') AS month
	LEFT JOIN sums USING (carrier, account_key, currency, month)
	WINDOW so_far AS (PARTITION BY carrier, account_key, currency ORDER BY month)
	ORDER BY carrier, account, currency, month`

// PrepaidStatement returns every month from the first to the last imported day of each prepaid account and
// currency, oldest first. An empty name matches all carriers.
func (b Books) PrepaidStatement(ctx context.Context, carrierName string) ([]PrepaidMonth, error) {
	if err := b.resolve(ctx, &carrierName); err != nil {
		return nil, err
	}
	if invoice.Damaged(carrierName) {
		return nil, invalid("the carrier must be text")
	}
	rows, _ := b.DB.Query(ctx, prepaidQuery, carrierName)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (m PrepaidMonth, err error) {
		err = row.Scan(&m.Carrier, &m.Account, &m.Currency, (*int32)(&m.Month), (*int32)(&m.FirstDay), (*int32)(&m.LastDay),
			&m.Opening, &m.TopUps, &m.Charges, &m.Refunds, &m.Closing)
		return m, err
	})
}

// WritePrepaid writes a statement as CSV.
func WritePrepaid(w io.Writer, months []PrepaidMonth) error {
	records := [][]string{{"carrier", "account", "currency", "month", "opening", "top_ups", "charges", "refunds", "closing", "counted_since"}}
	for _, m := range months {
		row := []string{spreadsheet.Text(m.Carrier), spreadsheet.Text(m.Account), m.Currency, m.Month.String()}
		for _, cents := range []int64{m.Opening, m.TopUps, m.Charges, m.Refunds, m.Closing} {
			row = append(row, decimal(cents, m.Currency))
		}
		records = append(records, append(row, m.FirstDay.String()))
	}
	return csv.NewWriter(w).WriteAll(records)
}
