package intent

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/internal/fault"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// attempt is what is recorded about a claim before any request is sent.
type attempt struct {
	*Claim

	// callToken is the lease's token if the attempt sends a purchase, and otherwise uuid.Nil.
	callToken uuid.UUID
	openCalls int

	// callUntil is the last moment at which the purchase can be in flight.
	callUntil time.Time

	// writtenOff is 1 if a lookup has ruled out the earlier open calls.
	writtenOff int
}

// openCall returns the record of a purchase call. The call may be in flight until its lease ends. One quiet period
// is added for a process that pauses just before sending.
func openCall(c *Claim, leaseEnd time.Time) attempt {
	a := attempt{Claim: c, callToken: c.Lease.Token, openCalls: c.Before.OpenCalls + 1, callUntil: leaseEnd}
	if lookup := c.Account.Caps.Lookup; lookup != nil {
		a.callUntil = leaseEnd.Add(lookup.QuietPeriod())
	}
	return a
}

// withoutCall returns the record of an attempt that may send other requests, but no purchase.
func withoutCall(c *Claim) attempt { return attempt{Claim: c, openCalls: c.Before.OpenCalls} }

// writePlans stores what a batch of claims has decided, in the claims' transaction.
func (s *Store) writePlans(ctx context.Context, tx pgx.Tx, claims []*Claim, p *plannedSteps) error {
	batch := &pgx.Batch{}
	assumed := queueAssumedCalls(batch, claims)
	recordAttempts(batch, p.attempts, false)
	if ids := p.review.IDs; len(ids) > 0 {
		batch.Queue(`
			UPDATE label_intents AS i
			SET state = 'in_doubt', settled_by = 'person'
			FROM unnest($1::uuid[]) AS t (intent_id)
			WHERE `+sameIntent+` AND i.finished_at IS NULL`, ids,
		).Exec(txn.Exactly("sending intents to manual review", len(ids)))
		p.review.QueueCheck(batch)
	}
	p.searches.Queue(batch)
	queueRelease(batch, p.released)
	queueRefuse(batch, p.refused)
	queueEvidence(batch, append(assumed, p.evidence...))
	if batch.Len() == 0 {
		return nil
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, s.cfg.River, p.searches.Jobs); err != nil {
		return err
	}
	return p.review.Publish(ctx, tx, s.cfg.River)
}

