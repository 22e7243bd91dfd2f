-- The caller's own keys and values for an order. Only an order that has some has a row. They are kept apart from
-- label_intents.request, which is what a worker sends to the carrier and what the archive keeps a part of.
CREATE TABLE intent_metadata (
    intent_id uuid PRIMARY KEY,
    metadata json NOT NULL
);

-- Metadata may be personal data, so it is erased with its intent. A trigger does that, because the previous release
-- also erases and archives intents, and does not know this table. A label shows the metadata, so its revision rises.
CREATE FUNCTION erase_intent_metadata() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    DELETE FROM intent_metadata WHERE intent_id = NEW.intent_id;
    IF FOUND THEN
        UPDATE labels SET revision = revision + 1 WHERE intent_id = NEW.intent_id;
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_erase_metadata AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS NULL AND NEW.erased_at IS NOT NULL)
    EXECUTE FUNCTION erase_intent_metadata();

-- The carrier's estimate of delivery at the time of the purchase, as far as it gave one.
ALTER TABLE labels ADD COLUMN delivery_days smallint, ADD COLUMN delivery_date date;

-- Existing roles get the privileges that their program now needs. Every program reads intents, the API and the worker
-- erase them, and only the API inserts them.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s ON intent_metadata TO %s', a.privilege_type,
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('idempotency_keys'::regclass, 'SELECT'), ('idempotency_keys', 'DELETE'), ('label_intents', 'INSERT')
        ) AS has (relation, privilege) ON has.relation = c.oid AND has.privilege = a.privilege_type
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
