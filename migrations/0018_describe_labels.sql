-- Every statement changes only the catalog: no table is rewritten or scanned.

ALTER TABLE label_intents
    -- The encoding of this intent's carrier requests (carrier.RequestFormat).
    ADD COLUMN request_format smallint NOT NULL DEFAULT 1,
    -- An order is identified by shop and coalesce(order_text, order_id::text). order_id is set only
    -- for a numeric order without a shop; order_text is set for all others.
    ADD COLUMN shop text NOT NULL DEFAULT '',
    ADD COLUMN order_text text COLLATE "C",
    -- True if the caller sent the order id as a JSON string.
    ADD COLUMN order_quoted boolean NOT NULL DEFAULT false,
    ALTER COLUMN order_id DROP NOT NULL,
    ADD CONSTRAINT label_intents_order CHECK ((order_id IS NULL) <> (order_text IS NULL)) NOT VALID;

ALTER TABLE labels
    ADD COLUMN shop text NOT NULL DEFAULT '',
    ADD COLUMN order_text text COLLATE "C",
    ADD COLUMN order_quoted boolean NOT NULL DEFAULT false,
    ALTER COLUMN order_id DROP NOT NULL,
    -- True if the carrier stated no price. cost_cents is then 0 and means nothing.
    ADD COLUMN cost_unknown boolean NOT NULL DEFAULT false,
    ADD COLUMN test_mode boolean NOT NULL DEFAULT false,
    -- Why the label was charged but not given to the caller: over_price, paid_but_failed or cancelled.
    -- Its void is requested when it is stored, and its intent does not end as purchased.
    ADD COLUMN discarded text,
    DROP CONSTRAINT labels_tracking_no_check,
    ADD CONSTRAINT labels_tracking_no_check CHECK (tracking_no <> '' OR discarded IS NOT NULL) NOT VALID;
