-- With these indexes, a count of an account's calls in flight can skip the finished ones that an old snapshot keeps.
-- Both tables hold only the calls in flight and in doubt, so they are small.
ALTER TABLE dispatch_permits ADD COLUMN granted_at timestamptz NOT NULL DEFAULT clock_timestamp();
CREATE INDEX dispatch_permits_granted ON dispatch_permits (carrier, granted_at);
DROP INDEX dispatch_permits_carrier;

ALTER TABLE spend_reservations ALTER COLUMN reserved_at SET DEFAULT clock_timestamp();
CREATE INDEX spend_reservations_reserved ON spend_reservations (carrier, in_doubt, reserved_at);
DROP INDEX spend_reservations_carrier;

-- Both times must be taken under the account's lock. When 0.7.0 reuses a row, it keeps a permit's time, and gives a reservation
-- the start of its transaction.
CREATE FUNCTION date_reused_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RETURN jsonb_populate_record(NEW, jsonb_build_object(TG_ARGV[0], clock_timestamp()));
END
$$;
CREATE TRIGGER dispatch_permits_moved BEFORE UPDATE OF carrier ON dispatch_permits
    FOR EACH ROW WHEN (NEW.carrier <> OLD.carrier AND NEW.granted_at = OLD.granted_at) EXECUTE FUNCTION date_reused_row('granted_at');
CREATE TRIGGER spend_reservations_renewed BEFORE UPDATE OF reserved_at ON spend_reservations
    FOR EACH ROW WHEN (NEW.reserved_at = now()) EXECUTE FUNCTION date_reused_row('reserved_at');

-- A subtotal of purchase_stats: the account's spend from subtotal_from to subtotal_until, in minor units.
ALTER TABLE carrier_accounts ADD COLUMN subtotal_from timestamptz, ADD COLUMN subtotal_until timestamptz, ADD COLUMN subtotal_cents bigint;

-- A busy account's row changes about 50 times a second. Whenever its versions have filled a page, the primary key's check for
-- duplicates reads every version that a snapshot keeps. With memory out of line, a page holds 15 times as many, and the checks cost
-- 200 times less. Postgres moves values out of line only in a row that is over 2 KB or already has such a value, hence the padding.
ALTER TABLE dispatch_accounts
    ADD COLUMN padding text NOT NULL DEFAULT repeat(' ', 2100),
    ALTER COLUMN padding SET STORAGE EXTERNAL,
    ALTER COLUMN memory SET STORAGE EXTERNAL,
    SET (toast_tuple_target = 128);

-- With statistics, the planner would find an account's row with a bitmap scan, which reads all versions. Restating a column's type
-- deletes the statistics that it already has.
ALTER TABLE dispatch_accounts ALTER COLUMN carrier TYPE text, ALTER COLUMN carrier SET STATISTICS 0;
ALTER TABLE carrier_request_slots ALTER COLUMN carrier TYPE text, ALTER COLUMN carrier SET STATISTICS 0;
