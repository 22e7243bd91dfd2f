-- waybill:concurrent
-- A purchase adds no entry to these indexes.

CREATE INDEX CONCURRENTLY IF NOT EXISTS labels_held_and_voided ON labels (voided_at) WHERE held AND voided_at IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS manifest_batches_with_message ON manifest_batches (carrier, ship_date) WHERE carrier_message <> '';
CREATE INDEX CONCURRENTLY IF NOT EXISTS unreadable_responses_intent ON unreadable_responses (intent_id);
