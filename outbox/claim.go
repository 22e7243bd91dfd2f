package outbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/internal/platform/fault"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// claimItem requests a lease. The token is generated before the transaction, so that a retry after an
// unknown commit recognises its own lease.
type claimItem struct {
	intentID uuid.UUID
	token    uuid.UUID
	carrier  string
	account  string
	options  int32
	caps     carrier.Capabilities

	// twoSteps is true if the carrier sells only prepared shipments.
	twoSteps bool

	// quotes is true if the carrier can quote, and held while its account allows no purchases.
	quotes, held bool

	// checks is true if a recovery looks up the parcel's other versions.
	checks bool

	// pass limits the steps that may be planned.
	pass *pass
}

// claimStatus is how a claim ended.
type claimStatus string

const (
	granted      claimStatus = "granted"   // the lease is ours, for one step
	endedAlready claimStatus = "ended"     // final, searched for or in manual review: no job is needed
	heldByOther  claimStatus = "held"      // another attempt acts on it
	notCovered   claimStatus = "uncovered" // the step needs another account, or more than the pass allows
	tooEarly     claimStatus = "early"     // nothing to do before wait has passed
)

// claimed is the result of a claim: a lease with a plan, or a time to wait. Jobs hold it by pointer: at 1.4 KB
// per copy, it would double the stack of every job in flight.
type claimed struct {
	status claimStatus
	wait   time.Duration

	// These use the process's clock. began is just before the claim and told just after it. deadline is
	// never later than the lease's end in the database.
	began, deadline, told time.Time

	lease    lease
	plan     machine.Plan
	before   machine.Progress // as planned on: without the call that the plan is about to make
	order    order
	tookOver bool

	// lastCall is the token of the last purchase call before this claim.
	lastCall uuid.UUID

	// suspects are the other choices that may have received a lost call.
	suspects []int

	// found is [recovery.Standing.Found].
	found []string
}

// lease is the right of one attempt to act on an intent, until the database's clock says otherwise.
type lease struct {
	intentID uuid.UUID
	slot     slot
	token    uuid.UUID
}

// order is the immutable part of an attempt: the current choice and its names at the carrier.
type order struct {
	parcel      Parcel
	carrier     string
	carrierName string // the account's current name, if that is not its id
	reference   string
	requestID   string
	request     []byte
	shipment    carrier.Shipment // decoded from request by a claim
	createdAt   time.Time
	generation  int    // of the carrier key
	remoteID    string // of what a two-step carrier made
	format      carrier.RequestFormat
	choices     *choices // nil without fallbacks
	traceParent string
	billedOnUse bool
	class       policy.Class
}

func (o *Outbox) claimItem(a Account, held bool) claimItem {
	account := a.Carrier
	item := claimItem{carrier: account.Name(), account: account.Account(), options: a.OptionsSum, caps: o.capabilities(account), held: held}
	_, item.twoSteps = account.(carrier.Preparer)
	_, item.quotes = account.(carrier.Rater)
	item.checks = o.planner.Load() != nil
	return item
}

// claimLease takes a lease. It outlives the job's context, because an abandoned claim would leave an
// open call that was never sent.
func (o *Outbox) claimLease(ctx context.Context, id uuid.UUID, p *pass) (*claimed, error) {
	account := p.account.Carrier
	ctx = context.WithoutCancel(ctx)
	token, err := uuid.NewRandom()
	if err != nil {
		return nil, fmt.Errorf("making a lease token: %w", err)
	}
	// After an unknown commit the lease may be ours, so the same claim is retried until it would have
	// expired.
	item := o.claimItem(p.account, p.held)
	item.intentID, item.token, item.pass = id, token, p
	pause := backoff.NewExponentialBackOff(
		backoff.WithInitialInterval(100*time.Millisecond),
		backoff.WithMaxInterval(time.Second),
		backoff.WithMaxElapsedTime(o.leases.Of(account.Name())),
	)
	c, err := backoff.RetryWithData(func() (*claimed, error) {
		c, err := o.claiming.Do(ctx, item)
		if err != nil && !errors.Is(err, ErrUnavailable) {
			return c, backoff.Permanent(err)
		}
		return c, err
	}, pause)
	if err != nil {
		return nil, fmt.Errorf("claiming label intent %s: %w", id, err)
	}
	if c.status == granted && c.tookOver {
		o.cfg.Metrics.takeovers.Inc()
	}
	return c, nil
}

