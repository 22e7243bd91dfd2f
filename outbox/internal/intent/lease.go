package intent

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// Lease is the right of one attempt to act on an intent. It is stored on the intent's idempotency key, and
// expires by the database's clock. Another worker can then replace the token, which fences the old attempt: it
// can no longer record a call or store a result as the holder.
type Lease struct {
	IntentID uuid.UUID
	Key      Key
	Token    uuid.UUID
}

// sameKey and sameIntent join a key k or an intent i to a row t of a batch.
var (
	sameKey    = bykey.Match("k.caller_id", "t.caller_id") + ` AND k.idem_key = t.idem_key`
	sameIntent = bykey.Match("i.intent_id", "t.intent_id")
)

// maxStretch limits how a lease grows. Each call that did not fit into its lease adds one normal length to the next
// lease. The longest lease then outlasts any claim that does not time out.
const maxStretch = 15

// takeLeases takes the leases that are free or expired, and reads all the requested intents. The first map has an
// entry for each lease that was taken, which is true if it replaced an expired one.
func (s *Store) takeLeases(ctx context.Context, tx pgx.Tx, requests []ClaimRequest) (map[uuid.UUID]bool, map[uuid.UUID]*Row, error) {
	taken := make(map[uuid.UUID]bool, len(requests))
	t := columns.Unnest(requests,
		columns.Of("intent_id", "uuid", func(r *ClaimRequest) uuid.UUID { return r.IntentID }),
		columns.Of("lease_token", "uuid", func(r *ClaimRequest) uuid.UUID { return r.Token }),
		columns.Of("extra", "float8", func(r *ClaimRequest) float64 { return r.ExtraTime.Seconds() }))
	byAccount, byDefault := t.Param(s.cfg.Leases.JSON()), t.Param(s.cfg.Leases.Default.Seconds())
	batch := &pgx.Batch{}
	s.cfg.Guard(batch)
	batch.Queue(txn.DeclareSchema)
	batch.Queue(`
		UPDATE idempotency_keys AS k
		SET lease_token = t.lease_token,
			-- An earlier try of this transaction may have taken the lease, and recorded its end with the call.
			locked_until = CASE
				WHEN k.lease_token = t.lease_token THEN k.locked_until
				ELSE clock_timestamp() + make_interval(secs => t.lease)
			END
		FROM (
			SELECT
				t.lease_token, i.intent_id, i.caller_id, i.idem_key, i.call_token,
				coalesce((`+byAccount+`::jsonb ->> i.carrier)::float8, `+byDefault+`)
					* (1 + least(i.unbegun, `+t.Param(maxStretch)+`)) + t.extra AS lease,
				was.lease_token AS was
			FROM `+t.As("t")+`
			CROSS JOIN LATERAL (
				SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
			) AS i
			CROSS JOIN LATERAL (
				SELECT k.lease_token FROM idempotency_keys AS k
				WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
			) AS was
			-- Manual review blocks leases.
			WHERE i.settled_by IS DISTINCT FROM 'person'
			-- All batches lock keys in the same order, to avoid deadlocks.
			ORDER BY i.caller_id, i.idem_key
		) AS t
		WHERE `+sameKey+`
			AND k.state = 'started'
			AND (
				k.lease_token = t.lease_token
				-- clock_timestamp, not now(), because the batch may have waited for the lock.
				OR (k.locked_until IS NULL OR k.locked_until <= clock_timestamp())
				-- A free lease is not taken again with a token that has already recorded a call. Another attempt
				-- may have closed that call meanwhile, so sending it now would be a call without a record.
				AND t.call_token IS DISTINCT FROM t.lease_token
			)
		RETURNING t.intent_id, t.was IS NOT NULL AND t.was NOT IN (t.lease_token, `+query.RefusedToken+`)`, t.Args()...,
	).Query(func(r pgx.Rows) error { return collectFlags(r, taken) })
	rows := queueReadRows(batch, columns.Values(requests, func(r *ClaimRequest) uuid.UUID { return r.IntentID })...)
	return taken, rows, tx.SendBatch(ctx, batch).Close()
}

