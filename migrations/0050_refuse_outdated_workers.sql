-- Only this release and the previous one may buy labels. Both declare waybill.worker_schema = 42 when they
-- take a lease. Older workers declare nothing, and get no lease on any order. The database enforces this,
-- because released binaries cannot be changed.
--
-- A lease that an older worker already holds stays valid, so its call in flight is completed as usual. Older
-- workers can also still void labels and download documents. The triggers that make those writes safe remain.

-- The refused worker finds the lease held under a token of all ones, and tries again when that lease expires.
-- The API reports the token as the waiting reason worker_outdated.
CREATE FUNCTION refuse_outdated_worker() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.lease_token := 'ffffffff-ffff-ffff-ffff-ffffffffffff';
    NEW.locked_until := clock_timestamp() + CASE
        -- A current worker is waiting for this lease, and the outdated one may get the job first again.
        WHEN EXISTS (SELECT FROM live_processes WHERE program = 'worker') THEN '1 second'
        -- Older orders are polled less often, which limits the load of a growing backlog.
        ELSE least(greatest((now() - NEW.created_at) / 10, '2 seconds'), '15 seconds')
    END;
    RETURN NEW;
END $$;

CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 42
    )
    EXECUTE FUNCTION refuse_outdated_worker();

DROP FUNCTION gate_worker(), required_schema(label_intents), shipment_schema(jsonb, integer);

-- An outdated worker no longer counts as serving its accounts, because it cannot buy from them.
CREATE OR REPLACE VIEW served_accounts AS
    SELECT jsonb_object_keys(accounts) AS carrier FROM live_processes WHERE program = 'worker';
