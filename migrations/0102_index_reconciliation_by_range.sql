-- waybill:concurrent
-- An evaluation reads an invoice in ranges of rows. With groups of rows instead of single ones, the index keeps its small size.

CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_rows ON invoice_lines (invoice_id, (row_no / 256));
DROP INDEX CONCURRENTLY IF EXISTS invoice_lines_invoice;
CREATE INDEX CONCURRENTLY IF NOT EXISTS reconcile_results_added ON reconcile_results (carrier, added_by) WHERE added_by IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS reconcile_results_removed ON reconcile_results (carrier, removed_by) WHERE removed_by IS NOT NULL;
