package accept

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/stop"
	"waybill/storage/audit"
)

// insertKeys inserts the idempotency keys that are free. It returns the first order of each, sorted by key and with its
// reference. The installation's name is read here because a recovery can change it, and a query of its own would cost a round trip.
func insertKeys(ctx context.Context, tx pgx.Tx, orders []order) ([]order, error) {
	orders = slices.Clone(orders)
	slices.SortStableFunc(orders, func(a, b order) int { return cmp.Or(cmp.Compare(a.CallerID, b.CallerID), cmp.Compare(a.Key, b.Key)) })
	orders = slices.CompactFunc(orders, func(a, b order) bool { return a.key() == b.key() })
	t := columns.Unnest(orders,
		columns.Of("caller_id", "text", func(o *order) string { return o.CallerID }),
		columns.Of("idem_key", "text", func(o *order) string { return o.Key }),
		columns.Of("request_hash", "bytea", func(o *order) []byte { return o.Fingerprint[:] }))
	rows, _ := tx.Query(ctx, `
		INSERT INTO idempotency_keys (`+t.Names()+`)
		SELECT * FROM `+t.As("t")+`
		-- All batches lock keys in the same order, to avoid deadlocks.
		ORDER BY caller_id COLLATE "C", idem_key COLLATE "C"
		ON CONFLICT DO NOTHING
		RETURNING caller_id, idem_key, `+query.InstallationSQL, t.Args()...)
	inserted := make(map[intent.Key]bool, len(orders))
	var key intent.Key
	var installation query.Installation
	if _, err := pgx.ForEachRow(rows, []any{&key.Caller, &key.Name, &installation}, func() error {
		inserted[key] = true
		return nil
	}); err != nil {
		return nil, fmt.Errorf("inserting %d keys: %w", len(orders), err)
	}
	for i := range orders {
		orders[i].reference = installation.Reference(orders[i].Parcel)
	}
	return slices.DeleteFunc(orders, func(o order) bool { return !inserted[o.key()] }), nil
}

// insertIntents inserts the intents whose parcel is free, and returns their ids. It also returns the ids that a stop has refused.
func insertIntents(ctx context.Context, tx pgx.Tx, orders []order) (accepted, stopped map[uuid.UUID]bool, err error) {
	if len(orders) == 0 {
		return nil, nil, nil
	}
	t := columns.Unnest(orders,
		columns.Of("intent_id", "uuid", func(o *order) uuid.UUID { return o.intentID }),
		columns.Of("caller_id", "text", func(o *order) string { return o.CallerID }),
		columns.Of("idem_key", "text", func(o *order) string { return o.Key }),
		columns.Of("request_hash", "bytea", func(o *order) []byte { return o.Fingerprint[:] }),
		columns.Of("request_id", "text", func(o *order) string { return o.RequestID }),
		columns.Of("order_id", "bigint", func(o *order) *int64 { return columns.NullIfZero(o.Parcel.OrderID) }),
		columns.Of("shop", "text", func(o *order) string { return o.Parcel.Shop }),
		columns.Of("order_text", "text", func(o *order) *string { return columns.NullIfZero(o.Parcel.OrderText) }),
		columns.Of("order_quoted", "boolean", func(o *order) bool { return o.Parcel.Quoted }),
		columns.Of("parcel_no", "integer", func(o *order) int32 { return o.Parcel.ParcelNo }),
		columns.Of("label_version", "integer", func(o *order) int32 { return o.Parcel.LabelVersion }),
		columns.Of("carrier", "text", func(o *order) string { return o.Carrier }),
		columns.Of("reference", "text", func(o *order) string { return o.reference }),
		columns.Of("request", "json", func(o *order) string { return o.request }),
		columns.Of("void_previous", "boolean", func(o *order) bool { return o.VoidPrevious }),
		columns.Of("normalized", "text", func(o *order) string { return string(o.Normalized) }),
		columns.Of("buy_by", "timestamptz", func(o *order) *time.Time { return columns.NullIfZero(o.BuyBy) }),
		// The choices are sent as text, so that a missing value is NULL and not the JSON value null.
		columns.Of("choices", "text[]::json", func(o *order) *string { return columns.NullIfZero(o.choices) }),
		columns.Of("trace_parent", "text", func(o *order) *string { return columns.NullIfZero(o.traceParent) }),
		columns.Of("priority", "smallint", func(o *order) int16 { return int16(o.class()) }),
		columns.Of("cancelled_by", "text", func(o *order) *string { return o.canceller() }),
		columns.Of("pieces", "smallint", func(o *order) int { return o.Shipment.PieceCount() }))
	rows, _ := tx.Query(ctx, `
		WITH t AS (
			SELECT *, `+refusedByStop+` AS stopped FROM `+t.As("t")+`
		), inserted AS (
			INSERT INTO label_intents (`+t.Names()+`, request_format)
			SELECT `+t.Names()+`, `+t.Param(int16(carrier.CurrentRequestFormat))+`::smallint FROM t
			WHERE NOT stopped
				AND NOT EXISTS (SELECT FROM archived_duplicates(caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version) OFFSET 0)
			-- The trigger label_intents_overlap takes its locks in this order, exclusive ones first.
			ORDER BY CASE WHEN parcel_no > 1 OR label_version > 1 OR pieces > 1 THEN parcel_lock(order_id, order_text) END,
				pieces DESC, reference COLLATE "C"
			-- Another key has the parcel, or this key had an intent before it was purged.
			ON CONFLICT DO NOTHING
			RETURNING intent_id
		)
		SELECT intent_id, true FROM inserted UNION ALL SELECT intent_id, false FROM t WHERE stopped`, t.Args()...)
	accepted, stopped = make(map[uuid.UUID]bool, len(orders)), map[uuid.UUID]bool{}
	var id uuid.UUID
	var inserted bool
	if _, err := pgx.ForEachRow(rows, []any{&id, &inserted}, func() error {
		if inserted {
			accepted[id] = true
		} else {
			stopped[id] = true
		}
		return nil
	}); err != nil {
		return nil, nil, fmt.Errorf("inserting %d intents: %w", len(orders), err)
	}
	return accepted, stopped, nil
}

