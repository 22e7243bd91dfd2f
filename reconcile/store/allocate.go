package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/storage/audit"
)

// Share is an amount for one finding, in minor units and including tax.
type Share struct {
	// FindingID is empty to keep the amount as a rebate, which settles no charge.
	FindingID string
	// Cents is 0 for as much as possible.
	Cents int64
}

// NewAllocation is a person's request to allocate a credit. All fields are required.
type NewAllocation struct {
	CreditID   string
	Shares     []Share
	Actor, Why string
}

// maxShares bounds the findings of one request.
const maxShares = 1000

// allocator changes allocations in a transaction that holds their lock.
type allocator struct {
	*Store
	tx         pgx.Tx
	actor, why string
}

// allocating runs one change or payment at a time, so that two cannot both take the same cents. It first locks the
// findings that may change, in the same order as an evaluation does.
func (s *Store) allocating(ctx context.Context, actor, why string, findingIDs []string, change func(allocator) error) error {
	actor, why, err := signature(actor, why)
	if err := cmp.Or(err, checkText(findingIDs...)); err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		locks := new(pgx.Batch)
		locks.Queue(`SELECT FROM findings WHERE finding_id = ANY ($1) ORDER BY finding_id FOR UPDATE`, findingIDs)
		locks.Queue(`SELECT pg_advisory_xact_lock(hashtextextended('waybill payments', 0))`)
		if err := tx.SendBatch(ctx, locks).Close(); err != nil {
			return err
		}
		return change(allocator{New(tx), tx, actor, why})
	})
}

// Allocate allocates a credit to all of the shares or to none, and returns what it added. A share that repeats an
// earlier allocation of the credit to the same finding, with the same reason, changes nothing. The findings' amounts
// change with the carrier's next evaluation.
func (s *Store) Allocate(ctx context.Context, n NewAllocation) (added []Allocation, err error) {
	if len(n.Shares) == 0 || len(n.Shares) > maxShares {
		return nil, fmt.Errorf("%w: allocate the credit to 1 to %d findings", ErrInvalid, maxShares)
	}
	var ids []string
	for _, share := range n.Shares {
		if share.Cents < 0 || slices.Contains(ids, share.FindingID) {
			return nil, fmt.Errorf("%w: give each finding once, with a positive amount", ErrInvalid)
		}
		ids = append(ids, share.FindingID)
	}
	err = s.allocating(ctx, n.Actor, n.Why, ids, func(a allocator) error {
		credit, err := a.Credit(ctx, n.CreditID)
		if err != nil {
			return err
		}
		left := credit.Unallocated()
		for _, share := range n.Shares {
			cents, err := a.share(ctx, &credit, share, left)
			if err != nil {
				return err
			}
			if cents > 0 {
				added = append(added, Allocation{CreditID: credit.ID, FindingID: share.FindingID, Cents: cents, Actor: a.actor, Why: a.why})
			}
		}
		return nil
	})
	return added, err
}

