-- The latest restart of the server that no witness has confirmed. It may have been a restore, so the orders that were
-- accepted before ask_until are looked for at the carriers before they are bought.
CREATE TABLE unconfirmed_restart (
    singleton  boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    started_at timestamptz NOT NULL,
    lost_since timestamptz NOT NULL,
    ask_until  timestamptz NOT NULL DEFAULT 'infinity'
);

-- witnessed is true if a carrier's label, and not an operator, has begun the recovery. unreported is true until that loss has
-- stopped all purchases.
ALTER TABLE recoveries ADD COLUMN witnessed boolean NOT NULL DEFAULT false, ADD COLUMN unreported boolean NOT NULL DEFAULT false;

-- Every role that finishes orders reads the new tables, including one that was set up from deploy/reconcile-grants.sql.
DO $$
DECLARE
    name text;
BEGIN
    FOR name IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END FROM pg_class AS c, aclexplode(c.relacl) AS a
        WHERE c.oid = 'recoveries'::regclass AND a.grantee <> c.relowner AND a.privilege_type = 'SELECT'
    LOOP
        EXECUTE 'GRANT SELECT ON installation, unconfirmed_restart TO ' || name;
    END LOOP;
    -- A worker's role records restarts, and begins a recovery for a label that a carrier has shown.
    FOR name IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END FROM pg_class AS c, aclexplode(c.relacl) AS a
        WHERE c.oid = 'database_lineage'::regclass AND a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE 'GRANT SELECT, INSERT, UPDATE ON unconfirmed_restart TO ' || name;
        EXECUTE 'GRANT INSERT, UPDATE (unreported) ON recoveries TO ' || name;
    END LOOP;
END $$;
