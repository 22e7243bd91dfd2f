-- This file has the lowest number so that a new database runs it before all others. It then gets a random name, even if
-- its first migration is interrupted. A database that an earlier release could use, from schema 17 on, runs it later. That
-- database gets the empty name, because its references and carrier keys must not change.
CREATE TABLE installation (
    singleton boolean PRIMARY KEY DEFAULT true CHECK (singleton),
    name      text NOT NULL CHECK (name ~ '^([0-9A-V]{6})?$'),
    -- No label from before this time has the name.
    named_at  timestamptz NOT NULL,
    -- True once a recovery has taken the name from the reference of an earlier label.
    adopted   boolean NOT NULL DEFAULT false
);

INSERT INTO installation (name, named_at) SELECT '', '-infinity' FROM schema_migrations WHERE version = 17;

INSERT INTO installation (name, named_at)
SELECT string_agg(substr('0123456789ABCDEFGHIJKLMNOPQRSTUV', 1 + get_byte(uuid_send(gen_random_uuid()), 0) % 32, 1), ''), now()
FROM generate_series(1, 6)
ON CONFLICT DO NOTHING;
