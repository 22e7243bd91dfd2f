-- Where the archive is. Programs that read it need no setting of their own.
CREATE TABLE archive_state (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    location text NOT NULL,

    -- When everything that was due had last been archived.
    passed_at timestamptz NOT NULL DEFAULT 'epoch'
);

-- A row commits together with the deletion of the file's rows from Postgres.
CREATE TABLE archive_files (
    file_id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    dataset text NOT NULL CHECK (dataset IN ('orders', 'invoice_lines')),
    day date NOT NULL,
    sha256 text NOT NULL UNIQUE CHECK (length(sha256) = 64),
    bytes bigint NOT NULL,
    rows integer NOT NULL,

    -- False until the file is where query engines see it.
    published boolean NOT NULL DEFAULT false,
    archived_at timestamptz NOT NULL DEFAULT now(),

    -- For orders: the latest purchase, void or scan that reconciliation must have seen.
    newest timestamptz,

    -- For invoice lines: whose they are.
    carrier text,
    invoice_ids bigint[],

    -- For invoice lines: a checksum of the day's published list of the copies that count. NULL until that is current.
    copies_sum text
);

CREATE INDEX archive_files_unpublished ON archive_files (file_id) WHERE NOT published;
CREATE INDEX archive_files_newest ON archive_files (newest) WHERE newest IS NOT NULL;
CREATE INDEX archive_files_carrier ON archive_files (carrier) WHERE carrier IS NOT NULL;
CREATE INDEX archive_files_invoices ON archive_files USING gin (invoice_ids) WHERE invoice_ids IS NOT NULL;

-- The compact record: what duplicate detection and charge matching need of an archived intent and its label, and
-- where the rest is. Each lost label has a further row. The columns are ordered by alignment, to avoid padding.
CREATE TABLE archived_orders (
    created_at timestamptz NOT NULL,
    order_id bigint,
    bought_at timestamptz,
    voided_at timestamptz,
    void_scanned_at timestamptz,
    cost_cents bigint,
    intent_id uuid NOT NULL,
    label_id uuid,
    file_id integer NOT NULL,
    parcel_no integer NOT NULL,
    label_version integer NOT NULL,
    row_no smallint NOT NULL,
    lost_no smallint NOT NULL,
    pieces smallint NOT NULL,
    label_pieces smallint,
    test_mode boolean,
    billed_on_use boolean,
    caller_id text COLLATE "C" NOT NULL,
    idem_key text COLLATE "C" NOT NULL,
    shop text NOT NULL,
    order_text text COLLATE "C",
    reference text NOT NULL,
    end_reason text,
    carrier text,
    account text,
    tracking_no text,
    carrier_label_id text,
    currency text,
    discarded text,
    PRIMARY KEY (intent_id, lost_no) WITH (fillfactor = 100)
);

-- New orders probe the first three, which keep recent keys and orders together. Hash indexes are smaller for the
-- long values that only reconciliation looks up.
CREATE INDEX archived_orders_key ON archived_orders (idem_key);
CREATE INDEX archived_orders_number ON archived_orders (order_id) WHERE order_id IS NOT NULL;
CREATE INDEX archived_orders_text ON archived_orders (order_text) WHERE order_text IS NOT NULL;
CREATE INDEX archived_orders_label ON archived_orders (label_id) WITH (fillfactor = 100) WHERE label_id IS NOT NULL;
CREATE INDEX archived_orders_reference ON archived_orders USING hash (reference) WITH (fillfactor = 100);
CREATE INDEX archived_orders_tracking ON archived_orders USING hash (tracking_no) WITH (fillfactor = 100);
CREATE INDEX archived_orders_carrier_label ON archived_orders USING hash (carrier_label_id) WITH (fillfactor = 100);
CREATE INDEX archived_orders_irregular_number ON archived_orders ((reconcile_key(coalesce(nullif(tracking_no, ''), carrier_label_id)) COLLATE "C"))
    WHERE tracking_no <> reconcile_key(coalesce(nullif(tracking_no, ''), carrier_label_id));

-- The accounts that sold archived labels.
CREATE TABLE archived_accounts (
    carrier text NOT NULL,
    account text NOT NULL,
    PRIMARY KEY (carrier, account)
);

-- The files that have invoice lines about a tracking number. See charge_hash.
CREATE TABLE archived_charges (
    key_hash bigint NOT NULL,
    file_id integer NOT NULL
);

CREATE INDEX archived_charges_key ON archived_charges (key_hash);

