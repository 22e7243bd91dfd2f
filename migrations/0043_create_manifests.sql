-- A request to hand labels over to carriers. Its state follows from its batches.
CREATE TABLE manifests (
    manifest_id uuid PRIMARY KEY,

    -- The owner of the idempotency key. It is empty for the console.
    caller_id text COLLATE "C" NOT NULL,
    idem_key text COLLATE "C" NOT NULL,
    request_hash bytea NOT NULL,

    -- The day had more labels than one manifest takes.
    truncated boolean NOT NULL,
    created_at timestamptz NOT NULL DEFAULT now(),

    CONSTRAINT manifests_key UNIQUE (caller_id, idem_key)
);

-- The labels of a manifest that go to the carrier in one request.
CREATE TABLE manifest_batches (
    batch_id uuid PRIMARY KEY,
    manifest_id uuid NOT NULL REFERENCES manifests,
    batch_no integer NOT NULL,
    carrier text NOT NULL,
    account text NOT NULL,
    ship_date date NOT NULL,

    -- The SHA-256 of the adapter's group key, which may contain an address.
    group_hash bytea NOT NULL,

    -- The carrier takes no list, but closes every live label of the group.
    whole_account boolean NOT NULL,

    state text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'created', 'failed', 'in_doubt')),

    -- What a pending batch waits for, or why it has failed; and the carrier's latest code and message.
    reason text NOT NULL DEFAULT '',
    carrier_code text NOT NULL DEFAULT '',
    carrier_message text NOT NULL DEFAULT '',

    -- When the next step is due. A created batch has one until its documents are stored.
    next_at timestamptz DEFAULT now(),
    steps integer NOT NULL DEFAULT 0,
    lease_token uuid,
    locked_until timestamptz,

    -- A call is open from before it is sent until its outcome is known. Its labels cannot change meanwhile.
    -- It may take effect until last_call_until, so a lookup that finds nothing before then proves nothing.
    calls integer NOT NULL DEFAULT 0,
    call_open boolean NOT NULL DEFAULT false,
    first_called_at timestamptz,
    last_call_until timestamptz,
    remote_id text NOT NULL DEFAULT '',

    created_at timestamptz NOT NULL DEFAULT now(),
    finished_at timestamptz,

    CONSTRAINT manifest_batches_number UNIQUE (manifest_id, batch_no),
    CONSTRAINT manifest_batches_finished CHECK ((state = 'pending') = (finished_at IS NULL)),
    CONSTRAINT manifest_batches_scheduled CHECK (state = 'created' OR (state = 'pending') = (next_at IS NOT NULL)),
    CONSTRAINT manifest_batches_lease CHECK ((lease_token IS NULL) = (locked_until IS NULL))
);

CREATE INDEX manifest_batches_due ON manifest_batches (next_at) WHERE next_at IS NOT NULL;
CREATE INDEX manifest_batches_day ON manifest_batches (carrier, ship_date);
CREATE INDEX manifest_batches_finished_at ON manifest_batches (finished_at);
CREATE UNIQUE INDEX manifest_batches_one_close ON manifest_batches (carrier, group_hash) WHERE whole_account AND state = 'pending';

-- The labels that are on a manifest, and those that were left off it. Foreign keys would slow down
-- the transaction that stores a large manifest.
CREATE TABLE manifest_labels (
    manifest_id uuid NOT NULL,
    caller_id text COLLATE "C" NOT NULL,
    label_id uuid NOT NULL,
    batch_id uuid,

    -- Why the label is not on the manifest. It is then free for another.
    left_off text,
    form_no integer,

    PRIMARY KEY (manifest_id, caller_id, label_id),
    CONSTRAINT manifest_labels_batched CHECK (left_off IS NOT NULL OR batch_id IS NOT NULL)
);

-- A label is on at most one manifest.
CREATE UNIQUE INDEX manifest_labels_once ON manifest_labels (label_id) WHERE left_off IS NULL;
CREATE INDEX manifest_labels_batch ON manifest_labels (batch_id) WHERE left_off IS NULL;

-- The carrier's forms. There are few, so their documents stay in Postgres.
CREATE TABLE manifest_forms (
    manifest_id uuid NOT NULL REFERENCES manifests,
    form_no integer NOT NULL,
    batch_id uuid NOT NULL REFERENCES manifest_batches,
    carrier_form_id text NOT NULL,

    -- The caller whose parcels the form lists. It is NULL if the form may list those of several.
    caller_id text COLLATE "C",

    document_state text NOT NULL CHECK (document_state IN ('stored', 'pending', 'lost', 'expired')),
    format text NOT NULL,
    content bytea,
    created_at timestamptz NOT NULL DEFAULT now(),

    PRIMARY KEY (manifest_id, form_no),
    CONSTRAINT manifest_forms_content CHECK ((document_state = 'stored') = (content IS NOT NULL))
);

CREATE INDEX manifest_forms_batch ON manifest_forms (batch_id);
CREATE INDEX manifest_forms_stored ON manifest_forms (created_at) WHERE document_state = 'stored';

-- A form lists addresses, so erasing one of its orders deletes it. This is a trigger so that it also covers
-- erasures by earlier releases. A close of the whole account may list a label that is not recorded on it.
CREATE FUNCTION erase_manifest_forms() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    batches uuid[] := ARRAY(
        SELECT batch_id FROM manifest_labels WHERE label_id = OLD.label_id AND left_off IS NULL
        UNION ALL
        SELECT batch_id FROM manifest_batches
        WHERE carrier = OLD.carrier AND ship_date = (OLD.request ->> 'ship_date')::date AND whole_account
    );
BEGIN
    -- A worker that is storing a form holds this lock, and then checks for erased orders.
    PERFORM FROM manifest_batches WHERE batch_id = ANY (batches) ORDER BY batch_id FOR SHARE;
    UPDATE manifest_forms SET document_state = 'expired', content = NULL
    WHERE batch_id = ANY (batches) AND document_state <> 'expired';
    RETURN NULL;
END
$$;

CREATE TRIGGER label_intents_erase_forms AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS NULL AND NEW.erased_at IS NOT NULL AND OLD.label_id IS NOT NULL)
    EXECUTE FUNCTION erase_manifest_forms();

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader,
-- and only an API into label_intents.
DO $$
DECLARE
    role text;
BEGIN
    FOR role IN
        SELECT DISTINCT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE c.oid IN ('river_leader'::regclass, 'label_intents'::regclass) AND a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE format('GRANT SELECT, INSERT, UPDATE ON manifests, manifest_batches, manifest_labels, manifest_forms TO %s', role);
    END LOOP;
END
$$;
