-- A multi-piece intent takes the parcel numbers from parcel_no to parcel_no + pieces - 1.
ALTER TABLE label_intents ADD COLUMN pieces smallint NOT NULL DEFAULT 1;

-- The label's number of rows in label_pieces, or 1 if it has none.
ALTER TABLE labels ADD COLUMN pieces smallint NOT NULL DEFAULT 1;

-- The pieces of a multi-piece label, including the first. An ordinary label has no rows. The documents of
-- the pieces after the first are in label_forms, with the kind 'piece'.
CREATE TABLE label_pieces (
    label_id uuid NOT NULL,
    piece_no smallint NOT NULL CHECK (piece_no > 0),
    tracking_no text NOT NULL,

    -- The carrier's id of the piece, if it has one besides the tracking number.
    carrier_piece_id text NOT NULL,

    PRIMARY KEY (label_id, piece_no)
);

CREATE INDEX label_pieces_tracking ON label_pieces (tracking_no);
CREATE INDEX label_pieces_carrier_id ON label_pieces (carrier_piece_id) WHERE carrier_piece_id <> '';
CREATE INDEX label_pieces_key ON label_pieces ((reconcile_key(tracking_no) COLLATE "C"));

-- The intent that prevents an order because they share a parcel, or NULL. Versions with the same first parcel
-- are one shipment, and the unique indexes keep them apart. A parcel can leave its shipment only in a later
-- version, once the shipment has ended without a live label. A recovery accepts versions in any order, and rejects
-- as superseded an order that overlaps a later version or a lost label.
CREATE FUNCTION overlapping_intent(
    caller text, order_number bigint, order_name text, shop_name text, first_parcel bigint, parcels integer, version integer
) RETURNS uuid LANGUAGE sql STABLE AS $$
    SELECT o.intent_id FROM label_intents AS o
    WHERE (o.order_id = order_number OR o.order_text = order_name AND o.shop = shop_name)
        -- A shipment has at most 40 pieces.
        AND o.parcel_no > first_parcel - 40 AND o.parcel_no < first_parcel + parcels AND o.parcel_no::bigint + o.pieces > first_parcel
        AND (o.parcel_no <> first_parcel OR o.pieces > parcels AND o.label_version < version)
        AND NOT (
            o.label_version < version AND o.caller_id = caller AND o.finished_at IS NOT NULL
            AND NOT EXISTS (SELECT FROM labels AS l WHERE l.label_id = o.label_id AND l.void_state <> 'voided')
        )
        AND o.end_reason IS DISTINCT FROM 'superseded'
        AND NOT (o.label_version > version AND o.caller_id = caller AND EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL))
    ORDER BY o.label_version DESC, o.parcel_no
    LIMIT 1
$$;

-- A check with a parcel_no looks for a label that begins at that parcel and shares one with the intent.
-- A brief check is dropped if it is not made within minutes.
ALTER TABLE recovery_checks
    ADD COLUMN parcel_no integer,
    ADD COLUMN brief boolean NOT NULL DEFAULT false,
    DROP CONSTRAINT recovery_checks_intent_id_recovery_id_label_version_carrier_key,
    ADD CONSTRAINT recovery_checks_once UNIQUE (intent_id, recovery_id, reference, carrier);

-- The advisory lock that guards an order's parcel numbers. There are few, so that a batch cannot fill the lock table.
CREATE FUNCTION parcel_lock(order_number bigint, order_name text) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT hashtext(coalesce(order_name, order_number::text)) & 63
$$;

-- Skips an overlapping intent, as ON CONFLICT DO NOTHING skips a duplicate. It is a trigger so that an API of an
-- earlier release cannot accept a piece alone.
CREATE FUNCTION skip_overlapping_intent() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.pieces > 1 THEN
        PERFORM pg_advisory_xact_lock(42, parcel_lock(NEW.order_id, NEW.order_text));
    ELSE
        PERFORM pg_advisory_xact_lock_shared(42, parcel_lock(NEW.order_id, NEW.order_text));
    END IF;
    -- This statement sees what the lock's previous holder has committed.
    IF EXISTS (
        SELECT WHERE overlapping_intent(NEW.caller_id, NEW.order_id, NEW.order_text, NEW.shop, NEW.parcel_no, NEW.pieces, NEW.label_version) IS NOT NULL
    ) THEN
        RETURN NULL;
    END IF;
    RETURN NEW;
END $$;

-- The first label of an order's first parcel can overlap only an intent with the same first parcel.
CREATE TRIGGER label_intents_overlap BEFORE INSERT ON label_intents
    FOR EACH ROW WHEN (NEW.parcel_no > 1 OR NEW.label_version > 1 OR NEW.pieces > 1)
    EXECUTE FUNCTION skip_overlapping_intent();

-- A worker of an earlier release would download only the first piece, and takes EasyPost's response to the void
-- of an order for a refusal. Its job fails, and is repeated.
CREATE FUNCTION refuse_unknown_pieces() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'label % has several pieces, which this program does not know: upgrade it', NEW.label_id;
END $$;

CREATE TRIGGER labels_pieces BEFORE UPDATE OF document_state, void_state ON labels
    FOR EACH ROW WHEN (
        OLD.pieces > 1
        AND (OLD.document_state = 'due' AND NEW.document_state <> 'due' OR OLD.void_state = 'requested' AND NEW.void_state = 'refused')
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 42
    )
    EXECUTE FUNCTION refuse_unknown_pieces();

-- Existing roles of Waybill's programs get the privileges that they now need. All of them read idempotency_keys.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s ON label_pieces TO %s', needs.needed,
            CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('labels'::regclass, 'INSERT', 'SELECT, INSERT, UPDATE'),
            ('idempotency_keys', 'SELECT', 'SELECT')
        ) AS needs (relation, held, needed) ON needs.relation = c.oid AND needs.held = a.privilege_type
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
