-- One row: the server on which workers last saw this database, and whether commits were lost since.
CREATE TABLE database_lineage (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    -- The cluster's system identifier and this table's OID. Empty means "accept the current server".
    identity text NOT NULL DEFAULT '',
    timeline text NOT NULL DEFAULT '',
    synchronous boolean NOT NULL DEFAULT false,
    seen_at timestamptz NOT NULL DEFAULT now(),
    lost_reason text NOT NULL DEFAULT '',
    acknowledged_at timestamptz NOT NULL DEFAULT 'epoch'
);

-- A worker that finds a lower count than it committed knows that the WAL was cut short.
CREATE TABLE worker_heartbeats (
    worker_id uuid PRIMARY KEY,
    beats bigint NOT NULL,
    seen_at timestamptz NOT NULL
);
