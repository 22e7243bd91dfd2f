package books

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/store"
)

// Decision is a request to apply one action to findings.
type Decision struct {
	store.Decision

	// If a finding differs from what the user has seen, the decision is refused.
	Seen store.Seen
	// Admit, if set, runs each step that evaluates invoices. A server uses it to limit such work.
	Admit func(step func(context.Context) error) error
}

func (d Decision) evaluate(ctx context.Context, step func(context.Context) error) error {
	if d.Admit == nil {
		return step(ctx)
	}
	return d.Admit(step)
}

// Decided is the outcome of a decision.
type Decided struct {
	// Changed counts the findings that changed.
	Changed int
	// Notes are sentences about effects that the user did not choose, such as which credits were used.
	Notes []string
	// Partial is true if the credits did not cover every finding.
	Partial bool
	// Stale says why the amounts could not be updated at once, or is nil. The next run updates them.
	Stale error
}

// Decide applies a decision to all of its findings or to none. Repeating a decision changes nothing. A dispute also
// takes the ids of informational findings from a report, and withholds their charges.
func (b Books) Decide(ctx context.Context, d Decision) (out Decided, err error) {
	if d.Action == store.Dispute {
		d.Seen = store.Seen{States: maps.Clone(d.Seen.States), Digests: maps.Clone(d.Seen.Digests)}
		if err := b.prepareDispute(ctx, d); err != nil {
			return out, err
		}
	}
	err = pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) (err error) {
		out, err = d.apply(ctx, tx)
		return err
	})
	if err != nil || d.Action != store.Credit && d.Action != store.Reopen {
		return out, err
	}
	// A repeat evaluates too, because the first attempt may have been interrupted.
	out.Stale = d.evaluate(ctx, func(ctx context.Context) error {
		names, err := store.New(b.DB).CarriersToRefresh(ctx, d.IDs)
		return errors.Join(err, b.refresh(ctx, names...))
	})
	if d.Action == store.Credit {
		b.noteRemainder(ctx, d.IDs, &out)
	}
	return out, nil
}

// prepareDispute withholds the charges of the findings that are not stored. That cannot share a transaction with the
// decision, so it first checks that the other findings can be disputed.
func (b Books) prepareDispute(ctx context.Context, d Decision) error {
	unknown, err := store.New(b.DB).UnknownFindings(ctx, d.IDs)
	if err != nil || len(unknown) == 0 {
		return err
	}
	for _, id := range unknown {
		delete(d.Seen.States, id) // A finding has no state or digest until it is stored.
		delete(d.Seen.Digests, id)
	}
	if d.IDs = slices.DeleteFunc(slices.Clone(d.IDs), func(id string) bool { return slices.Contains(unknown, id) }); len(d.IDs) > 0 {
		tx, err := b.DB.Begin(ctx)
		if err != nil {
			return err
		}
		_, err = d.apply(ctx, tx)
		if err := cmp.Or(err, tx.Rollback(ctx)); err != nil {
			return err
		}
	}
	return d.evaluate(ctx, func(ctx context.Context) error { return b.withholdReported(ctx, unknown, Signature{d.Actor, d.Why}) })
}

func (d Decision) apply(ctx context.Context, tx pgx.Tx) (out Decided, err error) {
	s := store.New(tx)
	ids, err := s.CheckSeen(ctx, d.Decision, d.Seen)
	if err != nil || len(ids) == 0 && len(d.IDs) > 0 {
		return out, err
	}
	d.IDs = ids
	if d.Action != store.Credit {
		if out.Changed, err = s.Decide(ctx, d.Decision); d.Action == store.Accept {
			out.Notes = []string{"The accepted version counts from the next reconciliation run."}
		}
		return out, err
	}
	before, err := s.Credits(ctx, store.CreditFilter{})
	if err != nil {
		return out, err
	}
	if out.Changed, err = s.Decide(ctx, d.Decision); err != nil {
		return out, err
	}
	after, err := s.Credits(ctx, store.CreditFilter{})
	out.Notes = describeCreditsUsed(before, after)
	return out, err
}
