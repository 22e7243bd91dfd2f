package maintenance

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/position"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/storage/audit"
	"waybill/storage/document"
)

// ErrUnresolved means that an order cannot be erased yet.
var ErrUnresolved = errors.New("the order has an unfinished intent or void; cancel or settle it first")

// voidOpen is true for a label l whose void is in progress. An operator may still need its data.
const voidOpen = `l.void_state = 'requested'`

// resolved is true for an intent i that no job or operator has to act on.
const resolved = `(i.finished_at IS NOT NULL
	AND NOT EXISTS (SELECT FROM labels AS l WHERE l.intent_id = i.intent_id AND ` + voidOpen + `))`

var documentTables = []string{"label_documents", "label_forms"}

// mayExpire is true for a label l whose documents no job needs.
const mayExpire = `l.document_state <> 'due' AND NOT ` + voidOpen

// labelIDAt returns SQL for the lowest label id of a time, in seconds since 1970. Label ids are UUIDv7, so the primary key
// finds the oldest rows.
func labelIDAt(seconds string) string {
	return `rpad(lpad(to_hex(greatest(0, (` + seconds + `) * 1000)::bigint), 12, '0'), 32, '0')::uuid`
}

// expirableDocuments describes a table of documents as a queue, whose key is the time in the label's id.
func expirableDocuments(table string) position.Index {
	return position.Index{Table: table, Name: table + "_pkey", Head: `
		SELECT to_timestamp(('x' || left(replace(d.label_id::text, '-', ''), 12))::bit(48)::bigint / 1000)
		FROM ` + table + ` AS d
		WHERE d.label_id >= ` + labelIDAt(`extract(epoch FROM $1::timestamptz)`) + `
			AND (SELECT ` + mayExpire + ` FROM labels AS l WHERE l.label_id = d.label_id)
		ORDER BY d.label_id LIMIT 1`}
}

// ExpireDocuments deletes a batch of documents of labels and manifests that were stored more than keep
// ago, and returns the number of labels and manifest forms.
func (s *Service) ExpireDocuments(ctx context.Context, keep time.Duration) (n int, err error) {
	from := map[string]time.Time{}
	for _, table := range documentTables {
		from[table] = s.documents[table].Next(ctx)
	}
	err = s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var ids []uuid.UUID
		for _, table := range documentTables {
			rows, _ := tx.Query(ctx, `
				SELECT l.label_id FROM `+table+` AS d
				JOIN labels AS l ON l.label_id = d.label_id
				WHERE d.label_id >= `+labelIDAt(`extract(epoch FROM $3::timestamptz)`)+` AND d.label_id < `+labelIDAt(`extract(epoch FROM now()) - $1`)+`
					AND l.bought_at < now() - make_interval(secs => $1) AND `+mayExpire+`
				ORDER BY d.label_id
				LIMIT $2
				FOR UPDATE OF d SKIP LOCKED`, keep.Seconds(), SweepBatch, from[table])
			if ids, err = pgx.AppendRows(ids, rows, pgx.RowTo[uuid.UUID]); err != nil {
				return err
			}
		}
		forms, err := tx.Exec(ctx, `
			UPDATE manifest_forms SET document_state = 'expired', content = NULL
			WHERE ctid = ANY (ARRAY(
				SELECT ctid FROM manifest_forms
				WHERE document_state = 'stored' AND created_at < now() - make_interval(secs => $1)
				LIMIT $2
				FOR UPDATE SKIP LOCKED
			))`, keep.Seconds(), SweepBatch)
		if err != nil {
			return err
		}
		n = len(ids) + int(forms.RowsAffected())
		return document.Delete(ctx, tx, ids)
	})
	return n, err
}

// erasable is true for a resolved intent i that ended more than $1 seconds ago.
const erasable = `(i.finished_at < now() - make_interval(secs => $1) AND ` + resolved + `)`

// ExpirePersonalData erases a batch of intents that ended more than keep ago, and returns how many
// rows it handled. A cursor visits each intent once. An intent that is not due by then waits in a queue.
// This needs no index that purchases would have to maintain.
func (s *Service) ExpirePersonalData(ctx context.Context, keep time.Duration) (n int, err error) {
	err = s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		n = 0
		if _, err := tx.Exec(ctx, `
			INSERT INTO maintenance_cursors (singleton) SELECT true WHERE NOT EXISTS (SELECT FROM maintenance_cursors)
			ON CONFLICT DO NOTHING`); err != nil {
			return err
		}
		var at time.Time
		var id uuid.UUID
		err := tx.QueryRow(ctx, `SELECT erased_at, erased_id FROM maintenance_cursors FOR UPDATE SKIP LOCKED`).Scan(&at, &id)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil // Another worker is running this task.
		}
		if err != nil {
			return err
		}
		var visited int
		var ids []uuid.UUID
		err = tx.QueryRow(ctx, `
			WITH next AS (
				SELECT created_at, intent_id, `+erasable+` IS TRUE AS due FROM label_intents AS i
				WHERE (created_at, intent_id) > ($2, $3) AND created_at < now() - make_interval(secs => $1)
				ORDER BY created_at, intent_id
				LIMIT $4
			), advanced AS (
				UPDATE maintenance_cursors SET erased_at = last.created_at, erased_id = last.intent_id
				FROM (SELECT * FROM next ORDER BY created_at DESC, intent_id DESC LIMIT 1) AS last
			), queued AS (
				INSERT INTO erasure_queue (intent_id) SELECT intent_id FROM next WHERE NOT due
			)
			SELECT count(*), array_agg(intent_id) FILTER (WHERE due) FROM next`, keep.Seconds(), at, id, SweepBatch).Scan(&visited, &ids)
		if err != nil {
			return err
		}
		rows, _ := tx.Query(ctx, `
			DELETE FROM erasure_queue WHERE intent_id = ANY (ARRAY(
				SELECT q.intent_id FROM erasure_queue AS q
				LEFT JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = q.intent_id LIMIT 1) AS i ON true
				-- An intent that is gone has been archived.
				WHERE i.intent_id IS NULL OR `+erasable+`
				LIMIT $2
			))
			RETURNING intent_id`, keep.Seconds(), SweepBatch-len(ids))
		if ids, err = pgx.AppendRows(ids, rows, pgx.RowTo[uuid.UUID]); err != nil {
			return err
		}
		n = max(visited, len(ids))
		_, err = erase(ctx, tx, ids)
		return err
	})
	return n, err
}