// recordAttempts counts the attempts and records their purchase calls as open. The guarantee rests on this
// statement: no purchase is sent before it has committed. If the worker then dies or the call times out, the next
// claim finds open_calls above zero, and machine.Next allows no call that could be charged separately.
//
// A call is stored with the id of its prepared shipment, and its ship date if that has moved. continued is true if the
// statement comes from [Store.RecordCall]. The claims have then already counted the attempts.
func recordAttempts(batch *pgx.Batch, attempts []attempt, continued bool) {
	if len(attempts) == 0 {
		return
	}
	t := columns.Unnest(attempts,
		columns.Of("intent_id", "uuid", func(a *attempt) uuid.UUID { return a.Lease.IntentID }),
		columns.Of("token", "uuid", func(a *attempt) *uuid.UUID { return columns.NullIfZero(a.callToken) }),
		columns.Of("open_calls", "integer", func(a *attempt) int { return a.openCalls }),
		columns.Of("call_until", "timestamptz", func(a *attempt) *time.Time { return columns.NullIfZero(a.callUntil) }),
		columns.Of("account", "text", func(a *attempt) string { return a.Account.Number }),
		columns.Of("options", "integer", func(a *attempt) int32 { return a.Account.Options }),
		columns.Of("credentials", "integer", func(a *attempt) int32 { return a.Account.Credentials }),
		columns.Of("with_key", "boolean", func(a *attempt) bool { return a.withKey() }),
		columns.Of("generation", "integer", func(a *attempt) int { return a.Order.Generation }),
		columns.Of("remote_id", "text", func(a *attempt) string { return a.Order.RemoteID }),
		columns.Of("ship_date", "text", func(a *attempt) string { return a.movedShipDate }),
		columns.Of("written_off", "integer", func(a *attempt) int { return a.writtenOff }))
	isContinued := t.Param(continued)
	batch.Queue(`
		UPDATE label_intents AS i
		SET attempts = i.attempts + CASE WHEN `+isContinued+` THEN 0 ELSE 1 END,
			-- An intent in doubt gets a new call only after lookups have resolved the doubt.
			state = CASE WHEN t.token IS NULL THEN i.state ELSE 'pending' END,
			settled_by = CASE WHEN t.token IS NULL THEN i.settled_by END,
			calls = i.calls + CASE WHEN t.token IS NULL THEN 0 ELSE 1 END,
			open_calls = t.open_calls,
			call_token = coalesce(t.token, i.call_token),
			empty_lookups = CASE WHEN t.token IS NULL THEN i.empty_lookups ELSE 0 END,
			called_account = CASE WHEN t.token IS NULL THEN i.called_account ELSE t.account END,
			called_options = CASE WHEN t.token IS NULL THEN i.called_options ELSE nullif(t.options, 0) END,
			called_credentials = CASE WHEN t.token IS NULL THEN i.called_credentials ELSE nullif(t.credentials, 0) END,
			called_with_key = CASE WHEN t.token IS NULL THEN i.called_with_key ELSE t.with_key END,
			first_called_at = CASE
				WHEN t.token IS NULL THEN i.first_called_at
				ELSE coalesce(i.first_called_at, clock_timestamp())
			END,
			last_call_until = coalesce(t.call_until, i.last_call_until),
			key_generation = t.generation,
			remote_id = CASE WHEN t.token IS NULL THEN i.remote_id ELSE nullif(t.remote_id, '') END,
			request = CASE
				WHEN t.ship_date = '' THEN i.request
				ELSE jsonb_set(i.request::jsonb, '{ship_date}', to_jsonb(t.ship_date))::json
			END,
			written_off = i.written_off + t.written_off
		FROM `+t.As("t")+`
		WHERE `+sameIntent+` AND i.finished_at IS NULL`, t.Args()...,
	).Exec(txn.Exactly("recording attempts", len(attempts)))
}

// withKey reports whether the planned call and all open calls carry the same carrier key.
func (c *Claim) withKey() bool {
	return c.Account.Caps.Key != nil && (c.Before.OpenCalls == 0 || c.Before.WithKey)
}

// deduplicated reports whether the carrier would treat the planned call and all open calls as one purchase.
func (c *Claim) deduplicated() bool { return c.withKey() && c.Account.Caps.Class(0) == carrier.Keyed }

// nextGeneration returns the generation of the next call's carrier key. A carrier that replays failures gets a new
// key once no call is open, and so does a prepared shipment that replaces another.
//
// A new ship date alone keeps the key. After a restore, the key may be all that prevents a second charge at a one-step
// carrier, and the restored database would not know of a later generation.
func (c *Claim) nextGeneration() int {
	replaced := c.outdatedRemoteID != "" && c.outdatedRemoteID != c.Order.RemoteID
	if replaced || machine.ReplaysFailures(c.Account.Caps) && c.Before.OpenCalls == 0 && c.Before.Calls > 0 {
		return c.Order.Generation + 1
	}
	return c.Order.Generation
}

// Call is a purchase call under a lease that was taken for a preparation or a lookup.
type Call struct {
	// Claim is the claim as it will be once the call is on record.
	Claim Claim

	// AfterLookup is true if a lookup under this lease has ruled out the open calls.
	AfterLookup bool
}

// RecordCall records a purchase call under the claim's lease, together with the id of its prepared shipment, and
// updates the claim. The call may be sent only if it returns true. It returns false if the lease has expired, the
// order has been withdrawn, or an earlier call's label has arrived.
func (s *Store) RecordCall(ctx context.Context, c *Claim, remoteID string) (bool, error) {
	call := &Call{Claim: *c, AfterLookup: c.Before.OpenCalls > 0}
	next := &call.Claim
	next.Plan.Step, next.Order.RemoteID = machine.CallStep, remoteID
	next.Before.State, next.Before.OpenCalls, next.Before.Restored = machine.Pending, 0, false
	next.Order.Generation = next.nextGeneration()
	recorded, err := s.calls.Do(ctx, call)
	if err != nil {
		return false, fmt.Errorf("recording a call of label intent %s: %w", c.Lease.IntentID, err)
	}
	if recorded {
		*c = *next
	}
	return recorded, nil
}

