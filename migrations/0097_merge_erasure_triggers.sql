-- Workers of 0.1 and 0.2 were recognised by River's queue reports, which later workers therefore had to backdate.
CREATE OR REPLACE VIEW earlier_release_accounts AS
    SELECT carrier, max(seen_at) AS seen_at
    FROM outdated_workers, jsonb_object_keys(accounts) AS carrier
    WHERE seen_at > now() - interval '20 seconds'
    GROUP BY carrier;

-- The indexer holds this lock exclusively, so it cannot store text that it read before the change.
CREATE FUNCTION clear_search_row(intent uuid) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared('order_search'::regclass::oid::integer, 0);
    UPDATE order_search SET stale = true, identifiers = '', personal = '', personal_words = '', trigrams = '{}'
    WHERE intent_id = intent AND created_at = (SELECT created_at FROM label_intents WHERE intent_id = intent);
END $$;

CREATE OR REPLACE FUNCTION clear_order_search() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM clear_search_row(NEW.intent_id);
    RETURN NULL;
END $$;

CREATE FUNCTION erase_order() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off SET jit = off AS $$
DECLARE
    batches uuid[];
BEGIN
    -- The transaction that sets erased_at removes the request's addresses, and the label's notes and documents.
    -- This function removes the personal data in all other tables.
    PERFORM clear_search_row(NEW.intent_id);

    -- A manifest's forms list addresses. A close of the whole account may list a label that is not recorded on it.
    IF OLD.label_id IS NOT NULL THEN
        batches := ARRAY(
            SELECT batch_id FROM manifest_labels WHERE label_id = OLD.label_id AND left_off IS NULL
            UNION ALL
            SELECT batch_id FROM manifest_batches
            WHERE carrier = OLD.carrier AND ship_date = (OLD.request ->> 'ship_date')::date AND whole_account
        );
        -- A worker that is storing a form holds this lock, and then checks for erased orders.
        PERFORM FROM manifest_batches WHERE batch_id = ANY (batches) ORDER BY batch_id FOR SHARE;
        UPDATE manifest_forms SET document_state = 'expired', content = NULL
        WHERE batch_id = ANY (batches) AND document_state <> 'expired';
    END IF;

    -- Tracking events say where the recipient lives. Rows without a history are updated too, in order to wait for a
    -- worker that is storing the first one.
    UPDATE label_tracking
    SET histories = (
        SELECT jsonb_agg(history || jsonb_build_object('events', (
            SELECT coalesce(jsonb_agg(event - 'description' - 'location' ORDER BY m), '[]')
            FROM jsonb_array_elements(history -> 'events') WITH ORDINALITY AS events (event, m)
        )) ORDER BY n)
        FROM jsonb_array_elements(histories) WITH ORDINALITY AS pieces (history, n)
    )
    WHERE label_id = ANY (ARRAY(SELECT label_id FROM labels WHERE intent_id = NEW.intent_id));

    -- A label shows the caller's metadata, so its revision rises.
    DELETE FROM intent_metadata WHERE intent_id = NEW.intent_id;
    IF FOUND THEN
        UPDATE labels SET revision = revision + 1 WHERE intent_id = NEW.intent_id;
    END IF;

    -- A carrier's text may quote an address. drop_text_of_erased discards the text that arrives later.
    IF NEW.carrier_message <> '' THEN
        -- The result equals the response that is rebuilt from the intent once its key has expired.
        UPDATE idempotency_keys
        SET response_body = convert_to(regexp_replace(convert_from(response_body, 'UTF8'), ',"carrier_message":"(?:[^"\\]|\\.)*"', ''), 'UTF8')
        WHERE caller_id = NEW.caller_id AND idem_key = NEW.idem_key;
        UPDATE label_intents SET carrier_message = NULL WHERE intent_id = NEW.intent_id;
    END IF;
    UPDATE labels SET void_message = '', revision = revision + 1 WHERE intent_id = NEW.intent_id AND void_message <> '';
    -- An entry with an actor has that person's reason, which belongs to the audit log.
    UPDATE carrier_calls SET carrier_message = '' WHERE intent_id = NEW.intent_id AND actor IS NULL AND carrier_message <> '';
    UPDATE unreadable_responses SET excerpt = '' WHERE intent_id = NEW.intent_id;
    UPDATE manifest_batches AS b SET carrier_message = ''
    WHERE carrier = NEW.carrier AND carrier_message <> '' AND ship_date BETWEEN NEW.created_at::date - 1 AND NEW.finished_at::date + 14
        AND EXISTS (SELECT FROM manifest_labels WHERE (manifest_id, caller_id, label_id) = (b.manifest_id, NEW.caller_id, NEW.label_id) OFFSET 0);

    -- Two facts of the request are kept: versions of a parcel need its direction, and reconciliation needs its payer.
    IF OLD.request ->> 'return' = 'true' THEN
        INSERT INTO erased_returns VALUES (NEW.intent_id) ON CONFLICT DO NOTHING;
    END IF;
    IF OLD.request ->> 'billing' IS NOT NULL THEN
        UPDATE label_intents SET other_payer = true WHERE intent_id = NEW.intent_id;
    END IF;
    RETURN NULL;
END $$;

-- The function runs with its owner's privileges, so that a role with narrow grants can still erase an order.
DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION erase_order SECURITY DEFINER SET search_path = %I, pg_temp', current_schema());
END
$$;
REVOKE EXECUTE ON FUNCTION erase_order FROM PUBLIC;
GRANT EXECUTE ON FUNCTION clear_search_row TO PUBLIC;

-- This trigger, and the two on labels below, guarded the archive, customs forms and pieces against programs of 0.1 and 0.2.
-- An upgrade replaces those programs before any of these features is used.
DROP TRIGGER reconcile_runs_archive ON reconcile_runs;

-- A purchase takes its key first, so this order of locks cannot deadlock with one.
LOCK TABLE idempotency_keys, label_intents, labels IN ACCESS EXCLUSIVE MODE;

DROP TRIGGER labels_forms_due ON labels;
DROP TRIGGER labels_pieces ON labels;

DROP TRIGGER label_intents_clear_search ON label_intents;
DROP TRIGGER label_intents_erase_forms ON label_intents;
DROP TRIGGER label_intents_erase_histories ON label_intents;
DROP TRIGGER label_intents_erase_metadata ON label_intents;
DROP TRIGGER label_intents_erase_text ON label_intents;
DROP TRIGGER label_intents_keep_direction ON label_intents;
DROP TRIGGER label_intents_keep_other_payer ON label_intents;
CREATE TRIGGER label_intents_erase AFTER UPDATE OF erased_at ON label_intents
    FOR EACH ROW WHEN (OLD.erased_at IS NULL AND NEW.erased_at IS NOT NULL) EXECUTE FUNCTION erase_order();

DROP FUNCTION refuse_run_without_archive, refuse_missing_forms, refuse_unknown_pieces, erase_manifest_forms, erase_tracking_histories,
    erase_intent_metadata, erase_text_of_intent, erase_carrier_text, keep_direction, keep_other_payer;
