package main

import (
	"fmt"
	"time"
)

// pastOrders numbers $2 orders from $1, which were bought $3 ago at 400 per second. Ids ascend with time, and references
// and tracking numbers are as long as real ones.
const pastOrders = `(
	SELECT no, at, 'label:' || no || ':1:v1' AS key, 'WB' || upper(lpad(to_hex(no), 26, '0')) AS reference,
		'92' || lpad(abs(hashint8extended(no, 0) % 1e18::bigint)::text, 20, '0') AS tracking,
		(lpad(to_hex(no), 12, '0') || left(md5('i' || no), 20))::uuid AS intent, (lpad(to_hex(no), 12, '0') || left(md5('l' || no), 20))::uuid AS label
	FROM generate_series($1::bigint, $1::bigint + $2::bigint - 1) AS no, LATERAL (SELECT now() - $3::interval + (no - $1) * interval '2.5 ms') AS t (at)
) AS h`

// clones says which columns of a real row each past order changes.
var clones = map[string]map[string]string{
	"label_intents": {
		"intent_id": "h.intent", "idem_key": "h.key", "request_hash": "sha256(int8send(h.no))", "request_id": "md5(h.no::text)", "order_id": "h.no",
		"reference": "h.reference", "label_id": "h.label", "created_at": "h.at", "first_called_at": "h.at", "finished_at": "h.at",
	},
	"labels": {
		"label_id": "h.label", "intent_id": "h.intent", "order_id": "h.no", "tracking_no": "h.tracking", "carrier_label_id": "h.tracking",
		"created_by_key": "h.key", "carrier_key": "'carrier:fulfilment:' || h.key", "reference": "h.reference", "bought_at": "h.at",
	},
	"archived_orders": {
		"intent_id": "h.intent", "label_id": "h.label", "idem_key": "h.key", "order_id": "h.no", "reference": "h.reference",
		"tracking_no": "h.tracking", "carrier_label_id": "h.tracking", "created_at": "h.at", "bought_at": "h.at",
	},
}

// firstPastOrder lies above the order numbers of all loads.
const firstPastOrder = 1_000_000_000

// clone adds n past orders to the tables, as copies of a real row.
func (s *stack) clone(n int64, age time.Duration, tables ...string) error {
	first := firstPastOrder + s.cloned
	s.cloned += n
	for _, table := range tables {
		var columns string
		if err := s.db.QueryRow(s.run.ctx, `
			SELECT string_agg(coalesce($2::jsonb ->> attname, 'model.' || attname), ', ' ORDER BY attnum)
			FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped`, table, clones[table]).Scan(&columns); err != nil {
			return fmt.Errorf("reading the columns of %s: %w", table, err)
		}
		if _, err := s.db.Exec(s.run.ctx, `
			WITH model AS MATERIALIZED (TABLE `+table+` LIMIT 1)
			INSERT INTO `+table+` SELECT `+columns+` FROM model, `+pastOrders, first, n, age); err != nil {
			return fmt.Errorf("filling %s: %w", table, err)
		}
	}
	return nil
}

// billOld stores an evaluated invoice with a freight line and a fuel line for every label older than a day.
const billOld = `
	WITH invoice AS (
		INSERT INTO invoices (carrier, account, invoice_no, currency, invoice_date, lines, cents, foots, digests, first_as_of)
		VALUES ('sim', '1', 'I1', 'USD', current_date - 95, 0, 0, true, '{}', current_date)
		RETURNING invoice_id
	), evaluated AS (
		INSERT INTO reconcile_checkpoints (carrier, settings, last_copy) SELECT 'sim', '{}', invoice_id FROM invoice
	)
	INSERT INTO invoice_lines (invoice_id, file_id, row_no, line_no, kind, correction, tracking_no, master_no, original_no, reference, ship_date, charge_text, cents)
	SELECT invoice_id, 1, order_id % 1000000000, order_id, kind, false, tracking_no, '', '', reference, bought_at, kind, 400
	FROM invoice, labels, unnest('{freight, fuel}'::text[]) AS kind
	WHERE bought_at < now() - interval '1 day'
	ORDER BY order_id`
