package intent

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/loop"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
)

// ClaimRequest asks for the lease of an intent.
type ClaimRequest struct {
	IntentID uuid.UUID
	Account  Account

	// Token is the new lease's fencing token. It is generated before the transaction, so that a retry after an
	// unknown commit recognises its own lease.
	Token uuid.UUID

	// ExtraTime lengthens the lease.
	ExtraTime time.Duration

	// Held is true while the account allows lookups but no purchases.
	Held bool

	// Plan sets the claim's Plan, and returns false if the job may not take that step now. It runs inside the
	// transaction, so it must not block.
	Plan func(*Claim, *Row) (allowed bool)
}

// Account is the carrier account that an attempt uses.
type Account struct {
	// ID is the account's id in Waybill, and Number the carrier's name for it.
	ID, Number string

	// Options is a checksum of the adapter's options, or 0.
	Options int32

	// Credentials is a digest of the carrier's address and the secret, or 0.
	Credentials int32

	Caps carrier.Capabilities
}

// ClaimStatus says whether a claim has a lease and, if not, what its job does next.
type ClaimStatus string

// The results of a claim.
const (
	Granted    ClaimStatus = "granted"     // The attempt holds the lease, for one step.
	Postponed  ClaimStatus = "postponed"   // The job tries again after Wait.
	Busy       ClaimStatus = "busy"        // Another attempt holds the lease until Wait has passed.
	NotAllowed ClaimStatus = "not_allowed" // The step needs another account or permit.
	NoJob      ClaimStatus = "no_job"      // The intent is final, is being searched for, or needs manual review.
)

// Claim is a lease with the step that is planned under it. Only Status and Wait are valid without a lease,
// unless TookOver is true.
// Hold it by pointer: at 1.4 KB, a copy would double the stack of every job in flight.
type Claim struct {
	Status ClaimStatus
	Wait   time.Duration

	Lease   Lease
	Account Account
	Order   Order
	Plan    machine.Plan

	// Before is the progress on which the step was planned. It does not include the planned call.
	Before machine.Progress

	// TookOver is true if the previous attempt's lease had expired.
	TookOver bool

	// These use the process's clock. AskedAt is just before the lease was taken, and GrantedAt just after.
	// Deadline is never later than the end of the lease in the database.
	AskedAt, GrantedAt, Deadline time.Time

	// Sender says whose customer the account must be for a miss or a repeat to settle the open call.
	Sender Sender

	// Restore is empty unless a restore concerns the order.
	Restore Restore

	// lastCall is the token of the last purchase call before this claim.
	lastCall uuid.UUID

	// movedShipDate is the order's new ship date, or empty. outdatedRemoteID names the shipment that was prepared for the old date.
	movedShipDate, outdatedRemoteID string
}

// SetShipDate sets the ship date of the call that [Store.RecordCall] records next. If the date changes, the shipment must
// be prepared again. The date is stored with the call, so that a worker of any release repeats the same request.
func (c *Claim) SetShipDate(date string) {
	if date == c.Order.Shipment.ShipDate {
		return
	}
	c.movedShipDate, c.outdatedRemoteID = date, c.Order.RemoteID
	c.Order.Shipment.ShipDate, c.Order.RemoteID = date, ""
}

