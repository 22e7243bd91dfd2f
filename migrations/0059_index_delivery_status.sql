-- waybill:concurrent
-- The first index serves a caller's list of labels by delivery status. The second serves the console's list of the
-- parcels that need attention.

CREATE INDEX CONCURRENTLY IF NOT EXISTS label_tracking_by_status ON label_tracking (caller_id, status, bought_at, label_id)
    WHERE status IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS label_tracking_problems ON label_tracking (ordered_at, intent_id)
    WHERE stalled OR status IN ('exception', 'returned');
