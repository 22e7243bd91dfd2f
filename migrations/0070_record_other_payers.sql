-- Whether the order billed another party. Until an order is erased, its request says so, and this column is NULL.
ALTER TABLE label_intents ADD COLUMN other_payer boolean;
ALTER TABLE archived_orders ADD COLUMN other_payer boolean;

-- This is a trigger so that it also covers erasures by the previous release. It runs after the update, because a
-- BEFORE trigger would make every update of an intent lock its row first.
CREATE FUNCTION keep_other_payer() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE label_intents SET other_payer = true WHERE intent_id = NEW.intent_id;
    RETURN NULL;
END $$;

CREATE TRIGGER label_intents_keep_other_payer AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.request ->> 'billing' IS NOT NULL) EXECUTE FUNCTION keep_other_payer();

-- other_payer implies billed_on_use, so only those labels read their order. It is false for an order that was erased
-- or archived before this migration.
CREATE OR REPLACE VIEW all_labels AS
    SELECT label_id, intent_id, lost_no, caller_id COLLATE "C", created_by_key COLLATE "C", order_id, order_text, shop, parcel_no, label_version,
        pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use,
        CASE WHEN voided_at IS NOT NULL THEN (
            SELECT least(t.scanned_at, t.scan_recorded_at) FROM label_tracking AS t WHERE t.label_id = l.label_id AND t.scan_recorded_at IS NOT NULL
        ) END AS void_scanned_at,
        false AS archived,
        CASE WHEN billed_on_use THEN (
            SELECT i.other_payer OR i.request ->> 'billing' IS NOT NULL FROM label_intents AS i WHERE i.intent_id = l.intent_id
        ) END IS TRUE AS other_payer
    FROM labels AS l
    UNION ALL
    SELECT label_id, intent_id, lost_no, caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version,
        label_pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use, void_scanned_at, true, other_payer IS TRUE
    FROM archived_orders WHERE label_id IS NOT NULL;
