-- Earlier releases misread some files. Each gets a finding, which ends when the file is read again or withdrawn. A USPS file whose
-- lines are archived cannot be checked, so it gets one too.
INSERT INTO invoice_rejections (file_id, row_no, fault, column_name, advice, invoice_hash)
SELECT file_id, 0, 'file_unreadable', '', CASE format
        WHEN 'usps-eps' THEN 'An earlier release may have booked a transaction''s whole amount for each of its parcels. '
        ELSE 'An earlier release may have booked postage as a fee. '
    END || 'Import ' || name || ' again. If you no longer have it, withdraw it and import a new export of the same days.', 0
FROM invoice_files AS f
WHERE NOT superseded AND lines > 0 AND NOT EXISTS (SELECT FROM invoice_rejections AS r WHERE r.file_id = f.file_id AND r.row_no = 0)
    AND CASE format
        WHEN 'usps-eps' THEN EXISTS (
            SELECT FROM invoices AS i LEFT JOIN invoice_lines AS s USING (invoice_id) WHERE i.file_id = f.file_id
            GROUP BY invoice_id, s.line_no HAVING min(s.tracking_no) <> max(s.tracking_no) OR s.line_no IS NULL
        )
        WHEN 'easypost-payments' THEN EXISTS (
            SELECT FROM invoices AS i JOIN invoice_lines AS s USING (invoice_id)
            WHERE i.file_id = f.file_id AND s.kind = 'invoice_level' AND starts_with(s.charge_text, 'service_fee') AND s.cents > 100
        )
    END;
