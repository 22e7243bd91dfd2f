-- waybill:concurrent
-- The nightly run finds the lines of an intent in doubt without reading all history. A hash index
-- is less than half the size of a B-tree here.

CREATE INDEX CONCURRENTLY IF NOT EXISTS invoice_lines_reference ON invoice_lines USING hash (reference) WHERE reference <> '';
