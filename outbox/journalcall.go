package outbox

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/internal/platform/fault"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/settle"
)

// callItem asks to record a purchase call under a lease that was taken for a lookup or a preparation.
type callItem struct {
	// call is the claim as it stands once the call is planned.
	call    claimed
	account claimItem

	// afterLookup is true if a lookup under this lease has ruled out the open calls.
	afterLookup bool
}

// journalCall records a call under the attempt's lease, and stores the preparation's id. Nothing may be sent
// unless it returns true. It is idempotent.
func (o *Outbox) journalCall(ctx context.Context, c *claimed, a Account, remoteID string) (bool, error) {
	caps := a.Carrier.Capabilities()
	it := callItem{call: *c, account: claimItem{account: a.Carrier.Account(), options: a.OptionsSum, caps: caps}, afterLookup: c.before.OpenCalls > 0}
	it.call.before.State, it.call.before.OpenCalls, it.call.before.Restored = Pending, 0, false
	it.call.order.remoteID = remoteID
	it.call.order.generation = nextGeneration(it.call, caps)
	held, err := o.journalling.Do(ctx, &it)
	if err != nil {
		return false, fmt.Errorf("journalling a call of label intent %s: %w", c.lease.intentID, err)
	}
	if held {
		c.before, c.order = it.call.before, it.call.order
		c.plan.Step = machine.CallStep
	}
	return held, nil
}

// journalAll records a batch of calls, and returns for each whether it may be sent.
func (o *Outbox) journalAll(ctx context.Context, items []*callItem) ([]bool, error) {
	held := make([]bool, len(items))
	err := o.txn.InTx(ctx, "journal", func(ctx context.Context, tx pgx.Tx) error {
		rows, err := lockLeases(ctx, tx, columns.Values(items, func(it **callItem) lease { return (*it).call.lease }))
		if err != nil {
			return err
		}
		if err := fault.Point(ctx, "journal", "key_locked"); err != nil {
			return err
		}
		j := journal{sameAttempt: true}
		for i, it := range items {
			row := rows[i]
			switch {
			case row.until.IsZero():
				held[i] = false
			case row.counted: // An earlier try of this transaction has committed.
				held[i] = true
			case row.withdrawn, row.sold && !it.afterLookup: // The next claim decides.
				held[i] = false
			default:
				held[i] = true
				j.preparedCall(it, row.until)
			}
		}
		return j.write(ctx, tx, o.river)
	})
	return held, err
}

func (j *journal) preparedCall(it *callItem, leaseEnd time.Time) {
	j.call(it.call, it.account, leaseEnd)
	writtenOff := 0
	if it.afterLookup {
		writtenOff = 1
	}
	j.remoteIDs, j.writtenOff = append(j.remoteIDs, it.call.order.remoteID), append(j.writtenOff, writtenOff)
}

// leaseRow is the state of an intent whose attempt wants to call.
type leaseRow struct {
	// until is the end of the lease, or zero if the attempt has lost it.
	until time.Time

	// counted is true if the attempt's call is on record, and sold if an earlier call's label has arrived.
	counted, sold, withdrawn bool
}

// lockLeases locks the keys of the leases that are current, in the order of all batches. It reads the intents
// in a second statement, to see the changes of a transaction that it has waited for.
func lockLeases(ctx context.Context, tx pgx.Tx, leases []lease) ([]leaseRow, error) {
	tokens := columns.Values(leases, func(l *lease) uuid.UUID { return l.token })
	found := make([]leaseRow, len(leases))
	var n int
	var row leaseRow
	batch := &pgx.Batch{}
	batch.Queue(`
		SELECT t.n, k.locked_until
		FROM (
			SELECT * FROM unnest($1::text[], $2::text[], $3::uuid[]) WITH ORDINALITY AS t (caller_id, idem_key, token, n)
			ORDER BY caller_id COLLATE "C", idem_key COLLATE "C"
		) AS t
		CROSS JOIN LATERAL (
			SELECT k.locked_until FROM idempotency_keys AS k
			WHERE k.caller_id = t.caller_id AND k.idem_key = t.idem_key
				AND k.lease_token = t.token AND k.locked_until > clock_timestamp()
			FOR NO KEY UPDATE
		) AS k`,
		columns.Values(leases, func(l *lease) string { return l.slot.caller }), columns.Values(leases, func(l *lease) string { return l.slot.key }), tokens,
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&n, &row.until}, func() error {
			found[n-1].until = row.until
			return nil
		})
		return err
	})
	batch.Queue(`
		SELECT t.n, i.call_token IS NOT DISTINCT FROM t.token, `+settle.SoldLate("i.intent_id")+`,
			i.cancelled_by IS NOT NULL OR coalesce(i.buy_by <= clock_timestamp(), false)
		FROM unnest($1::uuid[], $2::uuid[]) WITH ORDINALITY AS t (intent_id, token, n)
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i`,
		columns.Values(leases, func(l *lease) uuid.UUID { return l.intentID }), tokens,
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&n, &row.counted, &row.sold, &row.withdrawn}, func() error {
			row.until = found[n-1].until
			found[n-1] = row
			return nil
		})
		return err
	})
	return found, tx.SendBatch(ctx, batch).Close()
}