var refusedByStop = stop.RefusesSQL("t")

// canceller returns the actor who has cancelled a new order, or nil.
func (o *order) canceller() *string {
	if o.Cancelled {
		return &o.CallerID
	}
	return nil
}

// recordCancellations completes the cancellation of the orders that were accepted as cancelled.
func recordCancellations(ctx context.Context, tx pgx.Tx, keyed []order, accepted map[uuid.UUID]bool) error {
	for i := range keyed {
		o := &keyed[i]
		if !o.Cancelled || !accepted[o.intentID] {
			continue
		}
		_, err := tx.Exec(ctx, `
			UPDATE idempotency_keys AS k SET cancelled = true WHERE `+bykey.Match("k.caller_id", "$1")+` AND k.idem_key = $2`, o.CallerID, o.Key)
		if err == nil {
			err = intent.RecordCancellation(audit.WithActor(ctx, o.CallerID), tx, o.intentID, o.CallerID, string(machine.Withdrawn))
		}
		if err != nil {
			return fmt.Errorf("cancelling label intent %s: %w", o.intentID, err)
		}
	}
	return nil
}

// insertMetadata stores the metadata of the accepted orders. A batch without any sends no statement.
func insertMetadata(ctx context.Context, tx pgx.Tx, keyed []order, accepted map[uuid.UUID]bool) error {
	var ids []uuid.UUID
	var objects []string
	for i := range keyed {
		if o := &keyed[i]; o.Metadata != "" && accepted[o.intentID] {
			ids, objects = append(ids, o.intentID), append(objects, string(o.Metadata))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	if _, err := tx.Exec(ctx, `INSERT INTO intent_metadata (intent_id, metadata) SELECT * FROM unnest($1::uuid[], $2::json[])`, ids, objects); err != nil {
		return fmt.Errorf("inserting the metadata of %d intents: %w", len(ids), err)
	}
	return nil
}

// insertSkipped adds the skipped choices of the accepted orders to their timelines. A batch without any sends no statement.
func insertSkipped(ctx context.Context, tx pgx.Tx, keyed []order, accepted map[uuid.UUID]bool) error {
	type entry struct {
		intentID                         uuid.UUID
		reason, detail, carrier, service string
	}
	var entries []entry
	for i := range keyed {
		if o := &keyed[i]; accepted[o.intentID] {
			_, skipped := o.Fallbacks.split()
			for _, c := range skipped {
				entries = append(entries, entry{o.intentID, c.Skip, carrier.Sanitise(c.SkipDetail), c.Carrier, c.Shipment.Service})
			}
		}
	}
	if len(entries) == 0 {
		return nil
	}
	t := columns.Unnest(entries,
		columns.Of("intent_id", "uuid", func(e *entry) uuid.UUID { return e.intentID }),
		columns.Of("reason", "text", func(e *entry) string { return e.reason }),
		columns.Of("carrier_message", "text", func(e *entry) string { return e.detail }),
		columns.Of("choice_carrier", "text", func(e *entry) string { return e.carrier }),
		columns.Of("choice_service", "text", func(e *entry) string { return e.service }))
	_, err := tx.Exec(ctx, `INSERT INTO carrier_calls (`+t.Names()+`, kind, outcome) SELECT *, 'settle', 'skipped' FROM `+t.As("t"), t.Args()...)
	if err != nil {
		return fmt.Errorf("recording %d skipped choices: %w", len(entries), err)
	}
	return nil
}

// deleteUnusedKeys deletes the keys that were inserted for refused intents, so that a refusal has no effect.
func deleteUnusedKeys(ctx context.Context, tx pgx.Tx, keyed []order, accepted map[uuid.UUID]bool) error {
	var callers, keys []string
	for i := range keyed {
		if o := &keyed[i]; !accepted[o.intentID] {
			callers, keys = append(callers, o.CallerID), append(keys, o.Key)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	tag, err := tx.Exec(ctx, `
		DELETE FROM idempotency_keys AS k
		USING unnest($1::text[], $2::text[]) AS t (caller_id, idem_key)
		WHERE `+bykey.Match("k.caller_id", "t.caller_id")+` AND k.idem_key = t.idem_key`, callers, keys)
	if err != nil {
		return fmt.Errorf("deleting %d unused keys: %w", len(keys), err)
	}
	return txn.Exactly("deleting unused keys", len(keys))(tag)
}
