package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// NewCredit is a person's request to record a credit that has no invoice line, such as one that only lowers an
// invoice's balance or is paid to the bank. All fields but Cents are required.
type NewCredit struct {
	FindingID string
	// Cents is in minor units and includes tax. Zero means the finding's whole open amount.
	Cents int64
	Date  invoice.Date
	// Reference is the carrier's id for the credit. It distinguishes a repeated request from a second credit.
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
			return tooMuchFor(f, open)
		case n.Date < f.InvoiceDate:
			return fmt.Errorf("%w: the credit's date must not be before its invoice's, %s", ErrInvalid, f.InvoiceDate)
		default:
			err = a.record(ctx, f, NewCredit{Cents: cents, Date: n.Date, Reference: n.Reference}, f.recorded+cents)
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

// record stores a credit without a line. Its tax is in the same proportion as the charge's. It stops counting once
// further credit lines settle replacedBy of the finding.
func (a allocator) record(ctx context.Context, f Candidate, n NewCredit, replacedBy int64) error {
	tax := reconcile.Prorate(f.openTax, f.recorded+n.Cents, f.OpenCents) - reconcile.Prorate(f.openTax, f.recorded, f.OpenCents)
	_, err := a.tx.Exec(ctx, `
		INSERT INTO allocations (carrier, source_id, target_id, key, cents, tax_cents, credited_on, reference, fixed_by, actor, why, replaced_at_cents)
		VALUES ($1, '', $2, '', $3, $4, $5, $6, '', $7, $8, $9)`,
		f.Carrier, f.ID, n.Cents, tax, record.Day(n.Date), n.Reference, a.actor, a.why, f.printed()+replacedBy)
	if err != nil {
		return err
	}
	return a.note(ctx, f, f.recorded+n.Cents >= f.OpenCents,
		fmt.Sprintf("%s credited on %s without an invoice line", amount(n.Cents, f.Billed.Currency), n.Date))
}

// errCreditsUsed is returned if a finding is said to be credited, but the credits that could explain that are used up.
var errCreditsUsed = conflict("the credits since this invoice are all allocated, or used up by the other selected findings; " +
	"if the carrier has given another credit without an invoice line, record it with its amount and date")

// credit settles a finding that a person says is credited, without naming the credit. It takes the account's
// unallocated credits since the charge: one of the exact amount, or else the oldest. It records a credit without a line only
// if the person cannot mean any other, so that one credit never settles more than its amount.
//
// Nobody has stated the amount of that recorded credit, so any later credit line replaces it. It is dated on the day of
// the decision, if given, but not after the latest reconciled day.
func (a allocator) credit(ctx context.Context, f Candidate, decided invoice.Date) (changed bool, err error) {
	all, err := a.Credits(ctx, CreditFilter{Carrier: f.Carrier})
	credits := slices.DeleteFunc(all, func(c AccountCredit) bool {
		return c.Recorded || !c.IsFor(f.Finding) || c.Date < f.InvoiceDate || c.Canonical() == f.InvoiceKey() || c.automatic+c.RebateCents >= c.Cents
	})
	open := func() int64 { return f.OpenCents - f.recorded }
	if err != nil || open() <= 0 {
		return false, err
	}
	if len(credits) == 0 && f.printed()+f.recorded == 0 {
		var latest invoice.Date
		if err := a.tx.QueryRow(ctx, `SELECT max(as_of) FROM reconcile_runs WHERE carrier = $1`, f.Carrier).Scan(record.Date(&latest)); err != nil {
			return false, err
		}
		on := max(min(cmp.Or(decided, latest), latest), f.InvoiceDate)
		return true, a.record(ctx, f, NewCredit{Cents: open(), Date: on, Reference: "marked as credited"}, 1)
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
		return false, fmt.Errorf("%s: %w", f.Name(), errCreditsUsed)
	}
	return changed, err
}
