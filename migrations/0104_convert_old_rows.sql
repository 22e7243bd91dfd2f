-- These statements convert what releases before 0.8.0 stored, so that no program has to look for it.

-- Search rows from before 0.5.0 lack the email address. The indexer rebuilds stale rows. Only 0.8.0 still uses with_email.
ALTER TABLE order_search ALTER COLUMN with_email SET DEFAULT true;
UPDATE order_search SET stale = true, with_email = true WHERE NOT stale AND NOT with_email;

-- Workers of 0.3 gave up a Kafka topic's events by their age. Such events must wait until the broker takes them.
UPDATE webhook_deliveries AS d SET state = 'due', ended_at = NULL
FROM webhook_endpoints AS e
WHERE e.url LIKE 'kafka:%' AND d.endpoint_id = e.endpoint_id AND d.state = 'given_up' AND d.ended_at > now() - interval '30 days';
