-- waybill:concurrent
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS label_intents_text_parcel
    ON label_intents (order_text, shop, parcel_no, label_version) WHERE order_text IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS label_intents_listed ON label_intents (created_at, intent_id);
CREATE INDEX CONCURRENTLY IF NOT EXISTS label_intents_unsuccessful
    ON label_intents (created_at, intent_id) WHERE end_reason IS NOT NULL;
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS labels_text_parcel
    ON labels (order_text, shop, parcel_no, label_version) WHERE order_text IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS labels_discarded ON labels (bought_at, label_id) WHERE discarded IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS label_documents_in_postgres ON label_documents (label_id) WHERE object_key IS NULL;