// RecordCallBatch is the transaction of [Store.RecordCall].
func (s *Store) RecordCallBatch(ctx context.Context, calls []*Call) ([]bool, error) {
	recorded := make([]bool, len(calls))
	err := s.cfg.Txn.ForBatches().InTx(ctx, "record", func(ctx context.Context, tx pgx.Tx) error {
		states, err := lockLeases(ctx, tx, columns.Values(calls, func(c **Call) Lease { return (*c).Claim.Lease }))
		if err != nil {
			return err
		}
		if err := fault.Point(ctx, "record", "key_locked"); err != nil {
			return err
		}
		var attempts []attempt
		for i, call := range calls {
			switch state := states[i]; {
			case state.until.IsZero():
				recorded[i] = false
			case state.recorded: // An earlier try of this transaction has committed.
				recorded[i] = true
			case state.withdrawn, state.sold && !call.AfterLookup: // The next claim decides.
				recorded[i] = false
			default:
				a := openCall(&call.Claim, state.until)
				if call.AfterLookup {
					a.writtenOff = 1
				}
				recorded[i], attempts = true, append(attempts, a)
			}
		}
		if len(attempts) == 0 {
			return nil
		}
		batch := &pgx.Batch{}
		recordAttempts(batch, attempts, true)
		return tx.SendBatch(ctx, batch).Close()
	})
	return recorded, err
}

// leaseState is the state of an intent whose attempt wants to record a call.
type leaseState struct {
	// until is the end of the lease, or zero if the attempt no longer holds it.
	until time.Time

	// recorded is true if the attempt's call is on record, and sold if an earlier call's label has arrived.
	recorded, sold, withdrawn bool
}

// lockLeases locks the keys of the leases that are still valid. It reads the intents in a second statement, to see
// the changes of a transaction that the lock has waited for.
func lockLeases(ctx context.Context, tx pgx.Tx, leases []Lease) ([]leaseState, error) {
	states := make([]leaseState, len(leases))
	var n int
	var state leaseState
	batch := &pgx.Batch{}
	keys := leaseTable(leases)
	batch.Queue(`
		SELECT t.n, k.locked_until
		FROM (SELECT * FROM `+keys.NumberedAs("t")+` ORDER BY caller_id COLLATE "C", idem_key COLLATE "C") AS t
		CROSS JOIN LATERAL (
			SELECT k.locked_until FROM idempotency_keys AS k
			WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key
				AND k.lease_token = t.token AND k.locked_until > clock_timestamp()
			FOR NO KEY UPDATE
		) AS k`, keys.Args()...,
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&n, &state.until}, func() error {
			states[n-1].until = state.until
			return nil
		})
		return err
	})
	intents := columns.Unnest(leases,
		columns.Of("intent_id", "uuid", func(l *Lease) uuid.UUID { return l.IntentID }),
		columns.Of("token", "uuid", func(l *Lease) uuid.UUID { return l.Token }))
	selected := columns.List{
		columns.Read("t.n", &n),
		columns.Read("i.call_token IS NOT DISTINCT FROM t.token", &state.recorded),
		columns.Read(settle.SoldLate("i.intent_id"), &state.sold),
		columns.Read("i.cancelled_by IS NOT NULL OR coalesce(i.buy_by <= clock_timestamp(), false)", &state.withdrawn),
	}
	batch.Queue(`
		SELECT `+selected.SQL()+` FROM `+intents.NumberedAs("t")+`
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i`, intents.Args()...,
	).Query(func(rows pgx.Rows) error {
		return selected.ForEach(rows, func() error {
			state.until = states[n-1].until
			states[n-1] = state
			return nil
		})
	})
	return states, tx.SendBatch(ctx, batch).Close()
}
