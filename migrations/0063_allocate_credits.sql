-- Credits are open items: each is allocated to charges, in whole or in part.

-- The allocations that an evaluation cannot derive. A row is undone by another that reverses it.
CREATE TABLE allocations (
    allocation_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    carrier       text NOT NULL,
    -- Either a credit (C-…) and a finding (F-…), or two invoices (I-…), of which the first is deducted from the second.
    -- The source is empty for a credit that has no invoice line. The target is empty for a rebate.
    source_id     text NOT NULL,
    target_id     text NOT NULL,
    -- The canonical tracking number under which the credit is evaluated.
    key           text COLLATE "C" NOT NULL,
    -- The amount includes the tax.
    cents         bigint NOT NULL CHECK (cents > 0),
    tax_cents     bigint NOT NULL CHECK (tax_cents BETWEEN 0 AND cents),
    -- The day and the carrier's reference of a credit that has no invoice line.
    credited_on   date,
    reference     text NOT NULL,
    -- The payment or close that relies on an automatic allocation, such as "payment 12". It is empty if a person allocated.
    fixed_by      text NOT NULL,
    reverses      bigint UNIQUE REFERENCES allocations,
    actor         text NOT NULL CHECK (actor <> ''),
    why           text NOT NULL,
    recorded_at   timestamptz NOT NULL DEFAULT now(),
    -- A credit without a line stops counting once credit lines settle this much of its finding.
    replaced_at_cents bigint NOT NULL DEFAULT 0,

    CHECK ((source_id = '') = (credited_on IS NOT NULL))
);
CREATE INDEX allocations_source ON allocations (source_id);
CREATE INDEX allocations_target ON allocations (target_id);
CREATE INDEX allocations_key ON allocations (carrier, key);
CREATE INDEX allocations_fixed_by ON allocations (fixed_by, carrier);

-- Invoice lines that the rules approve and a person disputes. Each leads to a finding with this id.
CREATE TABLE disputed_charges (
    finding_id  text PRIMARY KEY,
    carrier     text NOT NULL,
    account     text NOT NULL,
    invoice_no  text NOT NULL,
    currency    text NOT NULL,
    line_no     text NOT NULL,
    tracking_no text NOT NULL,
    -- Before tax.
    cents       bigint NOT NULL CHECK (cents > 0),
    -- The person's reason, which the dispute file gives to the carrier.
    reason      text NOT NULL
);

-- The credits that belong to no label, as last evaluated. Amounts are positive and include the tax.
CREATE TABLE invoice_credits (
    carrier      text NOT NULL,
    key          text COLLATE "C" NOT NULL,
    credit_id    text NOT NULL,
    account      text NOT NULL,
    invoice_no   text NOT NULL,
    currency     text NOT NULL,
    invoice_date date NOT NULL,
    line_no      text NOT NULL,
    tracking_no  text NOT NULL,
    charge_text  text NOT NULL,
    cents        bigint NOT NULL,
    tax_cents    bigint NOT NULL
);
CREATE INDEX invoice_credits_key ON invoice_credits (carrier, key);
CREATE INDEX invoice_credits_id ON invoice_credits (credit_id);

-- What each credit has settled of each finding, as last evaluated.
CREATE TABLE applied_credits (
    carrier        text NOT NULL,
    key            text COLLATE "C" NOT NULL,
    -- The person's allocation, or NULL for an automatic one. An allocation that settles nothing has a row of 0 cents.
    allocation_id  bigint,
    credit_id      text NOT NULL,
    finding_id     text NOT NULL,
    -- For an automatic allocation, the ids of both invoices and the later of their dates.
    invoice_ids    text[],
    applied_on     date,
    cents          bigint NOT NULL,
    tax_cents      bigint NOT NULL
);
CREATE INDEX applied_credits_key ON applied_credits (carrier, key);
CREATE INDEX applied_credits_credit ON applied_credits (credit_id);
CREATE INDEX applied_credits_finding ON applied_credits (finding_id);
CREATE INDEX applied_credits_invoices ON applied_credits USING gin (invoice_ids);
CREATE INDEX applied_credits_allocation ON applied_credits (allocation_id) WHERE allocation_id IS NOT NULL;

-- The credits without an invoice line that reduce this invoice. It is NULL if an earlier release evaluated the invoice.
ALTER TABLE invoice_totals ADD COLUMN recorded_cents bigint;

-- True if credits settle the whole finding with the help of a person's allocation.
ALTER TABLE findings ADD COLUMN settled boolean NOT NULL DEFAULT false;

-- Each role gets the privileges that it has on a table of the same kind.
DO $$
DECLARE
    statement text;
BEGIN
    FOR statement IN
        SELECT format('GRANT %s ON %s TO %s', a.privilege_type, tables, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        JOIN (VALUES
            ('invoice_payments'::regclass, 'allocations'),
            ('invoice_totals', 'disputed_charges, invoice_credits, applied_credits')
        ) AS similar_to (relation, tables) ON similar_to.relation = c.oid
        WHERE a.grantee <> c.relowner
    LOOP
        EXECUTE statement;
    END LOOP;
END
$$;

-- The API now evaluates an account after a credit or a dispute. Its roles are those that accept orders and decide findings.
DO $$
DECLARE
    api text;
BEGIN
    FOR api IN
        SELECT a.grantee::regrole::text
        FROM pg_class AS c
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE (c.oid, a.privilege_type) IN (('label_intents'::regclass, 'INSERT'), ('findings'::regclass, 'UPDATE'))
            AND a.grantee NOT IN (0, c.relowner)
        GROUP BY a.grantee HAVING count(DISTINCT c.oid) = 2
    LOOP
        EXECUTE 'GRANT INSERT ON findings, reconcile_runs, reconcile_merges TO ' || api;
        EXECUTE 'GRANT INSERT, UPDATE, DELETE ON invoice_totals, reconcile_checkpoints, reconcile_results, disputed_charges, '
            'invoice_credits, applied_credits TO ' || api;
    END LOOP;
END
$$;
