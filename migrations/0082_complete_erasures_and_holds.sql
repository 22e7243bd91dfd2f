-- This file reads large tables, but locks only the rows that it changes, so purchases continue.

SELECT count(erase_carrier_text(i)::text) FROM label_intents AS i
WHERE erased_at IS NOT NULL AND intent_id IN (
    SELECT intent_id FROM label_intents WHERE carrier_message <> ''
    UNION ALL SELECT intent_id FROM labels WHERE void_state <> 'none' AND void_message <> ''
    UNION ALL SELECT intent_id FROM carrier_calls WHERE carrier_message <> '' AND actor IS NULL
);

-- These two tables also outlive archived orders.
UPDATE unreadable_responses AS r SET excerpt = ''
WHERE NOT EXISTS (SELECT FROM label_intents WHERE intent_id = r.intent_id AND erased_at IS NULL);

UPDATE manifest_batches AS b SET carrier_message = ''
WHERE carrier_message <> '' AND EXISTS (
    SELECT FROM all_manifest_labels AS m JOIN all_labels AS l USING (label_id) LEFT JOIN label_intents AS i ON i.intent_id = l.intent_id
    WHERE m.manifest_id = b.manifest_id AND (l.archived OR i.erased_at IS NOT NULL)
);

-- The console requires a reason for a hold, and the API takes none.
UPDATE labels AS l SET held_by_operator = true
WHERE (held AND voided_at IS NULL OR held AND voided_at IS NOT NULL) AND (
    SELECT action = 'intent.hold' AND reason <> '' FROM audit_log
    WHERE subject = l.intent_id::text AND action IN ('intent.hold', 'intent.release') ORDER BY recorded_at DESC LIMIT 1
);
