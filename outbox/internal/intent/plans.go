package intent

import (
	"github.com/jackc/pgx/v5"

	"waybill/outbox/events"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/search"
)

// plannedSteps collects what a batch of claims has decided, to write it in one round trip.
type plannedSteps struct {
	attempts []attempt
	searches search.Starts

	// review lists the intents that need manual review, and evidence says why.
	review   events.Ended
	evidence []evidenceRow

	// released are the leases that are not needed. refused are the leases on orders from a later release.
	released, refused []Lease
}

// release gives a claim's lease back at once, and returns status.
func (p *plannedSteps) release(c *Claim, status ClaimStatus) ClaimStatus {
	p.released = append(p.released, c.Lease)
	return status
}

func (p *plannedSteps) sendToReview(c *Claim) {
	p.review.Add(c.Lease.IntentID, c.Lease.Key.Caller, string(machine.InDoubt))
	p.evidence = append(p.evidence, unknownOutcome(c, c.Plan.Reason))
}

// queueRelease ends leases without another change to their keys.
func queueRelease(batch *pgx.Batch, leases []Lease) {
	if len(leases) == 0 {
		return
	}
	t := leaseTable(leases)
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET locked_until = NULL, lease_token = NULL
		FROM `+t.As("t")+`
		WHERE `+sameKey+` AND k.lease_token = t.token`, t.Args()...,
	).Exec(txn.Exactly("releasing leases", len(leases)))
}

// queueRefuse ends leases and leaves a special token, from which the intents' reason for waiting is derived. The
// database leaves the same token when it refuses a lease to an outdated worker.
func queueRefuse(batch *pgx.Batch, leases []Lease) {
	if len(leases) == 0 {
		return
	}
	t := leaseTable(leases)
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET locked_until = clock_timestamp(), lease_token = `+query.RefusedToken+`
		FROM `+t.As("t")+`
		WHERE `+sameKey+` AND k.lease_token = t.token`, t.Args()...,
	).Exec(txn.Exactly("refusing orders", len(leases)))
}
