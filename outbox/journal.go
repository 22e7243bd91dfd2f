package outbox

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/search"
	"waybill/outbox/internal/txn"
)

// journal collects what a batch of claims decided, and writes it before anything is sent.
type journal struct {
	// Every attempt, and for those that call what the call leaves open.
	ids       []uuid.UUID
	tokens    []*uuid.UUID // nil: no purchase call
	openCalls []int32
	callUntil []*time.Time
	accounts  []string
	options   []int32
	withKey   []bool

	// generations are those of the carrier keys in use from now on.
	generations []int32

	// sameAttempt is true for calls under leases that were counted as attempts already. These also store
	// their preparations, and write off the calls that a lookup has ruled out.
	sameAttempt bool
	remoteIDs   []string
	writtenOff  []int

	// Leases given back at once: there was nothing to do.
	released releases

	// Leases on orders that this worker does not understand.
	refused releases

	// Calls that may have been made before a restore.
	lost []lostCall

	// Intents left to a person.
	left     events.Ended
	evidence evidenceRows

	searches search.Starts
}

// call records a purchase call as open. It may be in flight until its lease ends, plus one quiet
// period for a process that pauses just before sending.
func (j *journal) call(c claimed, it claimItem, leaseEnd time.Time) {
	if it.caps.Lookup != nil {
		leaseEnd = leaseEnd.Add(it.caps.Lookup.QuietPeriod())
	}
	j.ids = append(j.ids, c.lease.intentID)
	j.tokens = append(j.tokens, &c.lease.token)
	j.openCalls = append(j.openCalls, int32(c.before.OpenCalls)+1) //nolint:gosec // G115: an integer column, read and written again.
	j.callUntil = append(j.callUntil, &leaseEnd)
	j.accounts = append(j.accounts, it.account)
	j.options = append(j.options, it.options)
	j.withKey = append(j.withKey, c.keyed(it.caps))
	j.generations = append(j.generations, int32(c.order.generation)) //nolint:gosec // G115: an integer column.
}

// keyed reports whether the planned call and all open ones carry the same key.
func (c *claimed) keyed(caps carrier.Capabilities) bool {
	return caps.Key != nil && (c.before.OpenCalls == 0 || c.before.WithKey)
}

// nextGeneration returns the generation of the next call's carrier key. A carrier that replays
// failures gets a new key once no call is open.
func nextGeneration(c claimed, caps carrier.Capabilities) int {
	if machine.ReplaysFailures(caps) && c.before.OpenCalls == 0 && c.before.Calls > 0 {
		return c.order.generation + 1
	}
	return c.order.generation
}

// attempt counts an attempt that sends no purchase.
func (j *journal) attempt(c claimed) {
	j.ids = append(j.ids, c.lease.intentID)
	j.tokens = append(j.tokens, nil)
	j.openCalls = append(j.openCalls, int32(c.before.OpenCalls)) //nolint:gosec // G115: as above.
	j.callUntil = append(j.callUntil, nil)
	j.accounts = append(j.accounts, "")
	j.options = append(j.options, 0)
	j.withKey = append(j.withKey, false)
	j.generations = append(j.generations, int32(c.order.generation)) //nolint:gosec // G115: as above.
}

// lose counts a call that may have been lost with a restore.
func (j *journal) lose(c claimed, l loss, checked bool) {
	j.lost = append(j.lost, lostCall{recovery.Enrolment{
		IntentID: c.lease.intentID, Recovery: l.Recovery, Calls: c.before.Calls - c.before.Unbegun, ByKey: c.before.WithKey, Checked: checked,
	}, c.before})
	// Without a lease token: no attempt of ours says this.
	j.evidence.add(lease{intentID: c.lease.intentID}, machine.Evidence{
		Kind: "buy", Outcome: string(carrier.Unknown), Reason: machine.LostWithRestore,
	})
}

func (j *journal) release(c claimed) { j.released.add(c.lease) }

// search hands an intent's open call over to a search.
func (j *journal) search(c claimed) {
	j.released.add(c.lease)
	j.searches.Add(c.lease.intentID, c.order.carrier)
}