-- The hash of a reconcile_key. Unlike hashtextextended, it is the same on every platform and version.
CREATE FUNCTION charge_hash(key text) RETURNS bigint LANGUAGE sql STABLE PARALLEL SAFE AS $$
    SELECT ('x' || encode(substr(sha256(convert_to(key, 'UTF8')), 1, 8), 'hex'))::bit(64)::bigint
$$;

-- The rows of manifest_labels for archived labels, packed.
CREATE TABLE archived_manifest_labels (
    manifest_id uuid NOT NULL,
    caller_id text COLLATE "C" NOT NULL,
    batch_id uuid NOT NULL,
    form_no integer,
    label_ids uuid[] NOT NULL
);

CREATE INDEX archived_manifest_labels_manifest ON archived_manifest_labels (manifest_id);

CREATE VIEW all_intents AS
    SELECT intent_id, caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version, pieces, reference, end_reason,
        created_at, finished_at IS NOT NULL AS finished, false AS archived
    FROM label_intents
    UNION ALL
    SELECT intent_id, caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version, pieces, reference, end_reason,
        created_at, true, true
    FROM archived_orders WHERE lost_no = 0;

-- void_scanned_at is when a label that is void was scanned.
CREATE VIEW all_labels AS
    SELECT label_id, intent_id, lost_no, caller_id COLLATE "C", created_by_key COLLATE "C", order_id, order_text, shop, parcel_no, label_version,
        pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use,
        CASE WHEN voided_at IS NOT NULL THEN (
            SELECT least(t.scanned_at, t.scan_recorded_at) FROM label_tracking AS t WHERE t.label_id = l.label_id AND t.scan_recorded_at IS NOT NULL
        ) END AS void_scanned_at,
        false AS archived
    FROM labels AS l
    UNION ALL
    SELECT label_id, intent_id, lost_no, caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version,
        label_pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use, void_scanned_at, true
    FROM archived_orders WHERE label_id IS NOT NULL;

CREATE VIEW all_manifest_labels AS
    SELECT manifest_id, caller_id, label_id, batch_id, left_off, form_no FROM manifest_labels
    UNION ALL
    SELECT manifest_id, caller_id, unnest(label_ids), batch_id, NULL, form_no FROM archived_manifest_labels;

-- Whether an archived intent has an order's key, or its parcel and version. Postgres inlines this function.
CREATE FUNCTION archived_duplicates(
    caller text, key text, order_number bigint, order_name text, shop_name text, parcel integer, version integer
) RETURNS TABLE (intent_id uuid, by_key boolean) LANGUAGE sql STABLE AS $$
    SELECT a.intent_id, true FROM archived_orders AS a WHERE a.idem_key = key AND a.caller_id = caller
    UNION ALL
    SELECT a.intent_id, false FROM archived_orders AS a
    WHERE (a.order_id = order_number OR a.order_text = order_name AND a.shop = shop_name) AND a.parcel_no = parcel AND a.label_version = version
$$;

-- Extends the unique indexes of label_intents to archived orders, also for an API of an earlier release. It runs after
-- the insert, which has waited for any transaction that was archiving the other order, and so sees what that committed.
-- A session keeps its plan, which may have been made while the archive was empty.
CREATE FUNCTION refuse_archived_duplicates() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    IF EXISTS (
        SELECT FROM inserted AS i
        WHERE EXISTS (SELECT FROM archived_duplicates(i.caller_id, i.idem_key, i.order_id, i.order_text, i.shop, i.parcel_no, i.label_version) OFFSET 0)
    ) THEN
        RAISE unique_violation USING CONSTRAINT = 'label_intents_not_archived',
            MESSAGE = 'the order repeats an archived one; only an API that reads the archive can replay it';
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_not_archived AFTER INSERT ON label_intents
    REFERENCING NEW TABLE AS inserted FOR EACH STATEMENT EXECUTE FUNCTION refuse_archived_duplicates();

-- As in migration 42, with archived intents.
CREATE OR REPLACE FUNCTION overlapping_intent(
    caller text, order_number bigint, order_name text, shop_name text, first_parcel bigint, parcels integer, version integer
) RETURNS uuid LANGUAGE sql STABLE AS $$
    SELECT o.intent_id FROM all_intents AS o
    WHERE (o.order_id = order_number OR o.order_text = order_name AND o.shop = shop_name)
        -- A shipment has at most 40 pieces.
        AND o.parcel_no > first_parcel - 40 AND o.parcel_no < first_parcel + parcels AND o.parcel_no::bigint + o.pieces > first_parcel
        AND (o.parcel_no <> first_parcel OR o.pieces > parcels AND o.label_version < version)
        AND NOT (
            o.label_version < version AND o.caller_id = caller AND o.finished
            AND NOT EXISTS (SELECT FROM all_labels AS l WHERE l.intent_id = o.intent_id AND l.discarded IS NULL AND l.voided_at IS NULL OFFSET 0)
        )
        AND o.end_reason IS DISTINCT FROM 'superseded'
        AND NOT (o.label_version > version AND o.caller_id = caller AND EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL))
    ORDER BY o.label_version DESC, o.parcel_no
    LIMIT 1
