-- Work that waits for a carrier account. It has no River job until the dispatcher releases it. A worker
-- of an earlier release takes it for work that has lost its job, and enqueues one.
CREATE TABLE dispatch_tickets (
    -- The kind of River job, and its intent or label.
    kind text NOT NULL,
    work_id uuid NOT NULL,

    -- The account that it waits for, what it needs from it, and its place in the queue.
    carrier text NOT NULL,
    need smallint NOT NULL,
    class smallint NOT NULL,
    caller_id text COLLATE "C" NOT NULL,
    since timestamptz NOT NULL,

    -- The idempotency key of a purchase. The search for lost jobs skips parked keys.
    idem_key text COLLATE "C" NOT NULL,

    -- The kind of shipment and its quoted price, for the spend limit.
    price_class text NOT NULL,
    quote_cents bigint NOT NULL,

    -- The failed attempts of the work's earlier jobs, so that its backoff keeps growing.
    retries integer NOT NULL,

    -- The accounts that an order may move to, including this one, in order of preference.
    route text[],

    -- When the work must be looked at again whatever the account allows, such as its deadline.
    wake_at timestamptz,

    PRIMARY KEY (work_id, kind)
) WITH (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_threshold = 1000);

CREATE INDEX dispatch_tickets_queue ON dispatch_tickets (carrier, need, class, caller_id, since, work_id);
CREATE INDEX dispatch_tickets_route ON dispatch_tickets (carrier, route, class, since) WHERE route IS NOT NULL;
CREATE INDEX dispatch_tickets_wake ON dispatch_tickets (wake_at) WHERE wake_at IS NOT NULL;

-- Work that may use an account now. A purchase keeps its permit until its attempt ends.
CREATE TABLE dispatch_permits (
    kind text NOT NULL,
    work_id uuid NOT NULL,
    carrier text NOT NULL,
    purchase boolean NOT NULL,

    -- When its first request may be sent, and when a dead worker's permit stops counting.
    slot_at timestamptz NOT NULL,
    expires_at timestamptz NOT NULL,

    -- The attempt that uses it. NULL until a worker fetches the released job.
    holder uuid,

    PRIMARY KEY (work_id, kind)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

CREATE INDEX dispatch_permits_carrier ON dispatch_permits (carrier);

-- The price of a call in flight or in doubt at an account with a spend limit.
CREATE TABLE spend_reservations (
    intent_id uuid PRIMARY KEY,
    carrier text NOT NULL,

    -- What counts while the call is in flight, and what counts if its outcome stays unknown. They differ
    -- only if there is no estimate of the price.
    cents bigint NOT NULL,
    doubt_cents bigint NOT NULL,
    in_doubt boolean NOT NULL DEFAULT false,
    reserved_at timestamptz NOT NULL DEFAULT now()
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

CREATE INDEX spend_reservations_carrier ON spend_reservations (carrier);

-- What the dispatcher remembers of an account. Its row lock serialises the account's decisions.
CREATE TABLE dispatch_accounts (
    carrier text PRIMARY KEY,
    memory jsonb NOT NULL DEFAULT '{}',

    -- For intents that report their wait: the limit that purchases last ran into, whether the carrier is
    -- down, and the seconds between two releases (0 if unknown).
    bottleneck text NOT NULL DEFAULT '',
    down boolean NOT NULL DEFAULT false,
    pace_seconds double precision NOT NULL DEFAULT 0
) WITH (fillfactor = 20, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

ALTER TABLE carrier_accounts
    -- The start of the current run of rate-limit responses. A sale ends the run.
    ADD COLUMN throttled_at timestamptz,
    -- The zone whose midnight resets the daily spend limit.
    ADD COLUMN limit_time_zone text NOT NULL DEFAULT 'UTC';

-- 1 is high, 2 normal and 3 low.
ALTER TABLE label_intents ADD COLUMN priority smallint NOT NULL DEFAULT 2;

-- The choice that a timeline entry is about.
ALTER TABLE carrier_calls ADD COLUMN choice_carrier text, ADD COLUMN choice_service text;

-- Existing roles get the privileges that their program now needs. Only a worker inserts into river_leader.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT DISTINCT format('GRANT %s TO %s', needed, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('river_leader'::regclass, 'SELECT, INSERT, UPDATE, DELETE ON dispatch_tickets, dispatch_permits, spend_reservations'),
            ('river_leader', 'SELECT, INSERT, UPDATE ON dispatch_accounts'),
            ('label_intents', 'SELECT ON dispatch_tickets, dispatch_permits, spend_reservations'),
            ('label_intents', 'UPDATE (wake_at) ON dispatch_tickets'),
            ('label_intents', 'SELECT, INSERT, UPDATE ON dispatch_accounts')
        ) AS needs (relation, needed) ON needs.relation = c.oid
        WHERE a.grantee <> c.relowner AND a.privilege_type = 'INSERT'
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;
