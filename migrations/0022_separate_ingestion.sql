-- Reconciliation stores every file it reads and evaluates from these tables alone.

-- The form in which identifiers are compared (invoice.Canonical). It is empty only for empty input.
CREATE FUNCTION reconcile_key(id text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE
AS $$ SELECT coalesce(nullif(ltrim(upper(replace(replace(replace(replace(id COLLATE "C", '-', ''), ' ', ''), '.', ''), ',', '')), '0'), ''), left(id, 1)) $$;

-- A row is one reading of a file for one carrier.
ALTER TABLE invoice_files
    DROP CONSTRAINT invoice_files_content,
    -- The reader's version and options. Empty for a file stored before this migration.
    ADD COLUMN options text NOT NULL DEFAULT '',
    -- The row counts and notes (ingest.Reading).
    ADD COLUMN reading jsonb,
    -- The name in the ids of the file's findings. Only files stored before this migration have one.
    ADD COLUMN id_name text NOT NULL DEFAULT '',
    ADD COLUMN superseded boolean NOT NULL DEFAULT false;
UPDATE invoice_files SET id_name = name;
CREATE UNIQUE INDEX invoice_files_current ON invoice_files (sha256, carrier) WHERE NOT superseded;

-- A row is one file's copy of an invoice, or of one day of a feed (reconcile.Copy).
ALTER TABLE invoices
    DROP CONSTRAINT invoices_number,
    ADD COLUMN file_id bigint REFERENCES invoice_files,
    ADD COLUMN origin text NOT NULL DEFAULT '',
    ADD COLUMN contradicts boolean NOT NULL DEFAULT false,
    ADD COLUMN informative_lines bigint NOT NULL DEFAULT 0,
    ADD COLUMN informative_cents bigint NOT NULL DEFAULT 0,
    ADD COLUMN content bigint NOT NULL DEFAULT 0,
    ADD COLUMN fingerprint bigint NOT NULL DEFAULT 0,
    ADD COLUMN preferred boolean NOT NULL DEFAULT false,
    ADD COLUMN superseded boolean NOT NULL DEFAULT false;
UPDATE invoices i
SET file_id = (SELECT file_id FROM invoice_lines l WHERE l.invoice_id = i.invoice_id LIMIT 1),
    content = coalesce(digests[1], 0),
    contradicts = NOT foots AND coalesce(stated_cents, cents) = cents,
    preferred = true;
UPDATE invoices i
SET origin = CASE f.format WHEN 'easypost-invoice' THEN 'undated_feed' ELSE 'feed' END
FROM invoice_files f
WHERE f.file_id = i.file_id AND f.format IN ('usps-eps', 'easypost-payments', 'easypost-invoice');
CREATE INDEX invoices_file ON invoices (file_id);

ALTER TABLE invoice_lines
    ADD COLUMN informative boolean NOT NULL DEFAULT false,
    ADD COLUMN carrier_label_id text NOT NULL DEFAULT '';
-- Top-ups were stored as fees.
UPDATE invoice_lines
SET kind = 'transfer'
WHERE invoice_id IN (SELECT invoice_id FROM invoices WHERE origin = 'feed')
    AND kind = 'invoice_level'
    AND charge_text ~* '^(recharge|payment_refund|payment_failure_deduction) |(deposit|transfer)$';

CREATE TABLE invoice_rejections (
    file_id      bigint NOT NULL REFERENCES invoice_files,
    -- 0 if the file as a whole was refused.
    row_no       integer NOT NULL,
    fault        text NOT NULL,
    column_name  text NOT NULL,
    advice       text NOT NULL,
    -- A hash of the row's invoice number, or 0.
    invoice_hash bigint NOT NULL
);
CREATE INDEX invoice_rejections_file ON invoice_rejections (file_id);

-- Files that the nightly run need not download again.
CREATE TABLE invoice_downloads (
    source  text NOT NULL,
    name    text NOT NULL,
    version text NOT NULL,

    PRIMARY KEY (source, name)
);

ALTER TABLE findings
    ADD COLUMN shop text NOT NULL DEFAULT '',
    ADD COLUMN order_text text NOT NULL DEFAULT '',
    ADD COLUMN expected_currency text NOT NULL DEFAULT '',
    ADD COLUMN other_invoice_no text NOT NULL DEFAULT '',
    ADD COLUMN voided_at timestamptz,
    ADD COLUMN advice text NOT NULL DEFAULT '',
    ADD COLUMN source_file text NOT NULL DEFAULT '',
    ADD COLUMN source_row integer NOT NULL DEFAULT 0,
    ADD COLUMN provisional boolean NOT NULL DEFAULT false,
    -- How much of the invoice to withhold (reconcile.Finding.Hold).
    ADD COLUMN hold_cents bigint NOT NULL DEFAULT 0;
UPDATE findings
SET expected_currency = CASE WHEN kind IN ('currency_mismatch', 'ambiguous_match', 'account_unknown') THEN '' ELSE currency END,
    hold_cents = CASE
        WHEN severity = 'info' OR invoice_no = '' THEN 0
        WHEN kind IN ('invoice_not_footing', 'invoice_changed', 'account_unknown') THEN 1::bigint << 50
        WHEN kind IN ('currency_mismatch', 'ambiguous_match') THEN greatest(billed_cents, 0)
        ELSE greatest(difference_cents, 0)
    END;
UPDATE findings SET source_file = line_no, line_no = '' WHERE kind IN ('file_unreadable', 'column_missing', 'invoice_changed');
UPDATE findings f
SET source_file = i.name, source_row = f.line_no::integer, line_no = ''
FROM invoice_files i
WHERE f.kind IN ('row_rejected', 'id_corrupted') AND f.line_no ~ '^[0-9]{1,9}$'
    AND i.carrier = f.carrier AND ('x' || left(i.sha256, 16))::bit(64)::bigint = f.content;
CREATE INDEX findings_held ON findings (carrier, reconcile_key(invoice_no)) WHERE hold_cents > 0;
CREATE INDEX findings_cleared_on ON findings (carrier, cleared_on) WHERE cleared_on IS NOT NULL;

-- Each invoice as the latest evaluation counted it.
CREATE TABLE invoice_totals (
    -- The first copy of the version that counts.
    invoice_id     bigint PRIMARY KEY,
    carrier        text NOT NULL,
    account        text NOT NULL,
    invoice_no     text NOT NULL,
    currency       text NOT NULL,
    invoice_date   date NOT NULL,
    stated_cents   bigint,
    lines          bigint NOT NULL,
    cents          bigint NOT NULL,
    transfer_cents bigint NOT NULL,
    foots          boolean NOT NULL
);
INSERT INTO invoice_totals
SELECT invoice_id, carrier, account, invoice_no, currency, invoice_date, stated_cents, lines - t.n, cents - t.sum, t.sum, foots
FROM invoices i
CROSS JOIN LATERAL (
    SELECT count(*) AS n, coalesce(sum(l.cents), 0) AS sum
    FROM invoice_lines l
    WHERE i.origin = 'feed' AND l.invoice_id = i.invoice_id AND l.kind = 'transfer'
) AS t;

CREATE TABLE reconcile_log (
    run_id      bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    carrier     text NOT NULL,
    as_of       date NOT NULL,
    finished_at timestamptz NOT NULL DEFAULT now(),
    exit_status integer NOT NULL,
    files       integer NOT NULL,
    to_review   bigint NOT NULL,
    error       text NOT NULL
);

-- The settings of the latest evaluation, and where the next incremental one resumes.
CREATE TABLE reconcile_checkpoints (
    carrier    text PRIMARY KEY,
    settings   jsonb NOT NULL,
    -- The highest invoice_id that it saw.
    last_copy  bigint NOT NULL,
    checkpoint jsonb
);

-- What each tracking number adds to the checkpoint's totals. Matched lines and billed labels have no row.
CREATE TABLE reconcile_results (
    carrier  text NOT NULL,
    key      text COLLATE "C" NOT NULL,
    bill_no  bigint NOT NULL,
    outcome  text NOT NULL,
    currency text NOT NULL,
    count    bigint NOT NULL,
    cents    bigint NOT NULL
);
CREATE INDEX reconcile_results_key ON reconcile_results (carrier, key);
CREATE INDEX reconcile_results_recheck ON reconcile_results (carrier) WHERE outcome = 'recheck';

-- A cache of the unions of overlapping copies: one row per copy, with the part of it that counts.
CREATE TABLE reconcile_merges (
    merge_key         text NOT NULL,
    invoice_id        bigint NOT NULL,
    duplicate_rows    integer[],
    lines             bigint NOT NULL,
    cents             bigint NOT NULL,
    informative_lines bigint NOT NULL,
    informative_cents bigint NOT NULL,
    conflicts         bigint NOT NULL,

    PRIMARY KEY (merge_key, invoice_id)
);

-- Roles keep working: they get the rights on the new tables that they have on invoices.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        SELECT a.privilege_type, a.grantee::regrole AS role
        FROM pg_class c, aclexplode(c.relacl) AS a
        WHERE c.oid = 'invoices'::regclass AND a.grantee NOT IN (0, c.relowner)
    LOOP
        EXECUTE format('GRANT %s ON invoice_rejections, invoice_downloads, invoice_totals, reconcile_log, '
            'reconcile_checkpoints, reconcile_results, reconcile_merges TO %s', g.privilege_type, g.role);
    END LOOP;
    -- Settling an intent also counts the purchase.
    FOR g IN
        SELECT a.grantee::regrole AS role
        FROM pg_class c, aclexplode(c.relacl) AS a
        WHERE c.oid = 'labels'::regclass AND a.privilege_type = 'INSERT' AND a.grantee NOT IN (0, c.relowner)
    LOOP
        EXECUTE format('GRANT SELECT, INSERT, UPDATE ON purchase_stats TO %s', g.role);
    END LOOP;
END
$$;

-- Last, because it blocks authentication until the migration commits.
ALTER TABLE api_keys
    DROP CONSTRAINT api_keys_scopes_check,
    ADD CONSTRAINT api_keys_scopes_check CHECK (
        cardinality(scopes) > 0
        AND scopes <@ ARRAY['labels:write', 'labels:read', 'finance:read', 'finance:write', 'operator']
    );
