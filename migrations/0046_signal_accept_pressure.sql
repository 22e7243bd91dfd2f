-- An API advances this sequence when accepting is slow, and workers then slow down their bulk purchases.
CREATE SEQUENCE accept_pressure;

-- Existing roles that accept orders or fetch jobs get the privilege that they now need.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT USAGE ON SEQUENCE accept_pressure TO %s',
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid = 'river_job'::regclass AND a.privilege_type = 'INSERT' AND a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
