-- A worker gets no lease on an order that it does not fully understand. The database enforces this,
-- because released binaries cannot be changed. A migration that adds a feature to orders must replace
-- required_schema and raise the number in the trigger's condition.

-- True if the API, not the caller, supplied the references, ship date and exact measures. A worker that
-- ignores them then buys what was ordered.
ALTER TABLE label_intents ADD COLUMN defaults_only boolean NOT NULL DEFAULT false;

-- The first schema whose workers send all of a shipment. Fields are listed, so a new one is refused.
CREATE FUNCTION shipment_schema(shipment jsonb, request_format integer) RETURNS integer LANGUAGE sql IMMUTABLE AS $$
    SELECT greatest(
        max(CASE
            WHEN path ~ ('^(service|weight_g|label_format|max_cost_cents|time_zone|dimensions_mm\.(length|width|height)'
                '|ship_(from|to)\.(name|company|street[12]|city|state|postal_code|country|phone|email))$') THEN 17
            WHEN path ~ ('^(references|ship_date|signature|saturday_delivery|packaging|label_size|label_dpi|return|pay_on_use'
                '|exact\.(weight_ng|(length|width|height)_nm)|insured_value\.(amount_cents|currency)'
                '|billing\.(payer|account|postal_code|country)|ship_(from|to)\.(phone_extension|residential))$') THEN 28
            -- Format 3 declares more of the goods.
            WHEN path LIKE 'customs.%' AND request_format <= 2 THEN 28
            ELSE 35
        END),
        -- Format 3 can break this into two lines.
        max(CASE WHEN path LIKE '%.street2' AND length(text) > 35 AND request_format > 2 THEN 35 END),
        17)
    FROM jsonb_each(shipment) AS field
    LEFT JOIN LATERAL jsonb_each_text(CASE jsonb_typeof(field.value) WHEN 'object' THEN field.value END) AS part ON true
    CROSS JOIN LATERAL (SELECT concat_ws('.', field.key, part.key), part.value) AS leaf (path, text)
$$;

-- The first schema whose workers may act on an intent now.
CREATE FUNCTION required_schema(i label_intents) RETURNS integer LANGUAGE plpgsql STABLE AS $$
DECLARE
    shipment jsonb := i.request;
BEGIN
    -- A recovery by parcel.
    IF EXISTS (SELECT FROM recoveries AS r WHERE r.by_parcel) AND (
        EXISTS (SELECT FROM recoveries AS r WHERE r.by_parcel AND i.created_at < coalesce(r.ended_at, 'infinity'))
        OR EXISTS (SELECT FROM recovery_checks AS c WHERE c.reference = i.reference AND c.result IN ('live', 'voided'))
        OR EXISTS (
            SELECT FROM label_intents AS o
            WHERE (o.order_id = i.order_id OR o.order_text = i.order_text AND o.shop = i.shop) AND o.parcel_no = i.parcel_no
                AND (o.label_version > i.label_version OR o.label_version < i.label_version AND o.finished_at IS NULL)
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

-- A refused worker finds the lease held under a token of all ones, and tries again when that expires.
CREATE FUNCTION gate_worker() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    -- Later workers state their schema. The released ones differ in a comment of the claiming statement.
    understood integer := coalesce(
        nullif(current_setting('waybill.worker_schema', true), '')::integer,
        CASE WHEN current_query() LIKE '%A new call needs another token%' THEN 28 ELSE 17 END);
BEGIN
    -- The key is locked, so this statement sees a cancellation that the claim has waited for.
    IF understood < (SELECT required_schema(i) FROM label_intents AS i WHERE i.caller_id = NEW.caller_id AND i.idem_key = NEW.idem_key) THEN
        NEW.lease_token := 'ffffffff-ffff-ffff-ffff-ffffffffffff';
        -- A long wait is polled less often, so that it does not slow down the orders that can be bought.
        NEW.locked_until := clock_timestamp() + least(greatest((now() - NEW.created_at) / 10, '2 seconds'), '15 seconds');
    END IF;
    RETURN NEW;
END $$;

CREATE TRIGGER idempotency_keys_gate BEFORE UPDATE OF lease_token ON idempotency_keys
    FOR EACH ROW WHEN (
        NEW.lease_token IS NOT NULL AND NEW.lease_token IS DISTINCT FROM OLD.lease_token
        AND coalesce(nullif(current_setting('waybill.worker_schema', true), '')::integer, 0) < 35
    )
    EXECUTE FUNCTION gate_worker();

-- A schema 17 worker stores a label although the order was cancelled during its call. The void that a
-- later cancellation would have requested is requested here. Workers find it without a job.
CREATE FUNCTION void_cancelled_purchase() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE labels SET void_state = 'requested', void_requested_at = now(), revision = revision + 1
    WHERE label_id = NEW.label_id AND void_state = 'none';
    RETURN NULL;
END $$;

CREATE CONSTRAINT TRIGGER label_intents_cancelled_purchase AFTER UPDATE OF finished_at ON label_intents
    DEFERRABLE INITIALLY DEFERRED
    FOR EACH ROW WHEN (NEW.state = 'purchased' AND OLD.state <> 'purchased' AND NEW.cancelled_by IS NOT NULL)
    EXECUTE FUNCTION void_cancelled_purchase();

-- A schema 17 worker would download a label without its customs forms. Its job fails, and is repeated.
CREATE FUNCTION refuse_missing_forms() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION 'label % has customs forms, which this worker cannot download: upgrade it', NEW.label_id;
END $$;

CREATE TRIGGER labels_forms_due AFTER UPDATE OF document_state ON labels
    FOR EACH ROW WHEN (NEW.forms_due AND OLD.document_state = 'due' AND NEW.document_state = 'stored')
    EXECUTE FUNCTION refuse_missing_forms();
