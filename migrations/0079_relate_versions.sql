-- Triggers do the work in this file, so that it also happens when the previous release makes the change.

-- A purchase takes its key first, so this order of locks cannot deadlock with one.
LOCK TABLE idempotency_keys, label_intents, labels IN SHARE ROW EXCLUSIVE MODE;

-- Erasure and the archive remove the request, which says whether an order is a return.
CREATE TABLE erased_returns (intent_id uuid PRIMARY KEY);

CREATE FUNCTION keep_direction() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO erased_returns VALUES (NEW.intent_id) ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_keep_direction AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.request ->> 'return' = 'true') EXECUTE FUNCTION keep_direction();

CREATE FUNCTION is_return(intent uuid) RETURNS boolean LANGUAGE plpgsql STABLE SET enable_seqscan = off SET jit = off AS $$
BEGIN
    RETURN coalesce(
        (SELECT (request ->> 'return' = 'true') IS TRUE FROM label_intents WHERE intent_id = intent AND erased_at IS NULL),
        EXISTS (SELECT FROM erased_returns WHERE intent_id = intent));
END $$;

-- This lists the other versions that share a parcel with an order, and travel in the same direction. The package shippable
-- describes the states and draws the conclusions. A shipment has at most 40 pieces.
CREATE FUNCTION other_versions(intent uuid, order_number bigint, order_name text, shop_name text, first_parcel bigint, parcels integer, version integer)
RETURNS TABLE (intent_id uuid, label_id uuid, label_version integer, parcel_no integer, pieces smallint, state text, held boolean, confirmed boolean)
LANGUAGE plpgsql STABLE ROWS 1 SET enable_seqscan = off SET jit = off SET plan_cache_mode = force_generic_plan AS $$
#variable_conflict use_column
BEGIN
    RETURN QUERY
    WITH versions AS NOT MATERIALIZED (
        SELECT order_id, order_text, shop, intent_id, label_id, label_version, parcel_no, pieces,
            CASE WHEN discarded IS NOT NULL THEN NULL WHEN void_state IN ('none', 'refused') THEN 'live' ELSE 'withdrawn' END AS state,
            held, confirmed_version IS NOT NULL AS confirmed
        FROM labels
        UNION ALL
        SELECT order_id, order_text, shop, intent_id, NULL, label_version, parcel_no, pieces,
            CASE WHEN state = 'purchased' THEN NULL WHEN cancelled_by IS NOT NULL THEN 'cancelled' WHEN finished_at IS NULL THEN 'buying' ELSE 'failed' END,
            false, false
        FROM label_intents
        UNION ALL
        SELECT order_id, order_text, shop, intent_id, label_id, label_version, parcel_no, pieces,
            CASE
                WHEN lost_no > 0 THEN NULL WHEN end_reason = 'cancelled' THEN 'cancelled' WHEN label_id IS NULL OR discarded IS NOT NULL THEN 'failed'
                WHEN voided_at IS NULL THEN 'live' ELSE 'withdrawn'
            END, false, false
        FROM archived_orders
    )
    SELECT intent_id, label_id, label_version, parcel_no, pieces, state, held, confirmed
    FROM (
        SELECT * FROM versions WHERE order_id = order_number
        UNION ALL
        SELECT * FROM versions WHERE order_text = order_name AND shop = shop_name
    ) AS v
    WHERE parcel_no > first_parcel - 40 AND parcel_no < first_parcel + parcels AND pieces > first_parcel - parcel_no
        AND label_version <> version AND state IS NOT NULL AND is_return(intent_id) = is_return(intent);
END $$;

-- This lists the labels that an order takes the place of. For each of its parcels, these are the latest earlier label and,
-- if that has been withdrawn, also the latest live one.
CREATE FUNCTION previous_labels(intent uuid) RETURNS uuid[] LANGUAGE plpgsql STABLE SET enable_seqscan = off SET jit = off AS $$
BEGIN
    RETURN ARRAY(
        WITH earlier AS (
            SELECT v.* FROM label_intents AS i, other_versions(i.intent_id, i.order_id, i.order_text, i.shop, i.parcel_no, i.pieces, i.label_version) AS v
            WHERE i.intent_id = intent AND v.label_version < i.label_version AND v.state IN ('live', 'withdrawn')
        )
        SELECT e.label_id FROM earlier AS e
        WHERE NOT EXISTS (
            SELECT FROM earlier AS n
            WHERE n.label_version > e.label_version AND n.parcel_no - e.parcel_no < e.pieces AND e.parcel_no - n.parcel_no < n.pieces
                AND n.state IN ('live', e.state)
        )
    );
END $$;

-- The operator who releases an inherited hold answers for the label, so it needs no confirmation as well.
CREATE FUNCTION inherit_hold(label uuid, from_version integer) RETURNS void LANGUAGE plpgsql STRICT SET enable_seqscan = off SET jit = off AS $$
BEGIN
    WITH inherited AS (
        UPDATE labels
        SET held = true, held_by_operator = true, confirmed_version = coalesce(confirmed_version, label_version), revision = revision + (NOT held)::integer
        WHERE label_id = label RETURNING intent_id
    )
    INSERT INTO audit_log (actor, action, subject, reason)
    SELECT 'waybill', 'intent.hold', intent_id::text, 'An operator put version ' || from_version || ' on hold.' FROM inherited;
END $$;

-- The locks make a concurrent hold or void of an earlier label come wholly before or after the new label.
CREATE FUNCTION pass_hold() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    PERFORM FROM labels WHERE label_id = ANY (ARRAY(
        SELECT v.label_id FROM other_versions(NEW.intent_id, NEW.order_id, NEW.order_text, NEW.shop, NEW.parcel_no, NEW.pieces, NEW.label_version) AS v
        WHERE v.label_version < NEW.label_version
    )) ORDER BY label_id FOR NO KEY UPDATE;
    PERFORM inherit_hold(NEW.label_id, max(label_version) FILTER (WHERE held AND held_by_operator))
    FROM labels WHERE label_id = ANY (ARRAY(SELECT unnest(previous_labels(NEW.intent_id))));
    RETURN NULL;