// share checks and stores one share of a credit. It returns the amount, which is 0 for a repeat. left is what
// the credit had before the request.
func (a allocator) share(ctx context.Context, c *AccountCredit, share Share, left int64) (cents int64, err error) {
	var repeated bool
	err = a.tx.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM `+record.Allocations+` a WHERE (source_id, target_id, why, fixed_by) = ($1, $2, $3, '') AND $4::bigint IN (0, cents))`,
		c.ID, share.FindingID, a.why, share.Cents).Scan(&repeated)
	if err != nil || repeated {
		return 0, err
	}
	f := Candidate{OpenCents: c.Unallocated()}
	if share.FindingID != "" {
		if f, err = a.candidate(ctx, share.FindingID); err != nil {
			return 0, err
		}
	}
	cents = cmp.Or(share.Cents, min(f.OpenCents, c.Unallocated()))
	switch {
	case f.ID != "" && !c.IsFor(f.Finding):
		return 0, conflict("credit %s is for account %s in %s, and %s is not", c.ID, c.Account, c.Currency, f.Name())
	case c.Unallocated() == 0 && left == 0:
		return 0, conflict("credit %s is fully allocated", c.ID)
	case c.Unallocated() == 0 || cents > c.Unallocated():
		return 0, conflict("the allocations need more than the %s that is left of credit %s", amount(left, c.Currency), c.ID)
	case f.OpenCents == 0 || cents > f.OpenCents:
		return 0, tooMuchFor(f, f.OpenCents)
	}
	return cents, a.allocate(ctx, c, &f, cents)
}

func tooMuchFor(f Candidate, open int64) error {
	if open <= 0 {
		return conflict("%s has no open amount that a credit could settle", f.Name())
	}
	return conflict("%s has only %s that a credit can settle", f.Name(), amount(open, f.Billed.Currency))
}

// IsFor reports whether the credit and a finding have the same account and currency.
func (c AccountCredit) IsFor(f reconcile.Finding) bool { return c.SharesAccount(f.InvoiceKey()) }

// SharesAccount reports whether the credit and an invoice have the same account and currency.
func (c AccountCredit) SharesAccount(i reconcile.InvoiceKey) bool {
	return c.Carrier == i.Carrier && reconcile.SameAccount(c.Account, i.Account) && c.Currency == i.Currency
}

func (a allocator) candidate(ctx context.Context, id string) (Candidate, error) {
	found, err := a.candidates(ctx, `finding_id = $1`, id)
	if len(found) == 0 {
		return Candidate{}, cmp.Or(err, fmt.Errorf("%w: %.40q", ErrNotFound, id))
	}
	return found[0], nil
}

// allocate stores an allocation that has been checked. f has no id for a rebate.
func (a allocator) allocate(ctx context.Context, c *AccountCredit, f *Candidate, cents int64) error {
	tax := f.taxOf(cents, c.Cents, c.TaxCents)
	err := a.releaseUnused(ctx, c.ID)
	if err == nil {
		_, err = a.tx.Exec(ctx, insertAllocation+`VALUES ($1, $2, $3, $4, $5, $6, NULL, '', '', NULL, $7, $8)`,
			c.Carrier, c.ID, f.ID, c.key, cents, tax, a.actor, a.why)
	}
	c.AllocatedCents, f.OpenCents, f.openTax = c.AllocatedCents+cents, f.OpenCents-cents, f.openTax-tax
	switch {
	case err != nil:
		return err
	case f.ID == "":
		return a.audit(ctx, c.InvoiceNo, "kept "+amount(cents, c.Currency)+" as a rebate")
	}
	return a.note(ctx, *f, f.OpenCents == 0, fmt.Sprintf("%s of the credit on invoice %s", amount(cents, c.Currency), c.InvoiceNo))
}

const insertAllocation = `
	INSERT INTO allocations (carrier, source_id, target_id, key, cents, tax_cents, credited_on, reference, fixed_by, reverses, actor, why) `

// taxOf splits an amount like its credit, as far as the finding has that much tax and that much charge open.
func (f Candidate) taxOf(cents, creditCents, creditTax int64) int64 {
	return min(max(reconcile.Prorate(creditTax, cents, creditCents), cents-(f.OpenCents-f.openTax), 0), max(f.openTax, 0), cents)
}

// releaseUnused reduces a credit's allocations to what they settle, before the rest is allocated again. A charge may
// have shrunk or gone since, and must not take those cents back if it returns.
func (a allocator) releaseUnused(ctx context.Context, creditID string) error {
	_, err := a.tx.Exec(ctx, insertAllocation+`
		SELECT a.carrier, source_id, target_id, a.key, part.cents, part.tax, NULL, '', '', part.reverses, a.actor, a.why
		FROM `+record.Allocations+` a JOIN applied_credits p USING (allocation_id),
			LATERAL (VALUES (a.cents, a.tax_cents, allocation_id), (p.cents, p.tax_cents, NULL)) AS part (cents, tax, reverses)
		WHERE source_id = $1 AND p.cents < a.cents AND part.cents > 0`, creditID)
	return err
}

// note adds an allocation to the finding's history, and marks the finding as credited if nothing is left of it.
func (a allocator) note(ctx context.Context, f Candidate, settled bool, what string) error {
	why := a.why + " (" + what + ")"
	if settled {
		return record.Credit(ctx, a.tx, f.ID, a.actor, why)
	}
	return record.Note(ctx, a.tx, f.ID, f.State, string(Credit), a.actor, why)
}

func (a allocator) audit(ctx context.Context, invoiceNo, detail string) error {
	return audit.Record(audit.WithReason(audit.WithActor(ctx, a.actor), a.why), a.tx, audit.Allocate, invoiceNo, detail)
}

// UndoCredit removes a credit's manual allocations, and reports whether it had any. A recorded credit is deleted. Closed
// months do not change: the difference is an adjustment in the next month.
func (s *Store) UndoCredit(ctx context.Context, id, actor, why string) (c AccountCredit, changed bool, err error) {
	var findingIDs []string
	allocations, err := s.Allocations(ctx, id)
	if err != nil {
		return c, false, err
	}
	for _, al := range allocations {
		findingIDs = append(findingIDs, al.FindingID)
	}
	err = s.allocating(ctx, actor, why, findingIDs, func(a allocator) error {
		if c, err = a.Credit(ctx, id); err != nil {
			return err
		}
		ids, err := a.reverse(ctx, `fixed_by = '' AND $3 IN (source_id, `+recordedID+`)`, id)
		if changed = len(ids) > 0; err != nil || !changed {
			return err
		}
		if err := a.audit(ctx, c.InvoiceNo, "undid the allocations of credit "+id); err != nil {
			return err
		}
		findings, err := a.candidates(ctx, `finding_id = ANY ($1) AND state <> 'cleared'`, ids)
		for _, f := range findings {
			why := a.why + " (undid the allocation of credit " + id + ")"
			if f.State == reconcile.CreditedBack {
				err = cmp.Or(err, record.Uncredit(ctx, a.tx, f.Finding, a.actor, why))
			} else {
				err = cmp.Or(err, record.Note(ctx, a.tx, f.ID, f.State, "", a.actor, why))
			}
		}
		return err
	})
	return c, changed && err == nil, err
}

// reverse undoes the allocations that match a condition on $3, and returns their targets.
func (a allocator) reverse(ctx context.Context, where string, arg any) ([]string, error) {
	rows, _ := a.tx.Query(ctx, insertAllocation+`
		SELECT carrier, source_id, target_id, key, cents, tax_cents, credited_on, reference, fixed_by, allocation_id, $1, $2
		FROM `+record.Allocations+` a WHERE `+where+`
		RETURNING target_id`, a.actor, a.why, arg)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

func conflict(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrConflict, fmt.Sprintf(format, args...))
}

func amount(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal() + " " + currency
}