$$;

-- As in migration 35, with archived later versions, and with the orders of which a lost shipment is unclaimed.
CREATE OR REPLACE FUNCTION required_schema(i label_intents) RETURNS integer LANGUAGE plpgsql STABLE AS $$
DECLARE
    shipment jsonb := i.request;
BEGIN
    IF EXISTS (SELECT FROM recoveries AS r WHERE r.by_parcel) AND (
        EXISTS (SELECT FROM recoveries AS r WHERE r.by_parcel AND i.created_at < coalesce(r.ended_at, 'infinity'))
        OR EXISTS (SELECT FROM recovery_checks AS c WHERE c.reference = i.reference AND c.result IN ('live', 'voided'))
        OR EXISTS (
            SELECT FROM all_intents AS o
            WHERE (o.order_id = i.order_id OR o.order_text = i.order_text AND o.shop = i.shop)
                AND o.parcel_no::bigint + o.pieces > i.parcel_no AND o.parcel_no < i.parcel_no::bigint + i.pieces
                AND (o.label_version > i.label_version OR o.label_version < i.label_version AND NOT o.finished)
        )
        OR EXISTS (
            SELECT FROM label_intents AS o JOIN recovery_checks AS c USING (intent_id)
            WHERE (o.order_id = i.order_id OR o.order_text = i.order_text AND o.shop = i.shop) AND c.parcel_no IS NOT NULL AND c.result = 'live'
                AND NOT EXISTS (SELECT FROM label_intents AS own WHERE own.reference = c.reference AND own.created_at < i.created_at)
        )
    ) THEN
        RETURN 35;
    END IF;

    IF i.defaults_only THEN
        shipment := shipment - '{references,ship_date,exact}'::text[];
    END IF;
    RETURN greatest(
        shipment_schema(shipment, i.request_format),
        (SELECT max(shipment_schema((choice ->> 'request')::jsonb, i.request_format)) FROM json_array_elements(i.choices -> 'list') AS choice),
        CASE WHEN i.choices IS NOT NULL OR i.buy_by IS NOT NULL OR i.cancelled_by IS NOT NULL OR i.order_id IS NULL OR i.order_quoted
            OR EXISTS (SELECT FROM database_lineage WHERE lost_reason <> '')
            OR EXISTS (
                SELECT FROM carrier_accounts AS a
                WHERE a.carrier = i.carrier AND (a.paused_by IS NOT NULL OR a.daily_limit_cents > 0 AND a.daily_limit_cents <= (
                    SELECT sum(s.cost_cents) FROM purchase_stats AS s
                    WHERE s.carrier = a.carrier AND s.hour >= date_trunc('day', now(), a.limit_time_zone)
                ))
            )
        THEN 28 END);
END $$;

-- The reconcile of an earlier release would take every charge for an archived label for one without a label.
CREATE FUNCTION refuse_run_without_archive() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('waybill.reads_archive', true) IS DISTINCT FROM 'on' AND EXISTS (SELECT FROM archive_files) THEN
        RAISE EXCEPTION 'history has been archived, and this program cannot read it: upgrade it';
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER reconcile_runs_archive BEFORE INSERT ON reconcile_runs FOR EACH STATEMENT EXECUTE FUNCTION refuse_run_without_archive();

-- Decisions and the keys of settlements stay when their intent is archived.
ALTER TABLE carrier_calls DROP CONSTRAINT carrier_calls_intent_id_fkey;
ALTER TABLE settlement_keys DROP CONSTRAINT settlement_keys_intent_id_fkey, DROP CONSTRAINT settlement_keys_label_id_fkey;

-- Deleting a label would read all of label_intents to check this. An index would make every purchase's update
-- write to all indexes. Reconciliation reports an intent whose label is missing.
ALTER TABLE label_intents DROP CONSTRAINT label_intents_label;

-- Existing roles of Waybill's programs, which all read idempotency_keys, may read the archive's records. Only a role
-- that is named for it may archive.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT SELECT ON %s TO %s', needs.needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('idempotency_keys'::regclass, 'archive_state, archive_files, archived_orders, archived_accounts, archived_charges, all_intents, all_labels'),
            ('manifest_labels', 'all_manifest_labels')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.privilege_type = 'SELECT' AND a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
