package manifest

import (
	"waybill/internal/bykey"
	"waybill/internal/derived"
	"waybill/outbox/shippable"
)

// classify selects the class of the label t.label_id, unless the label is on a manifest. The class is a hash of all that decides
// a label's group and [label.leftOff], so one label can stand for its class in a count. A return has no group, whatever its origin.
var classify = `
	SELECT l.label_id, l.bought_at, l.pieces AS parcels, d.ship_date, l.carrier, l.caller_id, encode(substr(sha256(convert_to(ROW(
		d.ship_date, l.carrier, l.account, l.caller_id, l.void_state, l.test_mode, l.tracking_no = '', i.erased_at IS NULL, ` + shippable.ObstaclesOf("l") + `,
		CASE WHEN (i.request ->> 'return' = 'true') IS NOT TRUE THEN
			ARRAY[i.request -> 'service', i.request -> 'ship_from', i.request -> 'time_zone', i.request #> '{ship_to, country}']
		END
	)::text, 'UTF8')), 1, 16), 'hex')::uuid AS class
	FROM (
		SELECT * FROM labels
		WHERE label_id = t.label_id AND NOT EXISTS (SELECT FROM manifest_labels WHERE label_id = t.label_id AND left_off IS NULL) LIMIT 1
	) AS l,
	LATERAL (SELECT request::jsonb, remote_id, erased_at FROM label_intents WHERE intent_id = l.intent_id LIMIT 1) AS i,
	LATERAL (SELECT ` + shippable.ShipDate + ` AS ship_date OFFSET 0) AS d`

// Unmanifested holds the labels that are on no manifest, and the size of each class.
var Unmanifested = derived.Table{Name: "unmanifested_labels", Batch: 1000, Rebuild: []string{
	`WITH removed AS (
		DELETE FROM unmanifested_labels WHERE label_id = ANY ($1) RETURNING class, parcels
	), sums AS (
		SELECT class, count(*) AS labels, sum(parcels) AS parcels FROM removed GROUP BY class
	), emptied AS (
		DELETE FROM unmanifested_classes AS c USING sums WHERE ` + bykey.Match("c.class", "sums.class") + ` AND c.labels <= sums.labels
	)
	UPDATE unmanifested_classes AS c SET labels = c.labels - sums.labels, parcels = c.parcels - sums.parcels
	FROM sums WHERE ` + bykey.Match("c.class", "sums.class") + ` AND c.labels > sums.labels`,

	`WITH fresh AS (
		SELECT l.* FROM unnest($1::uuid[]) AS t (label_id), LATERAL (` + classify + `) AS l
	), added AS (
		INSERT INTO unmanifested_labels (label_id, class, bought_at, parcels) SELECT label_id, class, bought_at, parcels FROM fresh
	)
	INSERT INTO unmanifested_classes AS c (class, ship_date, carrier, caller_id, labels, parcels)
	SELECT class, ship_date, carrier, caller_id, count(*), sum(parcels) FROM fresh GROUP BY 1, 2, 3, 4
	ON CONFLICT (class) DO UPDATE SET labels = c.labels + excluded.labels, parcels = c.parcels + excluded.parcels`,
}}

// Counts holds the numbers of each manifest's labels, so that a list of manifests reads no labels.
var Counts = derived.Table{Name: "manifest_counts", Batch: 32, Rebuild: []string{
	`DELETE FROM manifest_counts WHERE manifest_id = ANY ($1)`,
	`INSERT INTO manifest_counts (manifest_id, caller_id, batch_id, form_no, left_off, labels)
	SELECT manifest_id, caller_id, batch_id, form_no, left_off, count(*) FROM all_manifest_labels WHERE manifest_id = ANY ($1) GROUP BY 1, 2, 3, 4, 5`,
}}
