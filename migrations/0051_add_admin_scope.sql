-- Changes to API keys and webhook endpoints are now audited, so a role that can make them must be able to
-- write the audit log.
DO $$
DECLARE
    role regrole;
BEGIN
    FOR role IN
        SELECT DISTINCT a.grantee::regrole
        FROM (
            SELECT oid, relowner, NULL::name AS attname, relacl AS acl FROM pg_class
            UNION ALL
            SELECT c.oid, c.relowner, t.attname, t.attacl FROM pg_class c JOIN pg_attribute t ON t.attrelid = c.oid
        ) AS c, aclexplode(c.acl) AS a
        WHERE c.oid IN ('api_keys'::regclass, 'webhook_endpoints'::regclass)
          AND a.privilege_type IN ('INSERT', 'UPDATE')
          AND a.grantee NOT IN (0, c.relowner)
          AND c.attname IS DISTINCT FROM 'last_used_at'
    LOOP
        EXECUTE format('GRANT INSERT ON audit_log TO %s', role);
    END LOOP;
END
$$;

-- The previous release ignores a scope that it does not know, so a key with admin keeps its other scopes there.
-- This statement comes last, because it blocks authentication until the migration commits.
ALTER TABLE api_keys
    DROP CONSTRAINT api_keys_scopes_check,
    ADD CONSTRAINT api_keys_scopes_check CHECK (
        cardinality(scopes) > 0
        AND scopes <@ ARRAY['labels:write', 'labels:read', 'finance:read', 'finance:write', 'operator', 'admin']
    );