// fence says in which state a key's lease must be for a result to be stored.
type fence int

const (
	ownLease    fence = iota // The key has the result's token, even if the lease has expired meanwhile.
	noLiveLease              // The key has no lease, or an expired one.
	noLease                  // The key has no lease, not even an expired one.
	anyLease                 // Any lease is revoked.
)

// sql returns the fence as a condition on a key k and a result t.
func (f fence) sql() string {
	return [...]string{
		ownLease:    `k.lease_token = t.token`,
		noLiveLease: `(k.lease_token IS NULL OR k.locked_until <= clock_timestamp())`,
		noLease:     `coalesce(k.lease_token, ` + query.RefusedToken + `) = ` + query.RefusedToken,
		anyLease:    `true`,
	}[f]
}

// endLeases ends the lease of each result that passes the fence, and saves the response if the result is final. It
// returns those results by token, and only they may change their intents. It must be a transaction's first write,
// because it locks the keys.
func (s *Store) endLeases(ctx context.Context, tx pgx.Tx, results []Result, f fence) (map[uuid.UUID]*Result, error) {
	if len(results) == 0 {
		return nil, nil
	}
	t := columns.Unnest(columns.Values(results, (*Result).keyUpdate),
		columns.Of("caller_id", "text", func(u *keyUpdate) string { return u.lease.Key.Caller }),
		columns.Of("idem_key", "text", func(u *keyUpdate) string { return u.lease.Key.Name }),
		columns.Of("token", "uuid", func(u *keyUpdate) uuid.UUID { return u.lease.Token }),
		columns.Of("status", "smallint", func(u *keyUpdate) *int { return columns.NullIfZero(u.status) }),
		columns.Of("body", "bytea", func(u *keyUpdate) []byte { return u.body }))
	rows, _ := tx.Query(ctx, `
		UPDATE idempotency_keys AS k
		SET state = CASE WHEN t.status IS NULL THEN 'started' ELSE 'completed' END,
			response_status = t.status,
			response_body = t.body,
			expires_at = CASE
				WHEN t.status IS NOT NULL THEN clock_timestamp() + make_interval(secs => `+t.Param(s.cfg.KeyTTL.Seconds())+`)
			END,
			locked_until = NULL,
			lease_token = NULL
		FROM (SELECT * FROM `+t.As("t")+` ORDER BY caller_id COLLATE "C", idem_key COLLATE "C") AS t
		WHERE `+sameKey+`
			AND k.state = 'started' AND `+f.sql()+`
		RETURNING t.token, k.cancelled`, t.Args()...)
	cancellations := make(map[uuid.UUID]bool, len(results))
	if err := collectFlags(rows, cancellations); err != nil {
		return nil, fmt.Errorf("ending %d leases: %w", len(results), err)
	}
	passed := make(map[uuid.UUID]*Result, len(results))
	for _, r := range results {
		cancelled, ok := cancellations[r.Lease.Token]
		if cancelled && r.Conclusion.State == machine.Purchased {
			if err := discardCancelled(ctx, tx, &r); err != nil {
				return nil, err
			}
		}
		if ok {
			passed[r.Lease.Token] = &r
		}
	}
	return passed, nil
}

func leaseTable(leases []Lease) *columns.Table {
	return columns.Unnest(leases,
		columns.Of("caller_id", "text", func(l *Lease) string { return l.Key.Caller }),
		columns.Of("idem_key", "text", func(l *Lease) string { return l.Key.Name }),
		columns.Of("token", "uuid", func(l *Lease) uuid.UUID { return l.Token }))
}

// collectFlags reads rows of an id and a boolean into a map.
func collectFlags(rows pgx.Rows, into map[uuid.UUID]bool) error {
	var id uuid.UUID
	var flag bool
	_, err := pgx.ForEachRow(rows, []any{&id, &flag}, func() error {
		into[id] = flag
		return nil
	})
	return err
}
