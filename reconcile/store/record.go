package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// NewCredit is a person's request to record a credit that has no invoice line, such as one that only lowers an
// invoice's balance or is paid to the bank. All fields but Cents are required.
type NewCredit struct {
	FindingID string
	// Cents is in minor units and includes tax. It is 0 for all that is open of the finding.
	Cents int64
	Date  invoice.Date
	// Reference is the carrier's. It tells a repeat from a second credit.
	Reference  string
	Actor, Why string
}

const maxReference = 100

// RecordCredit records a credit for a finding, and reports whether it is new. It lowers what is owed on the finding's
// invoice from the credit's date, with the carrier's next evaluation.
func (s *Store) RecordCredit(ctx context.Context, n NewCredit) (c AccountCredit, created bool, err error) {
	n.Reference = strings.Join(strings.Fields(n.Reference), " ")
	switch {
	case n.Reference == "" || utf8.RuneCountInString(n.Reference) > maxReference || invoice.Damaged(n.Reference):
		return c, false, fmt.Errorf("%w: the reference must identify the credit in 1 to %d characters", ErrInvalid, maxReference)
	case n.Cents < 0:
		return c, false, fmt.Errorf("%w: give the amount of a credit as a positive number", ErrInvalid)
	}
	err = s.allocating(ctx, n.Actor, n.Why, []string{n.FindingID}, func(a allocator) error {
		f, err := a.candidate(ctx, n.FindingID)
		if err != nil {
			return err
		}
		if c, err = a.recordedBefore(ctx, n); err != nil {
			return err
		}
		open := f.OpenCents - f.recorded
		switch cents := cmp.Or(n.Cents, open); {
		case c.ID != "" && (c.Date != n.Date || n.Cents != 0 && n.Cents != c.Cents):
			return conflict("credit %s of %s on %s already has this reference", c.ID, amount(c.Cents, c.Currency), c.Date)
		case c.ID != "":
			return nil
		case open <= 0 || cents > open:
			return conflict("finding %s has only %s that a credit can settle", f.ID, amount(max(open, 0), f.Billed.Currency))
		case n.Date < f.InvoiceDate:
			return fmt.Errorf("%w: the credit's date must not be before its invoice's, %s", ErrInvalid, f.InvoiceDate)
		default:
			err = a.record(ctx, &f, cents, n.Date, n.Reference)
		}
		if created = err == nil; created {
			c, err = a.recordedBefore(ctx, n)
		}
		return err
	})
	return c, created && err == nil, err
}

// recordedBefore returns the finding's recorded credit that has the same reference, or none.
func (a allocator) recordedBefore(ctx context.Context, n NewCredit) (AccountCredit, error) {
	var id string
	err := a.tx.QueryRow(ctx, `
		SELECT coalesce(min(`+recordedID+`), '') FROM `+record.Allocations+` a
		WHERE source_id = '' AND target_id = $1 AND lower(reference) = lower($2)`, n.FindingID, n.Reference).Scan(&id)
	if err != nil || id == "" {
		return AccountCredit{}, err
	}
	return a.Credit(ctx, id)
}

// record stores a credit without a line. Its tax is in the same proportion as the charge's.
func (a allocator) record(ctx context.Context, f *Candidate, cents int64, on invoice.Date, reference string) error {
	before := reconcile.Prorate(f.openTax, f.recorded, f.OpenCents)
	tax := reconcile.Prorate(f.openTax, f.recorded+cents, f.OpenCents) - before
	_, err := a.tx.Exec(ctx, insertAllocation+`VALUES ($1, '', $2, '', $3, $4, $5, $6, '', NULL, $7, $8)`,
		f.Carrier, f.ID, cents, tax, record.Day(on), reference, a.actor, a.why)
	if err != nil {
		return err
	}
	return a.settle(ctx, f, cents, fmt.Sprintf("%s credited on %s without an invoice line", amount(cents, f.Billed.Currency), on))
}

// errCreditsUsed is returned if a finding is said to be credited, but the credits that could explain that are allocated.
var errCreditsUsed = conflict("the account's credits since this invoice are all allocated to other charges; " +
	"if the carrier has given another credit without an invoice line, record it with its amount and date")

// credit settles a finding that a person says is credited, without naming the credit. It takes the account's
// unallocated credits since the charge: one of the exact amount, or else the oldest. Only if the account has had no such
// credit at all does it record one without a line, so that one credit never settles more than its amount.
// That credit is dated on the day of the decision, if given, but not after the latest reconciled day.
func (a allocator) credit(ctx context.Context, f Candidate, decided invoice.Date) (changed bool, err error) {
	all, err := a.Credits(ctx, CreditFilter{Carrier: f.Carrier})
	credits := slices.DeleteFunc(all, func(c AccountCredit) bool {
		return c.Recorded || !c.IsFor(f.Finding) || c.Date < f.InvoiceDate || c.Canonical() == f.InvoiceKey() || c.automatic+c.RebateCents >= c.Cents
	})
	open := func() int64 { return f.OpenCents - f.recorded }
	if err != nil || open() <= 0 {
		return false, err
	}
	if len(credits) == 0 {
		var latest invoice.Date
		if err := a.tx.QueryRow(ctx, `SELECT max(as_of) FROM reconcile_runs WHERE carrier = $1`, f.Carrier).Scan(record.Date(&latest)); err != nil {
			return false, err
		}
		return true, a.record(ctx, &f, open(), max(min(cmp.Or(decided, latest), latest), f.InvoiceDate), "marked as credited")
	}
	if exact := slices.IndexFunc(credits, func(c AccountCredit) bool { return c.Unallocated() == open() }); exact >= 0 {
		credits = credits[exact : exact+1]
	}
	for _, c := range credits {
		if cents := min(c.Unallocated(), open()); cents > 0 && err == nil {
			changed, err = true, a.allocate(ctx, &c, &f, cents)
		}
	}
	if !changed && !f.allocated {
		return false, fmt.Errorf("finding %s: %w", f.ID, errCreditsUsed)
	}
	return changed, err
}
