-- Each worker records its WAYBILL_WEBHOOK_NETWORKS, so that an endpoint that no worker may call can be reported
-- when it is created. The column is null for an API, and for a worker of the previous release.
ALTER TABLE processes ADD COLUMN webhook_networks inet[];

CREATE OR REPLACE VIEW live_processes AS SELECT * FROM processes WHERE seen_at > now() - interval '20 seconds';

-- A role that creates endpoints must know whether secrets are encrypted, without being able to read them.
ALTER TABLE webhook_endpoints ADD COLUMN encrypted boolean GENERATED ALWAYS AS (length(secret) > 64) STORED;
