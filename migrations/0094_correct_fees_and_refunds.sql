-- Earlier releases took the number of a FedEx account fee for a tracking number, and UPS's refund for a late delivery for a lower
-- price. The nightly run reads the files in its sources again. This corrects the stored lines of the files that are in no source.
WITH fee_rows AS (
    SELECT invoice_id, s.file_id, row_no
    FROM invoice_files AS f JOIN invoices AS i USING (file_id) JOIN invoice_lines AS s USING (invoice_id)
    WHERE f.format IN ('fedex', 'fedex-intl') AND NOT i.superseded AND length(tracking_no) < 12
        AND tracking_no ~ '^[0-9]{6,}$' AND master_no = '' AND original_no = '' AND reference = ''
    GROUP BY 1, 2, 3
    HAVING bool_and(s.kind IN ('invoice_level', 'unknown', 'accessorial', 'fuel', 'tax')) FILTER (WHERE s.cents <> 0)
), fees AS (
    UPDATE invoice_lines AS s
    SET tracking_no = '', correction = false, kind = CASE WHEN kind IN ('unknown', 'tax') THEN kind ELSE 'invoice_level' END
    FROM fee_rows AS r
    WHERE (s.invoice_id, s.file_id, s.row_no) = (r.invoice_id, r.file_id, r.row_no)
    RETURNING s.invoice_id
), refunds AS (
    UPDATE invoice_lines AS s
    SET kind = CASE WHEN s.cents > 0 THEN 'adjustment' ELSE 'service_credit' END, correction = s.cents > 0
    FROM invoice_files AS f JOIN invoices AS i USING (file_id)
    WHERE s.invoice_id = i.invoice_id AND f.format = 'ups' AND NOT i.superseded AND starts_with(s.line_no, 'MIS/GSR/')
        AND (s.cents <= 0 OR s.kind = 'freight')
    RETURNING s.invoice_id
)
-- A checkpoint assumes that stored lines never change.
UPDATE reconcile_checkpoints SET checkpoint = NULL WHERE EXISTS (TABLE fees UNION ALL TABLE refunds);