// claimAll takes leases, plans each attempt and records the plan in one transaction, so that a
// purchase call is committed before it is sent. Intents are read after their keys are locked, in a
// separate statement, to see the previous holder's changes.
func (o *Outbox) claimAll(ctx context.Context, items []claimItem) ([]*claimed, error) {
	var results []*claimed
	err := o.txn.InTx(ctx, "claim", func(ctx context.Context, tx pgx.Tx) error {
		if err := o.requireLineage(ctx, tx); err != nil {
			return err
		}
		taken, rows, err := o.takeLeases(ctx, tx, items)
		if err != nil {
			return err
		}
		if err := fault.Point(ctx, "claim", "leases_taken"); err != nil {
			return err
		}
		var j journal
		results = make([]*claimed, len(items))
		for i, it := range items {
			row, known := rows[it.intentID]
			if !known {
				results[i] = &claimed{status: endedAlready}
				continue
			}
			if row.order.carrier != it.carrier && row.order.choices == nil && !row.progress.State.Final() {
				return fmt.Errorf("%w: label intent %s is ordered from %s and not from %s",
					txn.ErrBroken, it.intentID, row.order.carrier, it.carrier)
			}
			takeover, ours := taken[it.intentID]
			if !ours || row.leaseToken != it.token {
				results[i] = new(row.notOurs())
				continue
			}
			results[i] = new(o.decide(it, row, takeover, &j))
		}
		return j.write(ctx, tx, o.river)
	})
	if err != nil {
		return nil, fmt.Errorf("claiming %d intents: %w", len(items), err)
	}
	return results, nil
}

// decide plans the step of an intent whose lease was taken, and puts it on the journal.
func (o *Outbox) decide(it claimItem, row claimRow, takeover bool, j *journal) claimed {
	c := claimed{
		status:   granted,
		lease:    lease{intentID: it.intentID, slot: row.owner, token: it.token},
		before:   row.progress,
		order:    row.order,
		tookOver: takeover,
		lastCall: row.callToken,
		began:    row.asked,
		told:     o.cfg.Now(),
		deadline: row.asked.Add(row.leaseEnd.Sub(row.progress.Now)),
	}
	if row.settledBy == SettledByPerson {
		// It went to manual review while this claim waited for the lock.
		j.release(c)
		c.status = endedAlready
		return c
	}
	if row.order.carrier != it.carrier {
		j.release(c)
		c.status = notCovered
		return c
	}
	if _, withdrawn := machine.ConcludeIdle(c.before); !withdrawn || row.loss.unmet() {
		if err := c.order.understand(); err != nil {
			o.cfg.Logger.Error("the order cannot be read; it waits for a newer worker", zap.Stringer("intent_id", it.intentID), zap.Error(err))
			j.refused.add(c.lease)
			c.status, c.wait = tooEarly, refusedWait
			return c
		}
	}
	c.before.Held, c.before.CanVoid = it.held, it.caps.Void
	if row.callToken == it.token {
		// An earlier try of this transaction had committed: the call is on record already.
		c.plan = machine.Plan{Step: machine.CallStep, Reason: machine.NothingOpen}
		c.before.OpenCalls--
		c.before.Calls--
		return c
	}
	o.plan(&c, it, row)
	if row.loss.unmet() {
		j.lose(c, row.loss, it.checks)
	}
	if !it.pass.covers(&c) {
		j.release(c)
		c.status = notCovered
		return c
	}
	switch c.plan.Step {
	case machine.CallStep:
		c.order.generation = nextGeneration(c, it.caps)
		j.call(c, it, row.leaseEnd)
	case machine.LookupStep, machine.PrepareStep, machine.RankStep, machine.IdleStep, machine.MoveStep:
		j.attempt(c)
	case machine.WaitStep:
		c.status, c.wait = tooEarly, c.plan.Delay
		j.release(c)
	case machine.SearchStep:
		c.status = endedAlready
		j.search(c)
	case machine.ReviewStep:
		c.status = endedAlready
		j.leave(c)
	}
	return c
}

// plan sets the step of a claim, and the progress on which it is planned.
func (o *Outbox) plan(c *claimed, it claimItem, row claimRow) {
	if row.calledOptions != 0 && it.options != 0 && row.calledOptions != it.options {
		c.before.Account = "" // Under other options, it may be another account at the carrier.
	}
	if row.loss.unmet() {
		c.before, row.loss.Cleared = withLostCall(row, c.before, it), nil
		c.order.remoteID = "" // What was bought may be another thing than the backup knows of.
	}
	if c.before.Restored {
		c.suspects = c.order.choices.suspects(row.loss.Cleared)
		_, elsewhere := c.sameAccount()
		c.before.Elsewhere = len(elsewhere) > 0
		c.found = row.loss.Found
		c.before.Located = c.found != nil && !c.order.names(c.found[0])
	}
	if it.twoSteps {
		c.judgePreparation(it.account)
	}
	if it.pass != nil && it.pass.quotes != nil && c.before.Calls == 0 {
		c.before.Unranked = true // A choice that had no price can be quoted now.
	}
	c.plan = machine.Next(c.before, it.account, it.caps, o.cfg.Policy)
	quote := it.quotes && c.before.OpenCalls == 0 && (it.pass.unpriced() || bytes.Contains(c.order.request, []byte(`"max_cost_cents":`)))
	if c.plan.Step == machine.CallStep && (it.twoSteps || quote) && c.order.remoteID == "" {
		c.plan.Step = machine.PrepareStep
	}
}

