-- A carrier's text may quote an address in a form that redaction misses, so erasure removes all of it. Triggers do that,
-- because the previous release and the archive also erase orders.
CREATE FUNCTION erase_carrier_text(i label_intents) RETURNS void LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    IF i.carrier_message <> '' THEN
        -- The result equals the response that is rebuilt from the intent once its key has expired.
        UPDATE idempotency_keys
        SET response_body = convert_to(regexp_replace(convert_from(response_body, 'UTF8'), ',"carrier_message":"(?:[^"\\]|\\.)*"', ''), 'UTF8')
        WHERE caller_id = i.caller_id AND idem_key = i.idem_key;
        UPDATE label_intents SET carrier_message = NULL WHERE intent_id = i.intent_id;
    END IF;
    UPDATE labels SET void_message = '', revision = revision + 1 WHERE intent_id = i.intent_id AND void_message <> '';
    -- An entry with an actor has that person's reason, which belongs to the audit log.
    UPDATE carrier_calls SET carrier_message = '' WHERE intent_id = i.intent_id AND actor IS NULL AND carrier_message <> '';
    UPDATE unreadable_responses SET excerpt = '' WHERE intent_id = i.intent_id;
    UPDATE manifest_batches AS b SET carrier_message = ''
    WHERE carrier = i.carrier AND carrier_message <> '' AND ship_date BETWEEN i.created_at::date - 1 AND i.finished_at::date + 14
        AND EXISTS (SELECT FROM manifest_labels WHERE (manifest_id, caller_id, label_id) = (b.manifest_id, i.caller_id, i.label_id) OFFSET 0);
END $$;

CREATE FUNCTION erase_text_of_intent() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM erase_carrier_text(NEW);
    RETURN NULL;
END $$;

-- A carrier may respond after the erasure, as it does to a later void. The argument names the column that has its text.
CREATE FUNCTION drop_text_of_erased() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
BEGIN
    IF (SELECT erased_at IS NOT NULL FROM label_intents WHERE intent_id = NEW.intent_id) THEN
        RETURN jsonb_populate_record(NEW, jsonb_build_object(TG_ARGV[0], ''));
    END IF;
    RETURN NEW;
END $$;

-- A purchase takes its key first, so this order of locks cannot deadlock with one.
LOCK TABLE idempotency_keys, label_intents, labels IN SHARE ROW EXCLUSIVE MODE;

CREATE TRIGGER label_intents_erase_text AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS NULL AND NEW.erased_at IS NOT NULL) EXECUTE FUNCTION erase_text_of_intent();
CREATE TRIGGER labels_drop_text BEFORE UPDATE OF void_message ON labels
    FOR EACH ROW WHEN (NEW.void_message <> '') EXECUTE FUNCTION drop_text_of_erased('void_message');
CREATE TRIGGER carrier_calls_drop_text BEFORE INSERT ON carrier_calls
    FOR EACH ROW WHEN (NEW.carrier_message <> '' AND NEW.actor IS NULL) EXECUTE FUNCTION drop_text_of_erased('carrier_message');

-- These functions run with their owner's privileges, so that a role with narrow grants can still make the same changes.
DO $$
DECLARE
    name text;
BEGIN
    FOREACH name IN ARRAY '{erase_text_of_intent, drop_text_of_erased}'::text[] LOOP
        EXECUTE format('ALTER FUNCTION %I SECURITY DEFINER SET search_path = %I, pg_temp', name, current_schema());
        EXECUTE format('REVOKE EXECUTE ON FUNCTION %I FROM PUBLIC', name);
    END LOOP;
END
$$;
