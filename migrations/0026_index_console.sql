-- waybill:concurrent
-- Indexes for the console's pages. A purchase writes to none of them.

CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_log_recorded ON audit_log (recorded_at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS carrier_calls_decisions ON carrier_calls (recorded_at) WHERE actor IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS finding_changes_decisions ON finding_changes (changed_at) WHERE actor <> 'reconcile';
CREATE INDEX CONCURRENTLY IF NOT EXISTS findings_intent ON findings (intent_id);
CREATE INDEX CONCURRENTLY IF NOT EXISTS findings_state ON findings (state);
CREATE INDEX CONCURRENTLY IF NOT EXISTS webhook_deliveries_given_up ON webhook_deliveries (endpoint_id, event_id) WHERE state = 'given_up';
