-- "waybill migrate --reconcile-role" grants everything that reconciliation needs. For a narrower role, choose from these grants.
-- --no-store needs only the first. "run" needs the first four, "nightly" five, and --settle needs all.

GRANT SELECT ON labels, label_pieces, label_tracking, label_intents, idempotency_keys, carrier_calls, risked_calls, account_names, all_intents, all_labels, archive_state, archive_files, archived_orders, archived_accounts, archived_charges TO reconcile;
GRANT SELECT, INSERT, UPDATE, DELETE ON reconcile_runs, invoice_files, invoices, invoice_lines, invoice_contents, findings, finding_changes, invoice_rejections, invoice_downloads, invoice_totals, reconcile_log, reconcile_checkpoints, reconcile_results, reconcile_merges, disputed_charges, invoice_credits, applied_credits TO reconcile;
GRANT SELECT, INSERT ON invoice_withdrawals, invoice_payments, allocations, closed_months, journal_entries, month_closes, month_entries, month_details, month_reopenings TO reconcile;
GRANT INSERT ON audit_log TO reconcile;
GRANT SELECT ON database_lineage, lineage_witnesses, clean_start TO reconcile;
GRANT UPDATE ON label_intents, idempotency_keys TO reconcile;
GRANT INSERT, UPDATE ON labels TO reconcile;
GRANT INSERT ON carrier_calls TO reconcile;
GRANT SELECT ON recoveries, recovery_intents, recovery_checks, recovery_declarations, intent_first_sent, first_sent_conflicts, installation, unconfirmed_restart TO reconcile;
GRANT SELECT, INSERT, UPDATE ON river_job, purchase_stats TO reconcile;
GRANT USAGE ON SEQUENCE river_job_id_seq TO reconcile;
GRANT SELECT (endpoint_id, caller_id, types, disabled_at) ON webhook_endpoints TO reconcile;
GRANT SELECT (endpoint_id), INSERT ON webhook_deliveries TO reconcile;
