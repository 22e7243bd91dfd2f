-- Disputes, withdrawals, payments and closed months.

ALTER TABLE findings
    -- The tax that is held with the difference, and what the carrier has credited so far.
    ADD COLUMN tax_cents bigint NOT NULL DEFAULT 0,
    ADD COLUMN credited_cents bigint NOT NULL DEFAULT 0,
    -- The amount that the current decision was about.
    ADD COLUMN decided_cents bigint,
    -- The decision that applies again if the finding returns after clearing, or shrinks after exceeding it.
    ADD COLUMN cleared_from text,
    ADD COLUMN disputed_on date,
    ADD COLUMN written_off_on date;
WITH latest AS (
    SELECT DISTINCT ON (finding_id) finding_id, state FROM finding_changes WHERE state <> 'cleared' ORDER BY finding_id, change_id DESC
)
UPDATE findings f
SET decided_cents = CASE WHEN f.difference_cents <> 0 THEN f.difference_cents ELSE f.billed_cents END,
    cleared_from = CASE WHEN f.state = 'cleared' THEN l.state END,
    disputed_on = CASE WHEN l.state = 'disputed' THEN (
        SELECT (min(c.changed_at) AT TIME ZONE 'UTC')::date FROM finding_changes c WHERE c.finding_id = f.finding_id AND c.state = 'disputed'
    ) END
FROM latest l
WHERE l.finding_id = f.finding_id AND l.state IN ('acknowledged', 'disputed', 'credited') AND f.state IN (l.state, 'cleared');
CREATE INDEX findings_credited ON findings (carrier) WHERE credited_cents > 0;

-- The due date that the file states.
ALTER TABLE invoices ADD COLUMN due_date date;

ALTER TABLE invoice_totals
    ADD COLUMN due_date date,
    ADD COLUMN prepaid boolean NOT NULL DEFAULT false,
    -- What other invoices credit for its questioned charges, less what it credits for theirs.
    ADD COLUMN credited_cents bigint NOT NULL DEFAULT 0,
    -- What the invoice page needs to list the lines that count. NULL until the next evaluation.
    ADD COLUMN detail jsonb;
UPDATE invoice_totals t SET prepaid = true FROM invoices i WHERE i.invoice_id = t.invoice_id AND i.origin <> '';

ALTER TABLE reconcile_checkpoints
    -- Who set each of the settings: "config" (the nightly configuration) or "flag".
    ADD COLUMN sources jsonb NOT NULL DEFAULT '{}',
    -- True if the nightly configuration skips the carrier.
    ADD COLUMN skipped boolean NOT NULL DEFAULT false;

-- The run's report.html, compressed with gzip.
ALTER TABLE reconcile_log ADD COLUMN report bytea;

-- The latest row of a file decides whether it counts. It applies to every reading of the same bytes.
CREATE TABLE invoice_withdrawals (
    withdrawal_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    sha256        text NOT NULL,
    withdrawn     boolean NOT NULL,
    actor         text NOT NULL CHECK (actor <> ''),
    why           text NOT NULL CHECK (why <> ''),
    recorded_at   timestamptz NOT NULL DEFAULT now()
);

-- A mistaken payment is undone by a row with the opposite amount.
CREATE TABLE invoice_payments (
    payment_id  bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    carrier     text NOT NULL,
    account     text NOT NULL,
    invoice_no  text NOT NULL,
    currency    text NOT NULL CHECK (currency ~ '^[A-Z]{3}$'),
    cents       bigint NOT NULL CHECK (cents <> 0),
    paid_on     date NOT NULL,
    reference   text NOT NULL CHECK (reference <> ''),
    reverses    bigint UNIQUE REFERENCES invoice_payments,
    actor       text NOT NULL CHECK (actor <> ''),
    why         text NOT NULL,
    recorded_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX invoice_payments_invoice ON invoice_payments (carrier, reconcile_key(invoice_no));

CREATE TABLE closed_months (
    month     date PRIMARY KEY CHECK (extract(day FROM month) = 1),
    actor     text NOT NULL CHECK (actor <> ''),
    why       text NOT NULL,
    closed_at timestamptz NOT NULL DEFAULT now()
);

-- Each row debits one ledger account and credits another, so the journal always balances.
CREATE TABLE journal_entries (
    month       date NOT NULL REFERENCES closed_months,
    entry_no    integer NOT NULL,
    period      text NOT NULL,
    type        text NOT NULL,
    carrier     text NOT NULL,
    account     text NOT NULL,
    shop        text NOT NULL,
    currency    text NOT NULL,
    debit       text NOT NULL,
    credit      text NOT NULL,
    debit_code  text NOT NULL,
    credit_code text NOT NULL,
    -- Negative if the entry reverses earlier ones.
    cents       bigint NOT NULL CHECK (cents <> 0),

    PRIMARY KEY (month, entry_no)
);

-- Roles that read invoices may read the new tables, and roles that decide findings may append to them.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        SELECT a.privilege_type, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
        FROM pg_class c, aclexplode(c.relacl) AS a
        WHERE a.grantee <> c.relowner
            AND (c.oid, a.privilege_type) IN (('invoices'::regclass, 'SELECT'), ('finding_changes'::regclass, 'INSERT'))
    LOOP
        EXECUTE format('GRANT %s ON invoice_withdrawals, invoice_payments, closed_months, journal_entries TO %s', g.privilege_type, g.role);
    END LOOP;
END
$$;
