-- waybill:concurrent
CREATE INDEX CONCURRENTLY IF NOT EXISTS recovery_checks_questions ON recovery_checks (intent_id) WHERE recovery_id IS NULL;
