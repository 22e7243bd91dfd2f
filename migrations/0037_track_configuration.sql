-- Every name that a carrier account has had in carriers.yaml. The carrier column of all other tables holds
-- the account's id, which never changes, so a rename moves no rows.
CREATE TABLE account_names (
    carrier text NOT NULL,
    name text NOT NULL,

    -- The adapter, and a hash of the adapter, base URL and account number.
    kind text NOT NULL,
    fingerprint text NOT NULL,

    -- A hash of all settings except the name and the secrets.
    settings text NOT NULL,

    -- When a process last started with this row. latest marks the account's most recent row.
    named_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    latest boolean NOT NULL,

    PRIMARY KEY (carrier, name, fingerprint)
);

CREATE UNIQUE INDEX account_names_latest ON account_names (carrier) WHERE latest;

-- The account's name when the label was bought, if it differed from the id. It is part of the saved response.
ALTER TABLE labels ADD COLUMN carrier_name text;

-- The running APIs and workers. A process deletes its row when it stops.
CREATE TABLE processes (
    process_id uuid PRIMARY KEY,
    program text NOT NULL,
    version text NOT NULL,
    host text NOT NULL,

    -- The name and the hash of the settings of each account, by id.
    accounts jsonb NOT NULL,

    -- A hash of default_carrier and default_ship_from.
    defaults text NOT NULL,

    -- Where documents are stored. Empty means Postgres.
    document_store text NOT NULL,

    started_at timestamptz NOT NULL DEFAULT now(),
    seen_at timestamptz NOT NULL DEFAULT now()
) WITH (fillfactor = 20);

CREATE VIEW live_processes AS SELECT * FROM processes WHERE seen_at > now() - interval '20 seconds';

-- The accounts that a worker of an earlier release may be serving. Such a worker has no row in processes,
-- but River reports its queue for each account every ten minutes. Later workers backdate their reports.
CREATE VIEW earlier_release_accounts AS
    SELECT substr(name, length('labels-') + 1) AS carrier, updated_at AS seen_at
    FROM river_queue
    WHERE starts_with(name, 'labels-') AND updated_at > now() - interval '11 minutes';

CREATE VIEW served_accounts AS
    SELECT jsonb_object_keys(accounts) AS carrier FROM live_processes WHERE program = 'worker'
    UNION ALL
    SELECT carrier FROM earlier_release_accounts;

-- The accounts that no worker serves. Workers have seen that without interruption from since to checked_at,
-- and set removed once it has lasted.
CREATE TABLE unserved_accounts (
    carrier text PRIMARY KEY,
    since timestamptz NOT NULL DEFAULT now(),
    checked_at timestamptz NOT NULL DEFAULT now(),
    removed boolean NOT NULL DEFAULT false
);

CREATE VIEW removed_accounts AS
    SELECT carrier, since FROM unserved_accounts
    WHERE removed AND carrier NOT IN (SELECT carrier FROM served_accounts);

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader,
-- and only an API into label_intents. Every program reads idempotency_keys.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (
            SELECT relation, 'INSERT', needed
            FROM unnest(ARRAY['river_leader', 'label_intents']::regclass[]) AS relation, unnest(ARRAY[
                'SELECT, INSERT, UPDATE ON account_names',
                'SELECT, INSERT, UPDATE, DELETE ON processes',
                'SELECT ON unserved_accounts, live_processes, earlier_release_accounts, served_accounts, removed_accounts'
            ]) AS needed
            UNION ALL
            VALUES
                ('river_leader'::regclass, 'INSERT', 'SELECT, INSERT, UPDATE, DELETE ON unserved_accounts'),
                ('idempotency_keys', 'SELECT', 'SELECT ON account_names')
        ) AS needs (relation, held, needed) ON needs.relation = c.oid AND needs.held = a.privilege_type
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
