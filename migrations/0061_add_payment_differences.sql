-- A difference clears part of an invoice without moving money, such as a settlement discount.
ALTER TABLE invoice_payments ADD COLUMN difference boolean NOT NULL DEFAULT false;

-- A ZIP archive of the files that a run's report links to. It is kept for each carrier's latest runs only.
ALTER TABLE reconcile_log ADD COLUMN report_files bytea;
