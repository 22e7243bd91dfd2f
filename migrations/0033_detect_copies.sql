-- Where workers last saw the database. A physical copy has the original's identity, but another place.
ALTER TABLE database_lineage ADD COLUMN place jsonb NOT NULL DEFAULT '{}';

-- Its one row survives a clean restart. A crash, a base backup and a standby all leave the table empty.
CREATE UNLOGGED TABLE clean_start (singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton));

-- Every program inserts labels, and only a worker inserts into river_leader.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('labels'::regclass, 'SELECT ON database_lineage, clean_start'),
            ('river_leader', 'SELECT, INSERT ON clean_start')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
