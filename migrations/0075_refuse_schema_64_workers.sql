-- The previous release is now 0.5.0, whose workers declare waybill.worker_schema = 65. An older worker gets no lease, but a
-- lease that it already holds stays valid.

-- From 0.6.0 on, a process records its release, because a build can report any text as its version.
ALTER TABLE processes ADD COLUMN release text;

-- These workers cannot buy, so they must not count as running or as serving their accounts. They record no release, so
-- each condition describes something that a worker of 0.5.0 does not do.
CREATE VIEW outdated_workers AS
    SELECT process_id, accounts, seen_at FROM processes
    WHERE program = 'worker' AND release IS NULL AND (
        started_at < (SELECT m.applied_at FROM schema_migrations AS m WHERE m.version = 74)
        OR starts_with(version, 'e7ae5a9') OR version = 'unknown' -- the default versions of 0.4
        OR webhook_networks IS NULL
    );

CREATE OR REPLACE VIEW live_processes AS
    SELECT * FROM processes
    WHERE seen_at > now() - interval '20 seconds' AND process_id NOT IN (SELECT process_id FROM outdated_workers);

CREATE OR REPLACE VIEW earlier_release_accounts AS
    SELECT carrier, max(seen_at) AS seen_at
    FROM (
        SELECT substr(name, length('labels-') + 1), updated_at
        FROM river_queue
        WHERE starts_with(name, 'labels-') AND updated_at > now() - interval '11 minutes'
        UNION ALL
        SELECT jsonb_object_keys(accounts), seen_at FROM outdated_workers WHERE seen_at > now() - interval '20 seconds'
    ) AS reports (carrier, seen_at)
    GROUP BY carrier;

-- This returns the time of this migration, until which release 0.4 could buy. It runs with its owner's privileges, because
-- a role that settles orders need not be able to read schema_migrations.
CREATE FUNCTION release_0_4_retired_at() RETURNS timestamptz LANGUAGE sql STABLE SECURITY DEFINER
    RETURN (SELECT m.applied_at FROM schema_migrations AS m WHERE m.version = 75);

-- Release 0.4 skipped no alternative. If a restore may have lost one of its calls, this lists the alternatives that the API
-- has skipped for the repeated order, because the call may have gone to any of them. Otherwise it returns NULL.
CREATE FUNCTION skipped_alternatives_to_check(intent uuid, lost_since timestamptz) RETURNS json LANGUAGE plpgsql STABLE STRICT AS $$
BEGIN
    RETURN (
        SELECT json_agg(json_build_object('carrier', c.choice_carrier, 'service', c.choice_service, 'reason', c.reason) ORDER BY c.call_id)
        FROM carrier_calls AS c
        WHERE c.intent_id = intent AND c.outcome = 'skipped' AND c.reason IN ('unsuitable_billing', 'unsuitable_packaging')
            AND lost_since < release_0_4_retired_at()
    );
END $$;

-- A worker of 0.5.0 does not check those alternatives, so it could buy such an order a second time.
CREATE FUNCTION minimum_worker_schema(caller text, key_name text) RETURNS integer LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF NOT EXISTS (SELECT FROM recoveries) THEN
        RETURN 65;
    END IF;
    RETURN CASE WHEN EXISTS (
        SELECT FROM label_intents AS i
        JOIN recoveries AS r ON i.created_at < coalesce(r.ended_at, 'infinity') OR i.recovery_id IS NOT NULL
        WHERE i.caller_id = caller AND i.idem_key = key_name
            AND skipped_alternatives_to_check(i.intent_id, least(r.lost_since, r.last_heartbeat)) IS NOT NULL
    ) THEN 75 ELSE 65 END;
END $$;

-- Existing roles must keep working in a database whose default privileges withhold EXECUTE.
GRANT EXECUTE ON FUNCTION release_0_4_retired_at, skipped_alternatives_to_check, minimum_worker_schema TO PUBLIC;

-- The keys are locked last, so that orders continue while the statements above wait for a backup.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        -- The first comparison saves a current worker the function call.
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 75
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < minimum_worker_schema(NEW.caller_id, NEW.idem_key)
    )
    EXECUTE FUNCTION refuse_outdated_worker();
