-- The histories are columns of label_tracking, and not a table, because the previous release archives labels and would
-- leave the rows of a new table behind.
ALTER TABLE label_tracking
    -- One history for each piece. The columns state and unused are derived from them.
    ADD COLUMN histories jsonb,

    -- The delivery status, and whether the parcel has stopped moving. Only accounts that follow deliveries set them.
    -- Their scanned labels are checked with rank 4, which the previous release does not select.
    ADD COLUMN status text,
    ADD COLUMN stalled boolean NOT NULL DEFAULT false,

    -- Copies of the sort keys of lists: the label's purchase time, and its intent's creation time and id.
    ADD COLUMN bought_at timestamptz,
    ADD COLUMN ordered_at timestamptz,
    ADD COLUMN intent_id uuid;

ALTER TABLE tracking_accounts
    -- The automatic voids that were requested on budget_day.
    ADD COLUMN auto_voids integer NOT NULL DEFAULT 0,

    -- The settings with which the labels up to newest_id have been read.
    ADD COLUMN delivery boolean NOT NULL DEFAULT false,
    ADD COLUMN prepaid boolean NOT NULL DEFAULT false;

ALTER TABLE labels
    -- The attempts of an automatic void that may have reached the carrier. If it is NULL, only the timeline has attempts.
    ADD COLUMN void_sends integer,

    -- When the label was last taken off hold. Its parcel is then about to leave, so an automatic void has to wait.
    ADD COLUMN released_at timestamptz;

-- The descriptions and places of events say where the recipient lives, so they are erased with the intent. A trigger does
-- that, because the previous release also erases intents. It updates rows without a history too, and so waits for a
-- worker that is storing the first one.
CREATE FUNCTION erase_tracking_histories() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    UPDATE label_tracking
    SET histories = (
        SELECT jsonb_agg(history || jsonb_build_object('events', (
            SELECT coalesce(jsonb_agg(event - 'description' - 'location' ORDER BY m), '[]')
            FROM jsonb_array_elements(history -> 'events') WITH ORDINALITY AS events (event, m)
        )) ORDER BY n)
        FROM jsonb_array_elements(histories) WITH ORDINALITY AS pieces (history, n)
    )
    WHERE label_id = ANY (ARRAY(SELECT label_id FROM labels WHERE intent_id = NEW.intent_id));
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_erase_histories AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS NULL AND NEW.erased_at IS NOT NULL)
    EXECUTE FUNCTION erase_tracking_histories();

-- The existing roles that erase intents get the privilege that the trigger needs. They are those that delete keys.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT UPDATE (histories) ON label_tracking TO %s',
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid = 'idempotency_keys'::regclass AND a.privilege_type = 'DELETE' AND a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
