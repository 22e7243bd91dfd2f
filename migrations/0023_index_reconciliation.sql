-- waybill:concurrent
-- The nightly run looks up only the tracking numbers that changed.

CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_number ON invoice_lines
    (reconcile_key(coalesce(nullif(tracking_no, ''), nullif(master_no, ''), carrier_label_id)) COLLATE "C");
CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_master ON invoice_lines
    (reconcile_key(master_no) COLLATE "C") WHERE master_no <> '';
CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_original ON invoice_lines
    (reconcile_key(original_no) COLLATE "C") WHERE original_no <> '';
CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_label ON invoice_lines (carrier_label_id) WHERE carrier_label_id <> '';

-- Both are partial, so that an ordinary purchase writes to neither.
CREATE INDEX CONCURRENTLY IF NOT EXISTS labels_irregular_number ON labels
    (reconcile_key(coalesce(nullif(tracking_no, ''), carrier_label_id)) COLLATE "C")
    WHERE tracking_no <> reconcile_key(coalesce(nullif(tracking_no, ''), carrier_label_id));
CREATE INDEX CONCURRENTLY IF NOT EXISTS labels_voided_at ON labels (voided_at) WHERE voided_at IS NOT NULL;
