-- waybill:concurrent
-- The first index serves a caller's list of labels by delivery status. The second serves the console's list of the
-- parcels that need attention. The third finds the manifests that left a label off, which prevent its automatic void.

CREATE INDEX CONCURRENTLY IF NOT EXISTS label_tracking_by_status ON label_tracking (caller_id, status, bought_at, label_id)
    WHERE status IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS label_tracking_problems ON label_tracking (ordered_at, intent_id)
    WHERE stalled OR status IN ('exception', 'returned');
CREATE INDEX CONCURRENTLY IF NOT EXISTS manifest_labels_left_off ON manifest_labels (label_id) WHERE left_off IS NOT NULL;
