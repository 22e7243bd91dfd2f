-- hold_released is true if a caller has released an operator's hold, until a supervisor confirms or releases the label.
-- confirmed_void is the void_requested_at of the refused void after which a supervisor has confirmed the label.
ALTER TABLE labels ADD COLUMN hold_released boolean NOT NULL DEFAULT false, ADD COLUMN confirmed_void timestamptz;

-- Reads show an operator's hold, so it raises the revision even if the caller's hold is already there.
CREATE OR REPLACE FUNCTION inherit_hold(label uuid, from_version integer) RETURNS void LANGUAGE plpgsql STRICT SET enable_seqscan = off SET jit = off AS $$
BEGIN
    WITH inherited AS (
        UPDATE labels
        SET held = true, held_by_operator = true, confirmed_version = coalesce(confirmed_version, label_version),
            revision = revision + (NOT (held AND held_by_operator))::integer
        WHERE label_id = label RETURNING intent_id
    )
    INSERT INTO audit_log (actor, action, subject, reason)
    SELECT 'waybill', 'intent.hold', intent_id::text, 'An operator put version ' || from_version || ' on hold.' FROM inherited;
END $$;
