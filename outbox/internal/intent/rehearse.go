package intent

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
)

// Rehearse claims a new intent of the account and completes it with the label, in tx, which the caller must roll back.
//
// A worker's database role cannot create an intent, and a real one must not be locked. Such a role passes uuid.Nil.
// The statements that find and lock the intent then match no row, and those that would change it are only planned.
func Rehearse(ctx context.Context, tx pgx.Tx, cfg Config, id uuid.UUID, account string, label *carrier.Label) error {
	r := rehearsal{store: &Store{cfg: cfg}, tx: tx, hasIntent: id != uuid.Nil()}
	claim, err := r.claim(ctx, id, Account{ID: account, Number: account})
	if err != nil {
		return fmt.Errorf("claim: %w", err)
	}
	conclusion := machine.ConcludeCall(claim.Before, carrier.Result{Outcome: carrier.Bought, Label: label}, claim.Account.Caps, machine.Policy{})
	result := claim.Result(conclusion, cfg.Now())
	result.JobID = -1 // The job's deletion is tried with an id that no job has.
	if err := r.complete(ctx, result); err != nil {
		return fmt.Errorf("complete: %w", err)
	}
	return nil
}

type rehearsal struct {
	store     *Store
	tx        pgx.Tx
	hasIntent bool
}

func (r rehearsal) claim(ctx context.Context, id uuid.UUID, account Account) (*Claim, error) {
	req := ClaimRequest{IntentID: id, Account: account, Token: uuid.New(), Plan: func(c *Claim, _ *Row) bool {
		c.Plan = machine.Plan{Step: machine.CallStep, Reason: machine.NothingOpen}
		return true
	}}
	claims := make([]*Claim, 1)
	if err := r.store.claimIn(ctx, r.tx, []ClaimRequest{req}, claims); err != nil {
		return nil, err
	}
	c := claims[0]
	if !r.hasIntent {
		c.Lease, c.Account, c.GrantedAt = Lease{Token: req.Token}, account, r.store.cfg.Now()
		plans := &plannedSteps{attempts: []attempt{openCall(c, c.GrantedAt)}}
		return c, r.store.writePlans(ctx, txn.WithoutRows(r.tx), claims, plans)
	}
	if c.Status != Granted {
		return nil, fmt.Errorf("%w: the result is %q instead of %q", txn.ErrBroken, c.Status, Granted)
	}
	return c, nil
}

func (r rehearsal) complete(ctx context.Context, result *Result) error {
	if !r.hasIntent {
		if _, err := r.store.endLeases(ctx, r.tx, []Result{*result}, ownLease); err != nil {
			return err
		}
		var w writes
		w.add(result)
		return r.store.write(ctx, txn.WithoutRows(r.tx), &w)
	}
	completions, err := r.store.CompleteIn(ctx, r.tx, []Result{*result})
	if err == nil && completions[0] != Stored {
		return fmt.Errorf("%w: the result is %q instead of %q", txn.ErrBroken, completions[0], Stored)
	}
	return err
}
