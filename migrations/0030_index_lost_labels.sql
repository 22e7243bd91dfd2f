-- waybill:concurrent
-- An intent still has one label of its own, but may also have lost ones. The next migration puts
-- these indexes in place of those without lost_no.

CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS labels_intent_next ON labels (intent_id, lost_no);
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS labels_parcel_next ON labels (order_id, parcel_no, label_version, lost_no);
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS labels_text_parcel_next
    ON labels (order_text, shop, parcel_no, label_version, lost_no) WHERE order_text IS NOT NULL;