// Claim takes the lease, plans one step and commits that plan. If the step is [machine.CallStep], the call is on
// record as open when Claim returns, and may be sent.
//
// Claim ignores the cancellation of ctx, because an abandoned claim would leave an open call that was never sent.
// For the same reason it retries an unknown commit, until the lease would have expired.
func (s *Store) Claim(ctx context.Context, req ClaimRequest) (*Claim, error) {
	ctx = context.WithoutCancel(ctx)
	var c *Claim
	err := retryFor(s.cfg.Leases.Of(req.Account.ID), time.Second).Retry(ctx, func() (err error) {
		c, err = s.claims.Do(ctx, req)
		if err != nil && !errors.Is(err, problem.ErrUnavailable) {
			return loop.Permanent(err)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("claiming label intent %s: %w", req.IntentID, err)
	}
	return c, nil
}

// ClaimBatch is the transaction of [Store.Claim]. The leases and the record of their calls commit together.
func (s *Store) ClaimBatch(ctx context.Context, requests []ClaimRequest) ([]*Claim, error) {
	claims := make([]*Claim, len(requests))
	err := s.cfg.Txn.ForBatches().InTx(ctx, "claim", func(ctx context.Context, tx pgx.Tx) error {
		return s.claimIn(ctx, tx, requests, claims)
	})
	if err != nil {
		return nil, fmt.Errorf("claiming %d intents: %w", len(requests), err)
	}
	return claims, nil
}

// claimIn takes the leases in tx, and sets claims[i] to the result of requests[i].
func (s *Store) claimIn(ctx context.Context, tx pgx.Tx, requests []ClaimRequest, claims []*Claim) error {
	askedAt := s.cfg.Now()
	taken, rows, err := s.takeLeases(ctx, tx, requests)
	if err != nil {
		return err
	}
	if err := fault.Point(ctx, "claim", "leases_taken"); err != nil {
		return err
	}
	var plans plannedSteps
	for i, req := range requests {
		row := rows[req.IntentID]
		tookOver, leased := taken[req.IntentID]
		switch {
		case row == nil:
			claims[i] = &Claim{Status: NoJob}
		case row.Order.Carrier != req.Account.ID && row.Order.Choices == nil && !row.Progress.State.Final():
			return fmt.Errorf("%w: label intent %s is ordered from %s and not from %s",
				txn.ErrBroken, req.IntentID, row.Order.Carrier, req.Account.ID)
		case leased && row.leaseToken == req.Token:
			claims[i] = &Claim{
				Lease:   Lease{IntentID: req.IntentID, Key: row.Key, Token: req.Token},
				Account: req.Account, Order: row.Order, Before: row.Progress, TookOver: tookOver, lastCall: row.callToken,
				AskedAt: askedAt, GrantedAt: s.cfg.Now(), Deadline: askedAt.Add(row.LeaseEnd.Sub(row.Progress.Now)),
			}
			claims[i].Status = s.decide(claims[i], req, row, &plans)
		case row.NeedsJob():
			claims[i] = &Claim{Status: Busy, Wait: max(0, row.LeaseEnd.Sub(row.Progress.Now))}
		default:
			claims[i] = &Claim{Status: NoJob}
		}
	}
	return s.writePlans(ctx, tx, claims, &plans)
}

// unreadableWait is how long an order from a later release waits before a worker tries it again.
const unreadableWait = 5 * time.Second

// decide plans the step of an intent whose lease has just been taken, and adds it to the transaction's plans.
func (s *Store) decide(c *Claim, req ClaimRequest, row *Row, plans *plannedSteps) ClaimStatus {
	switch {
	case !row.NeedsJob(): // It went to manual review while this claim waited for the lock.
		return plans.release(c, NoJob)
	case row.Order.Carrier != req.Account.ID:
		return plans.release(c, NotAllowed)
	}
	if _, withdrawn := row.Withdrawal(); !withdrawn {
		if err := c.Order.decode(); err != nil {
			s.cfg.Logger.Error("the order cannot be read; it waits for a newer worker", zap.Stringer("intent_id", req.IntentID), zap.Error(err))
			plans.refused, c.Wait = append(plans.refused, c.Lease), unreadableWait
			return Postponed
		}
	}
	c.Before.Held, c.Before.CanVoid = req.Held, req.Account.Caps.Void
	if row.callToken == req.Token {
		// An earlier try of this transaction has committed, so the call is already on record.
		// Before must not include that call.
		c.Plan = machine.Plan{Step: machine.CallStep, Reason: machine.NothingOpen}
		c.Before.OpenCalls--
		c.Before.Calls--
		return Granted
	}
	if !req.Plan(c, row) {
		return plans.release(c, NotAllowed)
	}
	switch c.Plan.Step {
	case machine.CallStep:
		c.Order.Generation = c.nextGeneration()
		plans.attempts = append(plans.attempts, openCall(c, row.LeaseEnd))
	case machine.PrepareStep, machine.LookupStep, machine.ProveStep, machine.AskStep, machine.RankStep, machine.IdleStep, machine.MoveStep:
		plans.attempts = append(plans.attempts, withoutCall(c))
	case machine.WaitStep:
		c.Wait = c.Plan.Delay
		return plans.release(c, Postponed)
	case machine.SearchStep:
		plans.searches.Add(req.IntentID, c.Order.Carrier)
		return plans.release(c, NoJob)
	case machine.ReviewStep:
		plans.sendToReview(c)
		return plans.release(c, NoJob)
	}
	return Granted
}

// retryFor returns the pauses between the tries of an operation that may take as long as patience.
func retryFor(patience, maxPause time.Duration) loop.Backoff {
	return loop.Backoff{Initial: 100 * time.Millisecond, Max: maxPause, Patience: max(patience, time.Millisecond)} // Zero would mean no limit.
}
