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

-- The keys are locked last, so that orders continue while the statements above wait for a backup.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 65
    )
    EXECUTE FUNCTION refuse_outdated_worker();
