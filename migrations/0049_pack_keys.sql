-- A key's row grows fivefold when it is completed, and then moves to another page. Free space in that page is never used.
ALTER TABLE idempotency_keys SET (fillfactor = 90);