END $$;

CREATE TRIGGER labels_pass_hold AFTER INSERT OR UPDATE OF discarded ON labels
    FOR EACH ROW WHEN (NEW.label_version > 1 AND NEW.discarded IS NULL) EXECUTE FUNCTION pass_hold();

-- If a void makes an earlier label current again, an operator's hold goes back to that label.
CREATE FUNCTION return_hold() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM inherit_hold(label_id, NEW.label_version) FROM (
        SELECT * FROM other_versions(NEW.intent_id, NEW.order_id, NEW.order_text, NEW.shop, NEW.parcel_no, NEW.pieces, NEW.label_version)
        WHERE state = 'live' ORDER BY label_version DESC LIMIT 1
    ) AS latest WHERE label_version < NEW.label_version;
    RETURN NULL;
END $$;

CREATE TRIGGER labels_return_hold AFTER UPDATE OF void_state ON labels
    FOR EACH ROW WHEN (NEW.held AND NEW.held_by_operator AND OLD.void_state IN ('none', 'refused') AND NEW.void_state NOT IN ('none', 'refused'))
    EXECUTE FUNCTION return_hold();

-- label_changes serves changed_from. A label without a row last changed at its bought_at, so an ordinary purchase writes nothing.
-- Rows are never updated and have no foreign key, so that recording a change waits for no lock.
CREATE TABLE label_changes (
    change_id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    label_id uuid NOT NULL,
    changed_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    caller_id text NOT NULL
);

CREATE INDEX label_changes_listed ON label_changes (caller_id, changed_at, change_id);
CREATE INDEX label_changes_label ON label_changes (label_id);

CREATE FUNCTION record_label_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO label_changes (label_id, caller_id) VALUES (NEW.label_id, NEW.caller_id);
    RETURN NULL;
END $$;

-- This records a change for the labels of an intent, and for those of its other versions.
CREATE FUNCTION record_parcel_change() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    INSERT INTO label_changes (label_id, caller_id)
    SELECT label_id, caller_id FROM labels WHERE intent_id = ANY (NEW.intent_id || ARRAY(
        SELECT v.intent_id FROM label_intents AS i, other_versions(i.intent_id, i.order_id, i.order_text, i.shop, i.parcel_no, i.pieces, i.label_version) AS v
        WHERE i.intent_id = NEW.intent_id
    ));
    RETURN NULL;
END $$;

CREATE FUNCTION delete_label_changes() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    DELETE FROM label_changes WHERE label_id = ANY (ARRAY(SELECT label_id FROM gone));
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_next_version AFTER INSERT ON label_intents
    FOR EACH ROW WHEN (NEW.label_version > 1) EXECUTE FUNCTION record_parcel_change();
CREATE TRIGGER label_intents_version_ended AFTER UPDATE OF finished_at ON label_intents
    FOR EACH ROW WHEN (NEW.label_version > 1 AND NEW.finished_at IS NOT NULL) EXECUTE FUNCTION record_parcel_change();
CREATE TRIGGER labels_stored_late AFTER INSERT ON labels
    FOR EACH ROW WHEN (NEW.learned_by <> 'call' OR abs(date_part('epoch', clock_timestamp() - NEW.bought_at)) > 2) EXECUTE FUNCTION record_label_change();
CREATE TRIGGER labels_revised AFTER UPDATE OF revision ON labels
    FOR EACH ROW WHEN (OLD.revision <> NEW.revision AND (OLD.void_state, OLD.held) = (NEW.void_state, NEW.held)) EXECUTE FUNCTION record_label_change();
CREATE TRIGGER labels_parcel_changed AFTER UPDATE OF void_state, held, confirmed_version ON labels
    FOR EACH ROW WHEN ((OLD.void_state, OLD.held, OLD.confirmed_version) IS DISTINCT FROM (NEW.void_state, NEW.held, NEW.confirmed_version))
    EXECUTE FUNCTION record_parcel_change();
CREATE TRIGGER labels_take_their_changes AFTER DELETE ON labels
    REFERENCING OLD TABLE AS gone FOR EACH STATEMENT EXECUTE FUNCTION delete_label_changes();
CREATE TRIGGER carrier_calls_cancellation AFTER INSERT ON carrier_calls
    FOR EACH ROW WHEN (NEW.outcome = 'cancel_requested') EXECUTE FUNCTION record_parcel_change();
CREATE TRIGGER label_tracking_changed AFTER UPDATE ON label_tracking
    FOR EACH ROW WHEN ((OLD.state = 'scanned', OLD.status) IS DISTINCT FROM (NEW.state = 'scanned', NEW.status)) EXECUTE FUNCTION record_label_change();

-- These functions run with their owner's privileges, so that a role with narrow grants can still make the same changes.
DO $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY '{keep_direction, is_return, pass_hold, return_hold, record_label_change, record_parcel_change, delete_label_changes}'::text[] LOOP
        EXECUTE format('ALTER FUNCTION %I SECURITY DEFINER SET search_path = %I, pg_temp', name, current_schema());
        EXECUTE format('REVOKE EXECUTE ON FUNCTION %I FROM PUBLIC', name);
    END LOOP;
END
$$;

GRANT EXECUTE ON FUNCTION is_return, other_versions, previous_labels, inherit_hold TO PUBLIC;

DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('label_intents'::regclass, 'SELECT ON label_changes'),
            ('label_prints', 'DELETE ON label_prints')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
