-- waybill:concurrent
-- One index serves the searches for a tracking number by carrier and by caller, so a purchase writes one fewer.

CREATE INDEX CONCURRENTLY IF NOT EXISTS labels_by_tracking ON labels (tracking_no, bought_at);
DROP INDEX CONCURRENTLY IF EXISTS labels_tracking;
DROP INDEX CONCURRENTLY IF EXISTS labels_listed_by_tracking;
