-- The search for a purchase whose response was lost, at a carrier that can prove only that a label
-- exists. The row describes the intent's latest search.
CREATE TABLE intent_searches (
    intent_id uuid PRIMARY KEY REFERENCES label_intents,
    carrier text NOT NULL,

    -- The intent's number of calls when the search began. A later call makes the search obsolete.
    calls integer NOT NULL,
    began_at timestamptz NOT NULL,

    -- The number of steps stored, and the time of the next. NULL means that the search has ended.
    steps integer NOT NULL DEFAULT 0,
    next_at timestamptz,

    -- The label that was found and is being cancelled, so that a replacement can be bought.
    lost_label_id uuid
);

CREATE INDEX intent_searches_due ON intent_searches (next_at) WHERE next_at IS NOT NULL;

ALTER TABLE labels
    -- 0 for the intent's own label. The labels that were cancelled and replaced after a lost response
    -- are numbered from 1.
    ADD COLUMN lost_no smallint NOT NULL DEFAULT 0,
    ADD COLUMN warning text NOT NULL DEFAULT '',
    ADD CONSTRAINT labels_lost CHECK (lost_no = 0 OR discarded IS NOT NULL) NOT VALID;

-- When a purchase last ended a fault of the account.
ALTER TABLE carrier_accounts ADD COLUMN recovered_at timestamptz;

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        WITH held AS (
            SELECT c.oid AS relation, a.privilege_type AS privilege, acl.column_name,
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
            FROM pg_class AS c,
                LATERAL (
                    SELECT c.relacl, NULL::name
                    UNION ALL
                    SELECT attacl, attname FROM pg_attribute WHERE attrelid = c.oid
                ) AS acl (items, column_name),
                aclexplode(acl.items) AS a
            WHERE a.grantee <> c.relowner
        )
        SELECT format('GRANT %s TO %s', needed, role)
        FROM held JOIN (VALUES
            ('river_leader'::regclass, 'INSERT', 'SELECT, INSERT, UPDATE ON intent_searches'),
            ('label_intents', 'INSERT', 'SELECT, UPDATE (next_at) ON intent_searches'),
            ('labels', 'INSERT', 'SELECT ON intent_searches')
        ) AS needs (relation, privilege, needed) USING (relation, privilege)
        UNION
        -- A privilege on the last column that schema 28 added extends to the new ones.
        SELECT format('GRANT %s (lost_no, warning) ON labels TO %s', privilege, role)
        FROM held WHERE relation = 'labels'::regclass AND column_name = 'forms_due'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
