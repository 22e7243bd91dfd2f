ALTER TABLE recoveries
    -- False if an earlier release began the recovery. Its workers may then take part in it.
    ADD COLUMN by_parcel boolean NOT NULL DEFAULT false,
    -- The last heartbeat in the restored data. It corrects a lost_since that is too late.
    ADD COLUMN last_heartbeat timestamptz,
    -- How many of the backup's latest labels are checked for lost voids.
    ADD COLUMN check_labels integer NOT NULL DEFAULT 0,
    -- True once a worker has planned those checks and woken the parked work.
    ADD COLUMN prepared boolean NOT NULL DEFAULT false;

-- The intents for which a recovery has assumed a lost call.
CREATE TABLE recovery_intents (
    intent_id uuid PRIMARY KEY,
    recovery_id bigint NOT NULL,

    -- The intent's calls, less those that were never begun, up to the lost one. While it has no more, any
    -- label is older than the restore.
    calls integer NOT NULL,

    -- True if the lost call is repeated under its key, so that an old label cannot be told from a new one.
    by_key boolean NOT NULL,

    -- The positions of the order's choices that are proved not to have sold the label.
    cleared integer[] NOT NULL DEFAULT '{}',

    -- new: its checks are not planned yet. planned: it is unfinished, or its parcel is not reviewed yet.
    stage text NOT NULL CHECK (stage IN ('new', 'planned', 'done'))
);

CREATE INDEX recovery_intents_open ON recovery_intents (stage, intent_id) WHERE stage <> 'done';

-- Lookups of one version of an intent's parcel at one account.
CREATE TABLE recovery_checks (
    check_id uuid PRIMARY KEY,
    recovery_id bigint NOT NULL,
    intent_id uuid NOT NULL,
    label_version integer NOT NULL,
    reference text NOT NULL,
    carrier text NOT NULL,
    account text NOT NULL,
    due_at timestamptz NOT NULL,
    expires_at timestamptz NOT NULL,

    -- NULL until the account has responded or the check has expired.
    result text CHECK (result IN ('none', 'live', 'voided', 'unknown')),
    tracking_no text NOT NULL DEFAULT '',

    UNIQUE (intent_id, recovery_id, label_version, carrier)
);

CREATE INDEX recovery_checks_due ON recovery_checks (due_at) WHERE result IS NULL;
CREATE INDEX recovery_checks_found ON recovery_checks (reference) WHERE result IN ('live', 'voided');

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
            ('labels'::regclass, 'SELECT ON recovery_intents, recovery_checks'),
            ('river_leader', 'SELECT, INSERT, UPDATE, DELETE ON recovery_intents, recovery_checks'),
            ('river_leader', 'UPDATE (prepared) ON recoveries')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
