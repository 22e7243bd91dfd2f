package outbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/machine"
)

// admitItem is a purchase job that asks the dispatcher. holder is made before the transaction, so that a
// retry after an unknown commit recognises its own permit.
type admitItem struct {
	buyer  *Buyer
	job    *river.Job[BuyLabel]
	holder uuid.UUID
}

// pass lets a job claim its intent, and says which steps it may take.
type pass struct {
	account Account

	// permit is nil if the planned step sends no request.
	permit *dispatch.Permit

	// held is true if the step must do without a purchase.
	held bool

	// routed is true if the order's choices have been weighed.
	routed bool

	// For a RankStep: the accounts that may be asked for a quote, and why others never will be.
	quotes     map[string]*dispatch.Permit
	unquotable map[string]Reason
}

// covers reports whether the pass allows the step that a claim has planned.
func (p *pass) covers(c *claimed) bool {
	if c.before.MayMove() && (c.order.choices.dropped() || !p.routed && !c.order.choices.atFirst(c.before)) {
		return false
	}
	switch c.plan.Step {
	case machine.CallStep, machine.PrepareStep:
		return p.permit != nil && p.permit.Purchase
	case machine.LookupStep:
		return p.permit != nil
	case machine.RankStep:
		return p.quotes != nil
	default:
		return true
	}
}

// unpriced reports whether the purchase should be quoted first, for the account's spend limit.
func (p *pass) unpriced() bool { return p != nil && p.permit != nil && p.permit.Unpriced }

// admitted is the dispatcher's response to a job: a pass or, if that is nil, the job's result.
type admitted struct {
	pass   *pass
	result error

	// carrier is the intent's account, and ended is set if the order was withdrawn or needs manual review.
	carrier string
	ended   *machine.Conclusion
}

// admitAll decides, for a batch of jobs, which choice each order uses and whether it goes now or is
// parked. It needs no lease: it changes an intent only if no call is open and no attempt holds it.
func (o *Outbox) admitAll(ctx context.Context, items []admitItem) ([]admitted, error) {
	results := make([]admitted, len(items))
	err := o.txn.InTx(ctx, "admit", func(ctx context.Context, tx pgx.Tx) error {
		ids := columns.Values(items, func(it *admitItem) uuid.UUID { return it.job.Args.IntentID })
		rows, lost, err := o.lockIntents(ctx, tx, ids)
		if err != nil {
			return err
		}
		r := router{outbox: o, lost: lost}
		accounts, unknown := o.accountsOf(items, rows)
		if len(unknown) > 0 {
			batch := &pgx.Batch{}
			accountstate.QueueReadRemoved(batch, &r.removed)
			if err := tx.SendBatch(ctx, batch).Close(); err != nil {
				return err
			}
		}
		r.session, err = o.dispatcher.Begin(ctx, tx, append(accounts, unknown...),
			columns.Values(ids, func(id *uuid.UUID) dispatch.Key { return dispatch.Key{Kind: BuyLabel{}.Kind(), ID: *id} }))
		if err != nil {
			return err
		}
		seen := make(map[uuid.UUID]bool, len(items))
		for _, i := range inTurn(ids, rows) {
			switch row, found := rows[ids[i]]; {
			case !found:
				results[i] = admitted{result: river.JobCancel(fmt.Errorf("there is no label intent %s", ids[i]))}
			case seen[ids[i]]:
				results[i] = admitted{result: river.JobSnooze(time.Second)}
			default:
				results[i], seen[ids[i]] = r.admit(items[i], row), true
			}
		}
		if err := o.concludeUnleased(ctx, tx, r.concluded); err != nil {
			return err
		}
		return r.session.Write(ctx, tx)
	})
	if err != nil {
		return nil, fmt.Errorf("dispatching %d intents: %w", len(items), err)
	}
	return results, nil
}

// inTurn returns the positions of the ids by priority and age.
func inTurn(ids []uuid.UUID, rows map[uuid.UUID]claimRow) []int {
	orders := columns.Values(ids, func(id *uuid.UUID) order { return rows[*id].order })
	positions := make([]int, len(ids))
	for i := range positions {
		positions[i] = i
	}
	slices.SortStableFunc(positions, func(i, j int) int {
		return cmp.Or(cmp.Compare(orders[i].class, orders[j].class),
			dispatch.OrderedAt(ids[i], orders[i].createdAt).Compare(dispatch.OrderedAt(ids[j], orders[j].createdAt)))
	})
	return positions
}

