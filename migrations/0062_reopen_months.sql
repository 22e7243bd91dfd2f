-- Reopened months and journal detail.
--
-- A month can be closed more than once, and each close is a revision. No row is changed or deleted. The former
-- table names become views of the closes that have not been reopened. The previous release reads and writes
-- through these views, so it also sees a reopened month as open.

ALTER TABLE closed_months RENAME TO month_closes;
ALTER TABLE journal_entries RENAME TO month_entries;
ALTER TABLE month_entries
    DROP CONSTRAINT journal_entries_month_fkey,
    DROP CONSTRAINT journal_entries_pkey,
    ADD COLUMN revision integer NOT NULL DEFAULT 1,
    ADD PRIMARY KEY (month, revision, entry_no);
ALTER TABLE month_closes
    DROP CONSTRAINT closed_months_pkey,
    ADD COLUMN revision integer NOT NULL DEFAULT 1,
    -- False if an earlier release closed the month, and so wrote no month_details.
    ADD COLUMN detailed boolean NOT NULL DEFAULT false,
    -- The checklist at the time of the close.
    ADD COLUMN warnings jsonb,
    ADD PRIMARY KEY (month, revision);
ALTER TABLE month_entries ADD FOREIGN KEY (month, revision) REFERENCES month_closes;

CREATE TABLE month_reopenings (
    month       date NOT NULL,
    revision    integer NOT NULL,
    actor       text NOT NULL CHECK (actor <> ''),
    why         text NOT NULL CHECK (why <> ''),
    reopened_at timestamptz NOT NULL DEFAULT now(),

    PRIMARY KEY (month, revision),
    FOREIGN KEY (month, revision) REFERENCES month_closes
);

-- The amounts of month_entries, divided by invoice and by payment.
CREATE TABLE month_details (
    LIKE month_entries INCLUDING CONSTRAINTS,
    invoice_no    text NOT NULL,
    -- The payment's reference, or empty.
    reference     text NOT NULL,
    -- The date of the payment, or else of the invoice.
    document_date date,

    PRIMARY KEY (month, revision, entry_no),
    FOREIGN KEY (month, revision) REFERENCES month_closes
);

CREATE VIEW closed_months AS
SELECT month, actor, why, closed_at FROM month_closes c
WHERE NOT EXISTS (SELECT FROM month_reopenings r WHERE (r.month, r.revision) = (c.month, c.revision));

CREATE VIEW journal_entries AS
SELECT month, entry_no, period, type, carrier, account, shop, currency, debit, credit, debit_code, credit_code, cents FROM month_entries e
WHERE NOT EXISTS (SELECT FROM month_reopenings r WHERE (r.month, r.revision) = (e.month, e.revision));

-- A close follows the month's last reopening. The primary key therefore refuses to close a month that is closed.
CREATE FUNCTION number_month_close() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.revision := 1 + (SELECT count(*) FROM month_reopenings WHERE month = NEW.month);
    RETURN NEW;
END
$$;
CREATE TRIGGER number_month_close BEFORE INSERT ON month_closes FOR EACH ROW EXECUTE FUNCTION number_month_close();

-- The previous release writes entries with COPY, which a view accepts only through a trigger.
CREATE FUNCTION insert_journal_entry() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO month_entries SELECT NEW.*, max(revision) FROM month_closes WHERE month = NEW.month;
    RETURN NEW;
END
$$;
CREATE TRIGGER insert_journal_entry INSTEAD OF INSERT ON journal_entries FOR EACH ROW EXECUTE FUNCTION insert_journal_entry();

-- Roles keep what they could do with closed months.
DO $$
DECLARE
    g record;
BEGIN
    FOR g IN
        SELECT a.privilege_type, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
        FROM pg_class c, aclexplode(c.relacl) AS a
        WHERE c.oid = 'month_closes'::regclass AND a.grantee <> c.relowner AND a.privilege_type IN ('SELECT', 'INSERT')
    LOOP
        EXECUTE format('GRANT %s ON closed_months, journal_entries, month_reopenings, month_details TO %s', g.privilege_type, g.role);
    END LOOP;
END
$$;
