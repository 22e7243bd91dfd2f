-- The previous release is now 0.7.0, whose workers declare waybill.worker_schema = 88. An older worker gets no new lease, but a
-- lease that it already holds stays valid.

-- Processes before 0.6.0 record no release.
CREATE OR REPLACE VIEW outdated_workers AS
    SELECT process_id, accounts, seen_at FROM processes WHERE program = 'worker' AND (release IS NULL OR release = '0.6.0');

-- The keys are locked last, so that orders continue while the statement above waits for its lock.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 88
    )
    EXECUTE FUNCTION refuse_outdated_worker();
