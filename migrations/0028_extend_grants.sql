-- Roles set up for schema 17 get the privileges that their program now needs. A program is recognised
-- by a privilege that only it requires, so read-only roles gain no write access.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        WITH held AS (
            SELECT c.oid AS relation, a.privilege_type AS privilege, acl.on_columns,
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
            FROM pg_class AS c,
                LATERAL (
                    SELECT c.relacl, false
                    UNION ALL
                    SELECT attacl, true FROM pg_attribute WHERE attrelid = c.oid
                ) AS acl (items, on_columns),
                aclexplode(acl.items) AS a
            WHERE a.grantee <> c.relowner
        ),
        programs AS (
            SELECT program, role
            FROM held JOIN (VALUES
                ('api', 'label_intents'::regclass, 'INSERT'),
                ('worker', 'river_leader', 'INSERT'),
                ('settle', 'labels', 'INSERT'),
                ('recovery', 'recoveries', 'INSERT'),
                ('keys', 'api_keys', 'INSERT')
            ) AS signs (program, relation, privilege) USING (relation, privilege)
        )
        SELECT format('GRANT %s TO %s', needed, role)
        FROM programs JOIN (VALUES
            ('api worker settle', 'SELECT, INSERT, UPDATE ON purchase_stats'),
            ('api worker', 'SELECT, INSERT, UPDATE ON carrier_accounts, carrier_request_slots'),
            ('api worker', 'SELECT ON label_forms, unreadable_responses, database_lineage'),
            ('api worker recovery', 'INSERT ON audit_log'),
            ('api', 'UPDATE (last_used_at) ON api_keys'),
            -- The API exports the reconciliation metrics.
            ('api', 'SELECT ON findings, reconcile_log'),
            ('worker', 'SELECT, INSERT, UPDATE, DELETE ON label_forms, purchase_stats, worker_heartbeats, erasure_queue'),
            ('worker', 'SELECT, INSERT, DELETE ON object_deletions, unreadable_responses'),
            ('worker', 'SELECT, INSERT, UPDATE ON maintenance_cursors'),
            ('worker recovery', 'SELECT, INSERT, UPDATE ON database_lineage')
        ) AS needs (users, needed) ON program = ANY (string_to_array(users, ' '))
        UNION
        -- A program's column privileges extend to the columns added since.
        SELECT format('GRANT %s (%I) ON %s TO %s', privilege, added.attname, relation::regclass, role)
        FROM held
        JOIN programs USING (role)
        JOIN (VALUES
            ('label_intents'::regclass, 'request_format'),
            ('labels', 'shop'),
            ('idempotency_keys', 'cancelled'),
            ('label_documents', 'file_no'),
            ('api_keys', 'expires_at')
        ) AS extended (relation, first_added) USING (relation)
        JOIN pg_attribute AS first ON first.attrelid = relation AND first.attname = first_added
        JOIN pg_attribute AS added ON added.attrelid = relation AND added.attnum >= first.attnum AND NOT added.attisdropped
        WHERE on_columns
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
