-- Account state, cancellation, deadlines, failover, object storage and retention.
-- No existing table is rewritten or scanned.

-- On the key, because a completing attempt locks this row and must see a cancellation that raced it.
ALTER TABLE idempotency_keys ADD COLUMN cancelled boolean NOT NULL DEFAULT false;

ALTER TABLE label_intents
    -- Set for rejected and failed intents; empty if a schema 17 program ended them.
    ADD COLUMN end_reason text,
    ADD COLUMN cancelled_by text,
    ADD COLUMN buy_by timestamptz,
    ADD COLUMN normalized text NOT NULL DEFAULT '',
    ADD COLUMN trace_parent text,
    -- How often lookups closed open calls, and whether any response was unreadable.
    ADD COLUMN written_off integer NOT NULL DEFAULT 0,
    ADD COLUMN unreadable boolean NOT NULL DEFAULT false,
    -- The latest response and how often it came in a row.
    ADD COLUMN streak_response text NOT NULL DEFAULT '',
    ADD COLUMN streak_count integer NOT NULL DEFAULT 0,
    -- All choices of an order with fallbacks, and which is current. carrier and request mirror it.
    ADD COLUMN choices json,
    ADD COLUMN erased_at timestamptz;

-- Lists find rejected and failed intents by end_reason, which schema 17 workers do not set.
CREATE FUNCTION default_end_reason() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE label_intents SET end_reason = '' WHERE intent_id = NEW.intent_id;
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_end_reason AFTER UPDATE OF finished_at ON label_intents
    FOR EACH ROW WHEN (NEW.state IN ('rejected', 'failed') AND NEW.end_reason IS NULL)
    EXECUTE FUNCTION default_end_reason();

ALTER TABLE labels
    -- A return label that is charged only if it is scanned.
    ADD COLUMN billed_on_use boolean NOT NULL DEFAULT false,
    ADD COLUMN forms_due boolean NOT NULL DEFAULT false;

-- A document is either in content or in object storage. PDF and PNG are already compressed.
ALTER TABLE label_documents
    ADD COLUMN file_no integer NOT NULL DEFAULT 0,
    ADD COLUMN kind text NOT NULL DEFAULT 'label',
    ADD COLUMN object_key text,
    ADD COLUMN sha256 bytea,
    ALTER COLUMN content DROP NOT NULL,
    ALTER COLUMN content SET STORAGE EXTERNAL,
    ADD CONSTRAINT label_documents_place CHECK ((content IS NULL) <> (object_key IS NULL)) NOT VALID;

CREATE TABLE label_forms (
    LIKE label_documents INCLUDING CONSTRAINTS INCLUDING STORAGE,
    PRIMARY KEY (label_id, file_no),
    FOREIGN KEY (label_id) REFERENCES labels
);
CREATE INDEX label_forms_in_postgres ON label_forms (label_id) WHERE object_key IS NULL;

CREATE TABLE object_deletions (object_key text COLLATE "C" PRIMARY KEY);

CREATE TABLE erasure_queue (intent_id uuid PRIMARY KEY);

-- One row: how far the searches for orphaned objects and for expired personal data have come.
CREATE TABLE maintenance_cursors (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    orphans_after text COLLATE "C" NOT NULL DEFAULT to_char(now() AT TIME ZONE 'UTC', 'YYYY/MM/DD/HH24/MISS'),
    erased_at timestamptz NOT NULL DEFAULT 'epoch',
    erased_id uuid NOT NULL DEFAULT '00000000-0000-0000-0000-000000000000'
);

CREATE TABLE carrier_accounts (
    carrier text PRIMARY KEY,
    fault text CHECK (fault IN ('out_of_funds', 'bad_credentials')),
    fault_code text NOT NULL DEFAULT '',
    fault_at timestamptz,
    -- When the next purchase may test whether the fault has been fixed.
    trial_at timestamptz,
    throttled_until timestamptz,
    paused_by text,
    pause_reason text NOT NULL DEFAULT '',
    paused_at timestamptz,
    unreadable_run integer NOT NULL DEFAULT 0,
    daily_limit_cents bigint NOT NULL DEFAULT 0
);

-- Updated for every rate-limited request. Unlogged: losing it in a crash only resets the schedule.
CREATE UNLOGGED TABLE carrier_request_slots (
    carrier text PRIMARY KEY,
    last_at timestamptz NOT NULL
);

CREATE TABLE unreadable_responses (
    carrier text NOT NULL,
    response_id bigint GENERATED ALWAYS AS IDENTITY,
    intent_id uuid NOT NULL,
    code text NOT NULL,
    status integer NOT NULL,
    content_type text NOT NULL,
    excerpt text NOT NULL,
    recorded_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (carrier, response_id)
);

-- Hourly totals, updated with each completed batch. Every backend has its own rows, so batches never
-- wait for each other. currency is empty for intents without a label.
CREATE TABLE purchase_stats (
    hour timestamptz NOT NULL,
    carrier text NOT NULL,
    currency text NOT NULL,
    backend integer NOT NULL,
    purchased bigint NOT NULL,
    unsuccessful bigint NOT NULL,
    cost_cents bigint NOT NULL,
    seconds_to_label double precision NOT NULL,
    PRIMARY KEY (hour, carrier, currency, backend)
) WITH (fillfactor = 20);

CREATE TABLE audit_log (
    entry_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    recorded_at timestamptz NOT NULL DEFAULT now(),
    actor text NOT NULL,
    action text NOT NULL,
    subject text NOT NULL,
    reason text NOT NULL
);
