-- Who accepted the risk: the account's ship_anyway setting, a caller that cancelled the order and ordered a later version, or
-- an operator who settled the order as not bought.
ALTER TABLE risked_calls ADD COLUMN accepted_by text NOT NULL DEFAULT 'account';

-- A role that applies operators' verdicts now records their risks.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT SELECT, INSERT ON risked_calls TO %s', CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE a.grantee <> c.relowner AND c.oid = 'settlement_keys'::regclass AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;

-- A cancelled shipment frees its parcels before it has finished, unless a restore may concern it.
--
-- PL/pgSQL keeps the query's plan. A SQL function is planned again for every row of a batch, while that batch holds its locks.
CREATE OR REPLACE FUNCTION overlapping_intent(
    caller text, order_number bigint, order_name text, shop_name text, first_parcel bigint, parcels integer, version integer
) RETURNS uuid LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (
        SELECT o.intent_id FROM all_intents AS o
        WHERE (o.order_id = order_number OR o.order_text = order_name AND o.shop = shop_name)
            -- A shipment has at most 40 pieces.
            AND o.parcel_no > first_parcel - 40 AND o.parcel_no < first_parcel + parcels AND o.parcel_no::bigint + o.pieces > first_parcel
            AND (o.parcel_no <> first_parcel OR o.pieces > parcels AND o.label_version < version)
            AND NOT (
                o.label_version < version AND o.caller_id = caller AND (o.finished OR EXISTS (
                    SELECT FROM label_intents AS i
                    WHERE i.intent_id = o.intent_id AND i.cancelled_by IS NOT NULL AND i.recovery_id IS NULL
                        AND NOT EXISTS (SELECT FROM recoveries AS r WHERE i.created_at < coalesce(r.ended_at, 'infinity'))
                    OFFSET 0
                ))
                AND NOT EXISTS (SELECT FROM all_labels AS l WHERE l.intent_id = o.intent_id AND l.discarded IS NULL AND l.voided_at IS NULL OFFSET 0)
            )
            AND o.end_reason IS DISTINCT FROM 'superseded'
            AND NOT (o.label_version > version AND o.caller_id = caller AND EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL))
        ORDER BY o.label_version DESC, o.parcel_no
        LIMIT 1
    );
END $$;
