-- The previous release is now 0.6.0, whose workers declare waybill.worker_schema = 75. An older worker gets no new lease, but a
-- lease that it already holds stays valid.

-- Every process records its release from 0.6.0 on, so a worker without one is outdated.
CREATE OR REPLACE VIEW outdated_workers AS
    SELECT process_id, accounts, seen_at FROM processes WHERE program = 'worker' AND release IS NULL;

-- The keys are locked last, so that orders continue while the statement above waits for its lock.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 75
    )
    EXECUTE FUNCTION refuse_outdated_worker();

-- Only the replaced trigger called this function.
DROP FUNCTION minimum_worker_schema;
