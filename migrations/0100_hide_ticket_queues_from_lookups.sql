-- waybill:concurrent
-- The predicate is always true, but only a query that names a carrier implies it. After the table was analysed while empty,
-- Postgres would otherwise read all of this index to find a ticket by its work_id.

CREATE INDEX CONCURRENTLY IF NOT EXISTS dispatch_tickets_queues ON dispatch_tickets (carrier, need, class, caller_id, since, work_id)
    WHERE carrier IS NOT NULL;
DROP INDEX CONCURRENTLY IF EXISTS dispatch_tickets_queue;
