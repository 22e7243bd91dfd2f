-- A worker of 0.8.0 would leave the installation's name out of a carrier key, and so repeat an open call as a new purchase.
CREATE FUNCTION installation_is_named() RETURNS boolean LANGUAGE sql STABLE AS $$ SELECT name <> '' FROM installation $$;

CREATE OR REPLACE VIEW outdated_workers AS
    SELECT process_id, accounts, seen_at FROM processes
    WHERE program = 'worker' AND (release IS NULL OR release IN ('0.6.0', '0.7.0') OR release = '0.8.0' AND installation_is_named());

CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND CASE coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0)
            WHEN 98 THEN installation_is_named()
            ELSE coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 98
        END
    )
    EXECUTE FUNCTION refuse_outdated_worker();