// lockIntents locks the keys of the intents, in the order of all batches, and reads them. lost is true if
// the database may have lost commits, so that no intent is known to be without a label.
func (o *Outbox) lockIntents(ctx context.Context, tx pgx.Tx, ids []uuid.UUID) (rows map[uuid.UUID]claimRow, lost bool, err error) {
	rows = make(map[uuid.UUID]claimRow, len(ids))
	batch := &pgx.Batch{}
	batch.Queue(`
		SELECT FROM idempotency_keys AS k
		WHERE (k.caller_id, k.idem_key) IN (SELECT caller_id, idem_key FROM label_intents WHERE intent_id = ANY ($1))
		ORDER BY k.caller_id COLLATE "C", k.idem_key COLLATE "C"
		FOR NO KEY UPDATE OF k`, ids)
	queueReadIntents(batch, ids, o.cfg.Now(), rows)
	queueReadLost(batch, &lost)
	// An intent whose key was purged is not among the rows. It has ended.
	batch.Queue(`SELECT intent_id FROM label_intents WHERE intent_id = ANY ($1) AND finished_at IS NOT NULL`, ids).
		Query(func(r pgx.Rows) error {
			var id uuid.UUID
			_, err := pgx.ForEachRow(r, []any{&id}, func() error {
				rows[id] = claimRow{}
				return nil
			})
			return err
		})
	err = tx.SendBatch(ctx, batch).Close()
	return rows, lost, err
}

// accountsOf returns the configured accounts that the batch's intents may use, and their current accounts
// that are not configured. An order may be parked for those.
func (o *Outbox) accountsOf(items []admitItem, rows map[uuid.UUID]claimRow) (accounts, unknown []dispatch.Account) {
	for _, it := range items {
		order := rows[it.job.Args.IntentID].order
		if _, known := it.buyer.accounts[order.carrier]; !known && order.carrier != "" {
			unknown = append(unknown, dispatch.Account{Name: order.carrier})
		}
		names := []string{order.carrier}
		if order.choices != nil {
			names = columns.Values(order.choices.List, func(c *storedChoice) string { return c.Carrier })
		}
		for _, name := range append(names, order.carrier) {
			a, known := it.buyer.accounts[name]
			if known && !slices.ContainsFunc(accounts, func(d dispatch.Account) bool { return d.Name == name }) {
				accounts = append(accounts, o.dispatchAccount(a))
			}
		}
	}
	return accounts, unknown
}

// concludeUnleased stores conclusions about intents whose keys are locked and that have no open call or
// no current lease. It revokes any lease, so its holder can no longer record a purchase.
func (o *Outbox) concludeUnleased(ctx context.Context, tx pgx.Tx, items []completeItem) error {
	if _, err := o.completer.fence(ctx, tx, items, `true`); err != nil {
		return err
	}
	var w write
	for _, it := range items {
		w.add(it)
	}
	return w.run(ctx, tx, o.river)
}

// dispatchAccount returns an account's limits.
func (o *Outbox) dispatchAccount(a Account) dispatch.Account {
	name := a.Carrier.Name()
	d := dispatch.Account{
		Name: name, RequestsPerMinute: a.RequestsPerMinute, RatePerSecond: a.RatePerSecond,
		Lease: o.leases.Of(name) + a.slotWaits(), Queue: SharedQueue,
	}
	if a.Share > 0 {
		d.Queue = Queue(name)
	}
	return d
}

// slotWaits is how much longer an attempt's lease is at an account with a low request limit, so that a
// quote, a preparation and the purchase each have time to wait for their slot.
func (a Account) slotWaits() time.Duration {
	spacing := policy.Limits{RequestsPerMinute: a.RequestsPerMinute}.Spacing()
	if spacing < 2*time.Second || spacing > 2*time.Minute {
		return 0
	}
	return 4 * spacing
}

// classOf returns the dispatcher's class for a priority.
func classOf(p Priority) policy.Class {
	switch p {
	case PriorityHigh:
		return policy.High
	case PriorityLow:
		return policy.Low
	default:
		return policy.Normal
	}
}