// Erasure is the result of erasing an order.
type Erasure struct {
	Intents int `json:"intents"`

	// FormsKeptUntil is set if a manifest's form lists the order and its driver may still need it. The form is deleted at that time.
	FormsKeptUntil *time.Time `json:"forms_kept_until,omitzero"`
}

// EraseOrder removes the addresses, notes and documents of all parcels of an order, and writes an audit record. Replays, duplicate
// detection and reconciliation keep working. It is safe to repeat.
func (s *Service) EraseOrder(ctx context.Context, shop, orderID, actor, reason string) (result Erasure, _ error) {
	if actor, reason = carrier.Sanitise(actor), carrier.Sanitise(reason); actor == "" || reason == "" {
		return result, errors.New("an erasure requires an actor and a reason")
	}
	order := query.Parcel{}.WithOrder(shop, orderID, false)
	var ids []uuid.UUID
	err := s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var ready bool
		err := tx.QueryRow(ctx, `
			SELECT array_agg(a.intent_id), coalesce(bool_and(a.archived OR `+resolved+`), false)
			FROM all_intents AS a
			LEFT JOIN label_intents AS i USING (intent_id)
			WHERE a.order_id = $1 OR a.order_text = $2 AND a.shop = $3`,
			order.OrderID, order.OrderText, order.Shop).Scan(&ids, &ready)
		switch {
		case err != nil:
			return err
		case len(ids) == 0:
			return problem.ErrNotFound
		case !ready:
			return ErrUnresolved
		}
		changed, err := erase(ctx, tx, ids)
		if err != nil {
			return err
		}
		err = tx.QueryRow(ctx, `SELECT max(erase_at) AT TIME ZONE 'UTC' FROM manifest_forms WHERE `+formAwaitsErasure+` AND erased_intents && $1`, ids).
			Scan(&result.FormsKeptUntil)
		if err != nil || !changed {
			return err
		}
		_, err = tx.Exec(ctx, audit.Insert+`VALUES ($1, $2, $3, $4)`, actor, audit.EraseOrder, strings.TrimSpace(order.Shop+" "+order.Order()), reason)
		return err
	})
	result.Intents = len(ids)
	return result, err
}

// formAwaitsErasure is the predicate of the index of the forms that list an erased order.
const formAwaitsErasure = `erase_at IS NOT NULL AND document_state <> 'expired'`

// EraseForms deletes the manifests' forms that an erasure has kept until after their pickup.
func (s *Service) EraseForms(ctx context.Context) error {
	return s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			UPDATE manifest_forms SET document_state = 'expired', content = NULL
			WHERE ctid = ANY (ARRAY(SELECT ctid FROM manifest_forms WHERE `+formAwaitsErasure+` AND erase_at <= now() FOR UPDATE SKIP LOCKED))`)
		return err
	})
}

// erase removes addresses, free text and documents. Setting erased_at runs the SQL function erase_order, which clears all other tables.
// What replays, duplicate detection and reconciliation need is kept. erase reports whether any intent had not been erased before.
func erase(ctx context.Context, tx pgx.Tx, ids []uuid.UUID) (bool, error) {
	if len(ids) == 0 {
		return false, nil
	}
	tag, err := tx.Exec(ctx, `
		WITH kept AS (
			DELETE FROM kept_documents WHERE intent_id = ANY ($1)
		)
		UPDATE label_intents
		SET erased_at = now(), choices = NULL, streak_response = '', request = (
			SELECT coalesce(json_object_agg(key, value), '{}') FROM json_each(request)
			WHERE key IN ('service', 'weight_g', 'dimensions_mm', 'label_format', 'max_cost_cents')
		)
		WHERE intent_id = ANY ($1) AND erased_at IS NULL`, ids)
	if err != nil {
		return false, fmt.Errorf("erasing intents: %w", err)
	}
	// A stored document without a row has expired. It is not fetched again.
	rows, _ := tx.Query(ctx, `
		WITH cleared AS (
			UPDATE labels
			SET note = '', custom_reference = '', document_state = 'stored', forms_due = false,
				revision = revision + (note <> '' OR custom_reference <> '')::integer
			WHERE intent_id = ANY ($1) AND (note <> '' OR custom_reference <> '' OR document_state = 'due')
		)
		SELECT label_id FROM labels WHERE intent_id = ANY ($1)`, ids)
	labels, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return false, fmt.Errorf("erasing labels: %w", err)
	}
	return tag.RowsAffected() > 0, document.Delete(ctx, tx, labels)
}

// SweepStats deletes hourly purchase statistics after 90 days.
func (s *Service) SweepStats(ctx context.Context) error {
	return s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `DELETE FROM purchase_stats WHERE hour < now() - interval '90 days'`)
		return err
	})
}
