-- The previous release is now 0.8.0, whose workers declare waybill.worker_schema = 98. An older worker gets no lease, so the
-- triggers that corrected the writes of older programs are dropped.

-- Processes before 0.6.0 record no release.
CREATE OR REPLACE VIEW outdated_workers AS
    SELECT process_id, accounts, seen_at FROM processes WHERE program = 'worker' AND (release IS NULL OR release IN ('0.6.0', '0.7.0'));

DROP TABLE object_deletions;
DROP FUNCTION redirect_object_deletion;

-- The tables are locked in the order in which a purchase locks them.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 98
    )
    EXECUTE FUNCTION refuse_outdated_worker();

DROP TRIGGER label_intents_cancelled_purchase ON label_intents;
DROP TRIGGER label_intents_end_reason ON label_intents;
DROP TRIGGER dispatch_permits_moved ON dispatch_permits;
DROP TRIGGER spend_reservations_renewed ON spend_reservations;
DROP FUNCTION void_cancelled_purchase, default_end_reason, date_reused_row;
