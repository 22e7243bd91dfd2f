-- Voids, cancellations, imports, redeliveries and ended sessions are written to the audit log by the role that
-- makes them. Each role that can make one of these changes may now add entries. A role that imports invoices may
-- also check the lineage, as the nightly run does before it sends its summary.
DO $$
DECLARE
    role text;
    imports boolean;
BEGIN
    FOR role, imports IN
        SELECT DISTINCT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END, c.oid = 'invoice_files'::regclass
        FROM pg_class AS c
        CROSS JOIN LATERAL (SELECT c.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = c.oid) AS acl (items)
        CROSS JOIN aclexplode(acl.items) AS a
        WHERE a.grantee <> c.relowner AND (c.oid, a.privilege_type) IN (
            ('labels'::regclass, 'UPDATE'),
            ('label_intents'::regclass, 'UPDATE'),
            ('invoice_files'::regclass, 'INSERT'),
            ('webhook_deliveries'::regclass, 'UPDATE'),
            ('console_sessions'::regclass, 'DELETE')
        )
    LOOP
        EXECUTE format('GRANT INSERT ON audit_log TO %s', role);
        IF imports THEN
            EXECUTE format('GRANT SELECT ON database_lineage, clean_start TO %s', role);
        END IF;
    END LOOP;
END
$$;
