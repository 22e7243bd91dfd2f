-- The last valid declaration of each connector. It lets a process accept orders while the connector is down.
CREATE TABLE connector_declarations (
    -- A hash of the account's kind, base URL and number.
    fingerprint text PRIMARY KEY,
    -- The JSON as the connector sent it.
    declaration bytea NOT NULL,
    changed_at  timestamptz NOT NULL DEFAULT now()
);

-- Every role that registers a process also stores declarations.
DO $$
DECLARE
    grantee text;
BEGIN
    FOR grantee IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid = 'processes'::regclass AND a.privilege_type = 'INSERT' AND a.grantee <> c.relowner
    LOOP
        EXECUTE 'GRANT SELECT, INSERT, UPDATE ON connector_declarations TO ' || grantee;
    END LOOP;
END
$$;
