-- The accounts whose labels are checked for a first scan.
CREATE TABLE tracking_accounts (
    carrier text PRIMARY KEY,

    -- The requests sent on a day, in UTC.
    budget_day date NOT NULL DEFAULT '1970-01-01',
    requests integer NOT NULL DEFAULT 0,

    -- Consecutive failed requests, and when the next may be sent.
    failures integer NOT NULL DEFAULT 0,
    retry_at timestamptz NOT NULL DEFAULT 'epoch',

    -- Two positions in the labels' primary key. The first follows new labels. The second passes over all
    -- recent labels again and again, and so finds those that committed behind the first.
    newest_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000',
    sweep_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000'
) WITH (fillfactor = 20);

-- What tracking has shown about a label. A label of an account without tracking has no row.
CREATE TABLE label_tracking (
    label_id uuid PRIMARY KEY,
    carrier text NOT NULL,
    caller_id text COLLATE "C" NOT NULL,

    -- The ship date, and the later of its start and the purchase.
    ship_date date NOT NULL,
    ships_at timestamptz NOT NULL,

    -- The refund deadline. It is NULL unless the label is prepaid and is meant to ship on its ship date.
    refund_by timestamptz,

    state text NOT NULL DEFAULT 'unchecked' CHECK (state IN ('unchecked', 'not_scanned', 'unknown', 'scanned')),
    checked_at timestamptz,

    -- The latest check found no scan, although the label should have shipped by then.
    unused boolean NOT NULL DEFAULT false,

    -- The first physical scan by the carrier's clock, if it gave a time, and when it was recorded here.
    scanned_at timestamptz,
    scan_recorded_at timestamptz,

    -- When the next check is due, and its rank: 1 for a voided label, 2 for a prepaid one, 3 for others.
    next_at timestamptz,
    rank smallint NOT NULL,

    -- The progress of a check that takes several requests, because the label has many pieces.
    check_began_at timestamptz,
    pieces_checked smallint NOT NULL DEFAULT 0,
    pieces_unknown boolean NOT NULL DEFAULT false,

    CONSTRAINT label_tracking_scanned CHECK ((state = 'scanned') = (scan_recorded_at IS NOT NULL)),
    CONSTRAINT label_tracking_unused CHECK (NOT unused OR state = 'not_scanned' AND refund_by IS NOT NULL)
);

CREATE INDEX label_tracking_due ON label_tracking (carrier, rank, next_at) WHERE next_at IS NOT NULL;
CREATE INDEX label_tracking_deadline ON label_tracking (carrier, refund_by) WHERE next_at IS NOT NULL AND rank = 2;
CREATE INDEX label_tracking_report ON label_tracking (refund_by, label_id) WHERE unused;
CREATE INDEX label_tracking_scans ON label_tracking (scan_recorded_at) WHERE scan_recorded_at IS NOT NULL;

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader.
-- Every program reads idempotency_keys.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('river_leader'::regclass, 'INSERT', 'SELECT, INSERT, UPDATE ON tracking_accounts, label_tracking'),
            ('idempotency_keys', 'SELECT', 'SELECT ON label_tracking')
        ) AS needs (relation, held, needed) ON needs.relation = c.oid AND needs.held = a.privilege_type
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
