-- The console's search index, with one row per intent. The console fills it in the background, so a purchase
-- writes nothing here. It needs no extension, and stays empty if the console is never enabled.
CREATE TABLE order_search (
    created_at timestamptz NOT NULL,
    intent_id uuid NOT NULL,

    -- The row must be rebuilt when its intent has finished.
    stale boolean NOT NULL,

    carrier text NOT NULL,
    shop text NOT NULL,

    -- Folded text. Only operators may search the personal columns.
    identifiers text NOT NULL,
    personal text NOT NULL,
    personal_words text NOT NULL,

    -- Hashes of all substrings of three characters.
    trigrams smallint[] NOT NULL,

    PRIMARY KEY (created_at, intent_id)
);

CREATE INDEX order_search_stale ON order_search (created_at, intent_id) WHERE stale;
CREATE INDEX order_search_carrier ON order_search (carrier, created_at, intent_id);
CREATE INDEX order_search_shop ON order_search (shop, created_at, intent_id) WHERE shop <> '';
CREATE INDEX order_search_trigrams ON order_search USING gin (trigrams);

-- The position of each of the indexer's passes, as (created_at, intent_id).
CREATE TABLE order_search_progress (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    indexed_at timestamptz NOT NULL DEFAULT '0001-01-01Z',
    indexed_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000',
    verified_at timestamptz NOT NULL DEFAULT '0001-01-01Z',
    verified_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000',
    rebuilt_at timestamptz NOT NULL DEFAULT '0001-01-01Z',
    rebuilt_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000',

    -- All replicas share one budget of time.
    rests_until timestamptz NOT NULL DEFAULT now()
);

-- Clears an intent's row in the transaction that erases or changes its text, whichever release does
-- that. The indexer holds the lock exclusively, so it cannot store text that it read before the change.
CREATE FUNCTION clear_order_search() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared('order_search'::regclass::oid::integer, 0);
    UPDATE order_search SET stale = true, identifiers = '', personal = '', personal_words = '', trigrams = '{}'
    WHERE intent_id = NEW.intent_id AND created_at = (SELECT created_at FROM label_intents WHERE intent_id = NEW.intent_id);
    RETURN NULL;
END
$$;

CREATE TRIGGER label_intents_clear_search AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS DISTINCT FROM NEW.erased_at)
    EXECUTE FUNCTION clear_order_search();

CREATE TRIGGER labels_clear_search AFTER UPDATE OF custom_reference, tracking_no ON labels
    FOR EACH ROW WHEN (OLD.custom_reference <> NEW.custom_reference OR OLD.tracking_no <> NEW.tracking_no)
    EXECUTE FUNCTION clear_order_search();

-- Existing roles get the privileges that their program now needs. Every program may clear a row, but only a
-- console may read its text.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('labels'::regclass, 'SELECT (created_at, intent_id), UPDATE (stale, identifiers, personal, personal_words, trigrams) ON order_search'),
            ('console_sessions', 'SELECT, INSERT, UPDATE ON order_search, order_search_progress')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'UPDATE'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
