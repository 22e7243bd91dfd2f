package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// AccountCredit is a credit that no label explains in full, or one that a person has recorded because it has no invoice line.
// Amounts are positive, in minor units, and include tax.
type AccountCredit struct {
	ID string
	// InvoiceKey is the invoice that has the credit's line. For a recorded credit, it is the invoice that was credited.
	reconcile.InvoiceKey
	Date               invoice.Date
	LineNo, TrackingNo string
	// Text is the carrier's name for the line, or its reference for a recorded credit.
	Text            string
	Cents, TaxCents int64
	// AllocatedCents settles charges, and RebateCents has been kept as a rebate.
	AllocatedCents, RebateCents int64
	Recorded                    bool

	key string
	// automatic is the part of AllocatedCents that no person has allocated.
	automatic int64
}

// Unallocated returns what a person can still allocate. A recorded credit is only for its own finding.
func (c AccountCredit) Unallocated() int64 {
	if c.Recorded {
		return 0
	}
	return max(c.Cents-c.AllocatedCents-c.RebateCents, 0)
}

// CreditFilter selects credits. Empty fields match everything.
type CreditFilter struct {
	Carrier, ID string
	// Unallocated selects the credits that a person can still allocate.
	Unallocated bool
}

// allocatedQuery selects what each credit settles. A person's allocation counts in full until it has been evaluated.
const allocatedQuery = `(
	SELECT NULL::bigint AS allocation_id, credit_id, finding_id, cents, tax_cents, '' AS actor, '' AS why, NULL::timestamptz AS recorded_at,
		false AS recorded
	FROM applied_credits WHERE allocation_id IS NULL
	UNION ALL
	SELECT allocation_id, coalesce(nullif(a.source_id, ''), ` + recordedID + `), a.target_id, coalesce(p.cents, a.cents),
		coalesce(p.tax_cents, a.tax_cents), a.actor, a.why, a.recorded_at, a.source_id = ''
	FROM ` + record.Allocations + ` a LEFT JOIN applied_credits p USING (allocation_id)
	WHERE a.fixed_by = ''
)`

// recordedID is the id of the recorded credit of an allocation "a".
const recordedID = `'C-' || a.allocation_id`

const creditsQuery = `
	WITH credits AS (
		SELECT credit_id, key, carrier, account, invoice_no, currency, invoice_date, line_no, tracking_no, charge_text, cents, tax_cents, false AS recorded
		FROM invoice_credits
		UNION ALL
		SELECT ` + recordedID + `, '', a.carrier, f.account, f.invoice_no, f.currency, a.credited_on, '', f.tracking_no, a.reference, a.cents, a.tax_cents, true
		FROM ` + record.Allocations + ` a JOIN findings f ON f.finding_id = a.target_id
		WHERE a.source_id = ''
	), sums AS (
		SELECT credit_id, sum(cents) FILTER (WHERE finding_id <> '') AS allocated, sum(cents) FILTER (WHERE finding_id = '') AS rebate,
			sum(cents) FILTER (WHERE allocation_id IS NULL) AS automatic
		FROM ` + allocatedQuery + ` AS a WHERE $2 IN ('', credit_id) GROUP BY 1
	)
	SELECT c.*, coalesce(allocated, 0), coalesce(rebate, 0), coalesce(automatic, 0)
	FROM credits c LEFT JOIN sums USING (credit_id)
	WHERE $1 IN ('', carrier) AND $2 IN ('', credit_id)
	ORDER BY invoice_date, length(invoice_no), invoice_no COLLATE "C", length(credit_id), credit_id COLLATE "C"`

// Credits returns the credits that match, oldest first.
func (s *Store) Credits(ctx context.Context, f CreditFilter) ([]AccountCredit, error) {
	if err := checkText(f.Carrier, f.ID); err != nil {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, creditsQuery, f.Carrier, f.ID)
	all, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (c AccountCredit, err error) {
		err = row.Scan(&c.ID, &c.key, &c.Carrier, &c.Account, &c.InvoiceNo, &c.Currency, record.Date(&c.Date), &c.LineNo, &c.TrackingNo,
			&c.Text, &c.Cents, &c.TaxCents, &c.Recorded, &c.AllocatedCents, &c.RebateCents, &c.automatic)
		return c, err
	})
	return slices.DeleteFunc(all, func(c AccountCredit) bool { return f.Unallocated && c.Unallocated() == 0 }), err
}

// Credit returns one credit.
func (s *Store) Credit(ctx context.Context, id string) (AccountCredit, error) {
	found, err := s.Credits(ctx, CreditFilter{ID: cmp.Or(id, "-")})
	if len(found) == 0 {
		return AccountCredit{}, cmp.Or(err, NotFound(fmt.Sprintf("credit %.40q", id)))
	}
	return found[0], nil
}

// Allocation is the part of a credit that settles a finding, in minor units and including tax.
type Allocation struct {
	// FindingID is empty for a rebate.
	CreditID, FindingID string
	Cents               int64
	// Actor is empty for an automatic allocation.
	Actor, Why string
	At         time.Time
	// Recorded is true if the credit has no invoice line.
	Recorded bool
}

// Allocations returns the allocations of a credit, or those to a finding, oldest first.
func (s *Store) Allocations(ctx context.Context, id string) ([]Allocation, error) {
	if err := checkText(id); err != nil {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, `
		SELECT credit_id, finding_id, cents, actor, why, coalesce(recorded_at, '0001-01-01Z'), recorded FROM `+allocatedQuery+` AS a
		WHERE (credit_id = $1 OR finding_id = $1) AND cents > 0
		ORDER BY allocation_id NULLS FIRST, credit_id, finding_id`, id)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Allocation])
}

// CarriersToRefresh returns the carriers of some findings, whose amounts a credit or a reopening may have changed.
func (s *Store) CarriersToRefresh(ctx context.Context, findingIDs []string) ([]string, error) {
	rows, _ := s.db.Query(ctx, `SELECT DISTINCT carrier FROM findings WHERE finding_id = ANY ($1) ORDER BY 1`, findingIDs)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
