-- What each running API and worker remembers about the database. Workers use it to tell a failover from a restore.
CREATE TABLE lineage_witnesses (
    witness_id uuid PRIMARY KEY,
    beats bigint NOT NULL,
    seen_at timestamptz NOT NULL,
    -- The start times of the servers that the process has used, oldest first.
    servers timestamptz[] NOT NULL,
    -- The servers among them from which the process has proved that none of its commits was lost.
    proved timestamptz[] NOT NULL,
    -- The process's last heartbeat on its previous server, or a much earlier time if it was paused after that.
    left_at timestamptz NOT NULL,
    -- Its first heartbeat on its current server.
    arrived_at timestamptz NOT NULL,
    -- When the process last found that one of its commits was missing. It is the year 1 if that has never happened.
    missed_at timestamptz NOT NULL,
    -- True if this heartbeat was the process's last commit.
    stopped boolean NOT NULL
) WITH (fillfactor = 20);

-- The workers' WAYBILL_DB_SYNCHRONOUS_STORAGE.
ALTER TABLE database_lineage ADD COLUMN synchronous_storage boolean NOT NULL DEFAULT false;

-- Setting this sequence writes to the WAL without taking a row lock, which makes a commit wait for its standbys.
-- Its value means nothing, so every role may set it.
CREATE SEQUENCE commit_proof;
GRANT UPDATE ON SEQUENCE commit_proof TO PUBLIC;

-- Only an API and a worker insert into processes.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('database_lineage'::regclass, 'SELECT', 'SELECT ON lineage_witnesses'),
            ('processes', 'INSERT', 'SELECT, INSERT, UPDATE ON lineage_witnesses'),
            ('worker_heartbeats', 'DELETE', 'SELECT, INSERT, UPDATE, DELETE ON lineage_witnesses')
        ) AS needs (relation, privilege, needed) ON needs.relation = c.oid AND needs.privilege = a.privilege_type
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
