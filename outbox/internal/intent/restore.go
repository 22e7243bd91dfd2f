package intent

import (
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
)

// Restore is what a claim knows about an order whose purchase call may have been lost with a restore.
type Restore struct {
	// Assumed is set if the claim is the first since the restore, and has added an open call to Claim.Before.
	Assumed *recovery.Enrolment

	// AddsChoices is true if that claim has also extended Claim.Order.Choices.
	AddsChoices bool

	// Suspects are the indexes of the other choices that may have received the call.
	Suspects []int

	// Found is [recovery.Standing.Found].
	Found []string

	// Ask names the accounts that a [machine.AskStep] asks, and AskSince is [recovery.Standing.AskSince].
	Ask      []string
	AskSince time.Time
}

// queueAssumedCalls records the calls that the claims have assumed, and returns their timeline entries.
func queueAssumedCalls(batch *pgx.Batch, claims []*Claim) (evidence []evidenceRow) {
	var assumed []Claim
	for _, c := range claims {
		if c.Restore.Assumed != nil {
			assumed, evidence = append(assumed, *c), append(evidence, unknownOutcome(c, machine.LostWithRestore))
		}
	}
	if len(assumed) == 0 {
		return nil
	}
	t := columns.Unnest(assumed,
		columns.Of("intent_id", "uuid", func(c *Claim) uuid.UUID { return c.Lease.IntentID }),
		columns.Of("recovery_id", "bigint", func(c *Claim) int64 { return c.Restore.Assumed.Recovery }),
		columns.Of("first", "timestamptz", func(c *Claim) time.Time { return c.Before.FirstCalledAt }),
		columns.Of("until", "timestamptz", func(c *Claim) time.Time { return c.Before.LastCallUntil }),
		columns.Of("account", "text", func(c *Claim) string { return c.Before.Account }),
		columns.Of("with_key", "boolean", func(c *Claim) bool { return c.Before.WithKey }))
	batch.Queue(`
		UPDATE label_intents AS i
		SET attempts = i.attempts + `+t.Param(recovery.LostAttempts)+`, calls = i.calls + 1, open_calls = i.open_calls + 1, empty_lookups = 0,
			recovery_id = t.recovery_id, first_called_at = t.first, last_call_until = t.until,
			called_account = t.account, called_options = NULL, called_with_key = t.with_key, remote_id = NULL,
			called_credentials = CASE WHEN i.open_calls > 0 THEN i.called_credentials END
		FROM `+t.As("t")+`
		WHERE `+sameIntent+` AND i.finished_at IS NULL
			AND i.recovery_id IS DISTINCT FROM t.recovery_id`, t.Args()...,
	).Exec(txn.Exactly("recording the calls that a restore may have lost", len(assumed)))
	for i := range assumed {
		c := &assumed[i]
		c.Restore.Assumed.Queue(batch)
		if c.Restore.AddsChoices {
			batch.Queue(`UPDATE label_intents SET choices = $2 WHERE intent_id = $1`, c.Lease.IntentID, c.Order.Choices)
		}
	}
	return evidence
}

// Relocation moves an assumed call to another choice, where it is looked up next.
type Relocation struct {
	To failover.Choice

	// Account is the carrier's name for the new choice's account.
	Account string

	// Choices are the order's choices afterwards, or nil if it has no alternatives.
	Choices *failover.Choices

	// Cleared are the indexes of the choices that a lookup has just ruled out.
	Cleared []int
}

// queue makes the other choice current, with the assumed call as its only open call.
func (r *Relocation) queue(batch *pgx.Batch, id uuid.UUID) {
	batch.Queue(`
		UPDATE label_intents
		SET choices = $2, carrier = $3, request = $4, called_account = $5, called_options = NULL, called_credentials = NULL, called_with_key = false,
			open_calls = 1, empty_lookups = 0, remote_id = NULL, not_before = NULL, key_generation = key_generation + 1
		WHERE intent_id = $1 AND open_calls > 0`, id, r.Choices, r.To.Carrier, r.To.Request, r.Account,
	).Exec(txn.Exactly("moving an assumed call", 1))
	recovery.QueueCleared(batch, id, r.Cleared)
}