// leave sends an intent to manual review.
func (j *journal) leave(c claimed) {
	j.released.add(c.lease)
	j.left.Add(c.lease.intentID, c.lease.slot.caller, string(InDoubt))
	// Without the lease token: it says what became of an attempt, and this one sent nothing. A claim that is run again
	// bears the same, and may call.
	j.evidence.add(lease{intentID: c.lease.intentID}, machine.Evidence{
		Kind: "buy", Outcome: string(carrier.Unknown), Reason: c.plan.Reason,
	})
}

func (j *journal) write(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx]) error {
	batch := &pgx.Batch{}
	queueLostCalls(batch, j.lost)
	if len(j.ids) > 0 {
		batch.Queue(`
			UPDATE label_intents AS i
			SET attempts = i.attempts + CASE WHEN $7 THEN 0 ELSE 1 END,
				-- A call is only planned when nothing is in doubt, or no longer.
				state = CASE WHEN t.token IS NULL THEN i.state ELSE 'pending' END,
				settled_by = CASE WHEN t.token IS NULL THEN i.settled_by END,
				calls = i.calls + CASE WHEN t.token IS NULL THEN 0 ELSE 1 END,
				open_calls = t.open_calls,
				call_token = coalesce(t.token, i.call_token),
				empty_lookups = CASE WHEN t.token IS NULL THEN i.empty_lookups ELSE 0 END,
				called_account = CASE WHEN t.token IS NULL THEN i.called_account ELSE t.account END,
				called_options = CASE WHEN t.token IS NULL THEN i.called_options ELSE nullif(t.options, 0) END,
				called_with_key = CASE WHEN t.token IS NULL THEN i.called_with_key ELSE t.with_key END,
				first_called_at = CASE
					WHEN t.token IS NULL THEN i.first_called_at
					ELSE coalesce(i.first_called_at, clock_timestamp())
				END,
				last_call_until = coalesce(t.call_until, i.last_call_until),
				key_generation = t.generation,
				remote_id = CASE WHEN $7 THEN nullif(t.remote_id, '') ELSE i.remote_id END,
				written_off = i.written_off + coalesce(t.written_off, 0)
			FROM unnest(
				$1::uuid[], $2::uuid[], $3::integer[], $4::timestamptz[], $5::text[], $6::boolean[], $8::integer[], $9::integer[],
				$10::text[], $11::integer[]
			) AS t (intent_id, token, open_calls, call_until, account, with_key, generation, options, remote_id, written_off)
			WHERE i.intent_id = t.intent_id AND i.finished_at IS NULL`,
			j.ids, j.tokens, j.openCalls, j.callUntil, j.accounts, j.withKey, j.sameAttempt, j.generations, j.options, j.remoteIDs, j.writtenOff,
		).Exec(txn.Exactly("journalling attempts", len(j.ids)))
	}
	if left := j.left.IDs; len(left) > 0 {
		batch.Queue(`
			UPDATE label_intents AS i
			SET state = 'in_doubt', settled_by = 'person'
			FROM unnest($1::uuid[]) AS t (intent_id)
			WHERE i.intent_id = t.intent_id AND i.finished_at IS NULL`,
			left,
		).Exec(txn.Exactly("leaving intents to a person", len(left)))
		j.left.Notify(batch)
	}
	j.searches.Queue(batch)
	j.released.queue(batch)
	queueRefused(batch, j.refused)
	j.evidence.queue(batch)
	if batch.Len() == 0 {
		return nil
	}
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	if err := jobs.Insert(ctx, tx, client, j.searches.Jobs); err != nil {
		return err
	}
	return j.left.Publish(ctx, tx, client)
}

// releases are leases that end without a change to the key.
type releases struct {
	callers, keys []string
	tokens        []uuid.UUID
}

func (r *releases) add(l lease) {
	r.callers = append(r.callers, l.slot.caller)
	r.keys = append(r.keys, l.slot.key)
	r.tokens = append(r.tokens, l.token)
}

func (r *releases) queue(batch *pgx.Batch) {
	if len(r.keys) == 0 {
		return
	}
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET locked_until = NULL, lease_token = NULL
		FROM unnest($1::text[], $2::text[], $3::uuid[]) AS t (caller_id, idem_key, token)
		WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key AND k.lease_token = t.token`,
		r.callers, r.keys, r.tokens,
	).Exec(txn.Exactly("giving leases back", len(r.keys)))
}
