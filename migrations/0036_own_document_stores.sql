-- One row per object storage location, with this database's proof that it owns the location.
CREATE TABLE document_stores (
    store_id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    -- HOST/BUCKET/PREFIX, and the URL that opens it. The URL holds no secret.
    location text NOT NULL UNIQUE,
    url text NOT NULL,
    -- True from the first proof of ownership until an operator forgets the store.
    in_use boolean NOT NULL DEFAULT false,
    forgotten_at timestamptz,

    -- The marker object as last confirmed, and the token of a write that has not been confirmed.
    owner_id text NOT NULL DEFAULT '',
    generation bigint NOT NULL DEFAULT 0,
    token text NOT NULL DEFAULT '',
    pending_token text NOT NULL DEFAULT '',

    -- Ownership holds for one value of database_lineage.acknowledged_at, and one run of one server.
    acknowledged_at timestamptz NOT NULL DEFAULT 'epoch',
    server text NOT NULL DEFAULT '',

    -- The server and marker that must stay unchanged until watch_until before the marker is advanced.
    watched text NOT NULL DEFAULT '',
    watch_until timestamptz NOT NULL DEFAULT 'epoch',

    -- One process at a time checks the marker.
    lease uuid,
    lease_until timestamptz NOT NULL DEFAULT 'epoch',

    -- The result of the last check.
    state text NOT NULL DEFAULT 'unchecked',
    checked_at timestamptz NOT NULL DEFAULT 'epoch'
) WITH (fillfactor = 20);

-- An object's key ends with the id of its store, so the location survives in every query of older
-- programs. It is NULL for the keys that those programs make.
CREATE FUNCTION document_store_id(object_key text) RETURNS integer
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ SELECT substring(object_key FROM '\.s([0-9]{1,9})$')::integer $$;

-- Objects to delete. store_id is NULL until an object without a recorded location has been found.
CREATE TABLE document_deletions (
    object_key text COLLATE "C" PRIMARY KEY,
    store_id integer,
    queued_at timestamptz NOT NULL DEFAULT now(),
    retry_at timestamptz NOT NULL DEFAULT now(),
    -- True if every store was searched for the object, and none has it.
    not_found boolean NOT NULL DEFAULT false,
    -- The label, if its document has moved and this old object is kept for backups until queued_at.
    kept_for uuid
);
CREATE INDEX document_deletions_kept ON document_deletions (kept_for) WHERE kept_for IS NOT NULL;
CREATE INDEX document_deletions_due ON document_deletions (coalesce(store_id, 0), retry_at);

-- Older workers delete whatever object_deletions names, without proof of ownership. It now stays empty.
CREATE FUNCTION redirect_object_deletion() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO document_deletions (object_key, store_id) VALUES (NEW.object_key, document_store_id(NEW.object_key))
    ON CONFLICT DO NOTHING;
    RETURN NULL;
END
$$;
CREATE TRIGGER redirect BEFORE INSERT ON object_deletions FOR EACH ROW EXECUTE FUNCTION redirect_object_deletion();

WITH moved AS (DELETE FROM object_deletions RETURNING object_key)
INSERT INTO document_deletions (object_key) SELECT object_key FROM moved;

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('river_leader'::regclass, 'SELECT, INSERT, UPDATE, DELETE ON document_stores, document_deletions'),
            ('label_intents', 'SELECT ON document_stores'),
            ('label_intents', 'SELECT, INSERT, UPDATE (queued_at, retry_at, kept_for) ON document_deletions'),
            ('object_deletions', 'INSERT ON document_deletions')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
