-- Releases before 0.8.0 filled order_views without some of its views, so the parcels of those views are marked for a refresh.

-- Releases before 0.7.0 do not know these stops. The parcels would be in no list although waves leave them out.
INSERT INTO stale_marks (id, target)
SELECT id, 'order_views' FROM (
    SELECT intent_id FROM labels WHERE void_state COLLATE "POSIX" = 'refused' AND bought_at > now() - interval '30 days'
    UNION SELECT intent_id FROM labels WHERE released_at > now() - interval '30 days' AND (hold_released OR void_state || '' = 'refused')
    UNION SELECT intent_id FROM carrier_calls WHERE actor IS NOT NULL AND recorded_at > now() - interval '30 days' AND reason = 'parcel_stopped'
) AS stopped,
LATERAL (SELECT * FROM label_intents WHERE intent_id = stopped.intent_id LIMIT 1) AS i,
LATERAL (
    SELECT i.intent_id
    UNION ALL SELECT intent_id FROM other_versions(i.intent_id, i.order_id, i.order_text, i.shop, i.parcel_no, i.pieces, i.label_version)
) AS versions (id);

-- Releases before 0.8.0 do not list the parcels that left although they were stopped. The statement starts from the stops,
-- because nearly every label has a scan, and bounds each kind of stop, so that it is short at any load.
INSERT INTO stale_marks (id, target)
SELECT label_id, 'order_views' FROM (
    (SELECT label_id FROM labels WHERE voided_at > now() - interval '30 days' ORDER BY voided_at DESC LIMIT 50000)
    UNION (SELECT label_id FROM labels WHERE void_state <> 'voided' AND replaced_at > now() - interval '30 days' ORDER BY replaced_at DESC LIMIT 50000)
    UNION (SELECT label_id FROM labels WHERE void_state COLLATE "POSIX" IN ('requested', 'in_doubt') LIMIT 50000)
    UNION (SELECT label_id FROM labels WHERE void_state COLLATE "POSIX" = 'refused' AND bought_at > now() - interval '30 days' LIMIT 50000)
    UNION (SELECT label_id FROM labels WHERE held AND voided_at IS NULL ORDER BY intent_id DESC LIMIT 50000)
) AS l
WHERE (SELECT scan_recorded_at FROM label_tracking WHERE label_id = l.label_id) > now() - interval '7 days';