// preview returns the plan that a claim would make now.
func (o *Outbox) preview(row claimRow, account Account, held bool) claimed {
	c := claimed{before: row.progress, order: row.order}
	c.before.Held, row.leaseEnd = held, row.progress.Now.Add(o.leases.Of(account.Carrier.Name()))
	it := o.claimItem(account, held)
	it.checks = false // They begin with the claim, so a job must not wait for them before it.
	o.plan(&c, it, row)
	return c
}

// judgePreparation drops a preparation made at another account once no call is open. Without a
// preparation, the next call would differ from an open one, so the key cannot deduplicate it.
func (c *claimed) judgePreparation(account string) {
	if c.before.OpenCalls == 0 && c.before.Account != account {
		c.order.remoteID = ""
	}
	if c.order.remoteID == "" {
		c.before.WithKey = false
	}
}

// notOurs says why the lease could not be taken.
func (r claimRow) notOurs() claimed {
	if r.keyState != "started" || r.settledBy == SettledByPerson {
		return claimed{status: endedAlready}
	}
	return claimed{status: heldByOther, wait: max(0, r.leaseEnd.Sub(r.progress.Now))}
}

// maxStretch bounds how much longer a lease gets after calls that did not fit into it. Sixteen leases
// exceed the slowest claim that can still succeed.
const maxStretch = 15

// takeLeases takes the free leases and reads the intents. The first map says whether each was taken
// over from an expired lease.
func (o *Outbox) takeLeases(
	ctx context.Context, tx pgx.Tx, items []claimItem,
) (map[uuid.UUID]bool, map[uuid.UUID]claimRow, error) {
	ids, tokens := make([]uuid.UUID, len(items)), make([]uuid.UUID, len(items))
	for i, it := range items {
		ids[i], tokens[i] = it.intentID, it.token
	}
	asked := o.cfg.Now()
	taken := make(map[uuid.UUID]bool, len(items))
	rows := make(map[uuid.UUID]claimRow, len(items))
	batch := &pgx.Batch{}
	batch.Queue(txn.DeclareSchema)
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET lease_token = t.lease_token,
			-- An earlier try of this transaction may have taken it, and journalled how long it lasts.
			locked_until = CASE
				WHEN k.lease_token = t.lease_token THEN k.locked_until
				ELSE clock_timestamp() + make_interval(secs => t.lease)
			END
		FROM (
			SELECT
				t.lease_token, i.intent_id, i.caller_id, i.idem_key, i.call_token,
				coalesce(($3::jsonb ->> i.carrier)::float8, $4) * (1 + least(i.unbegun, $5)) + t.extra AS lease,
				was.lease_token AS was
			FROM unnest($1::uuid[], $2::uuid[], $6::float8[]) AS t (intent_id, lease_token, extra)
			CROSS JOIN LATERAL (
				SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
			) AS i
			CROSS JOIN LATERAL (
				SELECT k.lease_token FROM idempotency_keys AS k
				WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
			) AS was
			-- A person decides: no lease is to be had.
			WHERE i.settled_by IS DISTINCT FROM 'person'
			-- One order for all batches.
			ORDER BY i.caller_id, i.idem_key
		) AS t
		WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key
			AND k.state = 'started'
			AND (
				k.lease_token = t.lease_token
				-- clock_timestamp, not now(): a batch may have waited for the lock.
				OR (k.locked_until IS NULL OR k.locked_until <= clock_timestamp())
				-- An earlier try took a lease and journalled its call, and others have held the intent since: they may
				-- have waited out that call. A new call needs another token.
				AND t.call_token IS DISTINCT FROM t.lease_token
			)
		RETURNING t.intent_id, t.was IS NOT NULL AND t.was NOT IN (t.lease_token, `+query.RefusedToken+`)`,
		ids, tokens, o.leases.JSON(), o.cfg.Lease.Seconds(), maxStretch,
		columns.Values(items, func(it *claimItem) float64 { return it.pass.account.slotWaits().Seconds() }),
	).Query(func(r pgx.Rows) error {
		var id uuid.UUID
		var takeover bool
		_, err := pgx.ForEachRow(r, []any{&id, &takeover}, func() error {
			taken[id] = takeover
			return nil
		})
		return err
	})
	queueReadIntents(batch, ids, asked, rows)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return nil, nil, err
	}
	return taken, rows, nil
}
