-- The API now skips an alternative for any problem, with the reason unsuitable_shipment. Release 0.4 and earlier had fewer
-- rules, so a call that a restore has lost may have gone to such an alternative too.
CREATE OR REPLACE FUNCTION skipped_alternatives_to_check(intent uuid, lost_since timestamptz) RETURNS json LANGUAGE plpgsql STABLE STRICT AS $$
BEGIN
    RETURN (
        SELECT json_agg(json_build_object('carrier', c.choice_carrier, 'service', c.choice_service, 'reason', c.reason) ORDER BY c.call_id)
        FROM carrier_calls AS c
        WHERE c.intent_id = intent AND c.outcome = 'skipped' AND c.reason IN ('unsuitable_billing', 'unsuitable_packaging', 'unsuitable_shipment')
            AND lost_since < release_0_4_retired_at()
    );
END $$;
