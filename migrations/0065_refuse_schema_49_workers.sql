-- The previous release now has schema 64, so a worker of schema 49 gets no lease. As in migration 0050, a lease that such a
-- worker already holds stays valid.
--
-- Workers of schemas 49 and 64 both declare waybill.worker_schema = 42. The trigger tells them apart by a comment in the
-- statement with which schema 49 takes a lease. Later workers declare at least 65, so their statements are not searched.
CREATE OR REPLACE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND (
            coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 42
            OR current_setting('waybill.worker_schema', true) = '42' AND current_query() LIKE '%A new call needs another token%'
        )
    )
    EXECUTE FUNCTION refuse_outdated_worker();

-- A worker of schema 49 has a row in processes, without webhook_networks. It cannot buy, so it must not count as a running
-- worker or as serving its accounts. It is reported with the other outdated workers instead.
CREATE OR REPLACE VIEW live_processes AS
    SELECT * FROM processes
    WHERE seen_at > now() - interval '20 seconds' AND (program <> 'worker' OR webhook_networks IS NOT NULL);

CREATE OR REPLACE VIEW earlier_release_accounts AS
    SELECT carrier, max(seen_at) AS seen_at
    FROM (
        SELECT substr(name, length('labels-') + 1), updated_at
        FROM river_queue
        WHERE starts_with(name, 'labels-') AND updated_at > now() - interval '11 minutes'
        UNION ALL
        SELECT jsonb_object_keys(accounts), seen_at
        FROM processes
        WHERE seen_at > now() - interval '20 seconds' AND program = 'worker' AND webhook_networks IS NULL
    ) AS reports (carrier, seen_at)
    GROUP BY carrier;

-- Only schema 49 closes a month through the view journal_entries. Without this trigger, its close fails and stores nothing.
-- The views remain, because the previous release grants privileges on them.
DROP TRIGGER insert_journal_entry ON journal_entries;
DROP FUNCTION insert_journal_entry();
