-- Whether the label's void had nothing to refund. It is NULL for an order that 0.6.0 or an earlier release archived.
ALTER TABLE archived_orders ADD COLUMN nothing_to_refund boolean;

-- The archiver of 0.6.0 does not write the new column, but it copies void_scanned_at from this view. That time is therefore
-- 'infinity' for an unscanned label with nothing to refund, which every release reads as not scanned yet. If 0.6.0 archives such
-- a label after its scan, the label counts as any other that was used after its void. Its price is not claimed in either case.
CREATE OR REPLACE VIEW all_labels AS
    SELECT label_id, intent_id, lost_no, caller_id COLLATE "C", created_by_key COLLATE "C", order_id, order_text, shop, parcel_no, label_version,
        pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use,
        CASE WHEN voided_at IS NOT NULL THEN coalesce(
            (SELECT least(t.scanned_at, t.scan_recorded_at) FROM label_tracking AS t WHERE t.label_id = l.label_id AND t.scan_recorded_at IS NOT NULL),
            CASE WHEN void_code = 'nothing_to_refund' THEN timestamptz 'infinity' END
        ) END AS void_scanned_at,
        false AS archived,
        CASE WHEN billed_on_use THEN (
            SELECT i.other_payer OR i.request ->> 'billing' IS NOT NULL FROM label_intents AS i WHERE i.intent_id = l.intent_id
        ) END IS TRUE AS other_payer,
        voided_at IS NOT NULL AND void_code = 'nothing_to_refund' AS nothing_to_refund
    FROM labels AS l
    UNION ALL
    SELECT label_id, intent_id, lost_no, caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version,
        label_pieces, reference, carrier, account, tracking_no, carrier_label_id, cost_cents, currency, bought_at, voided_at,
        discarded, test_mode, billed_on_use, void_scanned_at, true, other_payer IS TRUE,
        (nothing_to_refund OR void_scanned_at = 'infinity') IS TRUE
    FROM archived_orders WHERE label_id IS NOT NULL;
