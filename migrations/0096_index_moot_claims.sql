-- waybill:concurrent
-- This index lists the claims to withdraw without reading the other cleared findings.

CREATE INDEX CONCURRENTLY IF NOT EXISTS findings_moot ON findings (carrier, cleared_on) WHERE successors IS NOT NULL;
