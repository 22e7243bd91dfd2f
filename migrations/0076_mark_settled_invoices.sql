-- parts divides a finding's amount among its charges. withheld_from_paid marks the findings that were undecided when their
-- invoice was paid with an earlier release.
ALTER TABLE findings ADD COLUMN parts jsonb, ADD COLUMN withheld_from_paid boolean;

-- What an earlier release had done with the invoice: 'opening' (covered by "payments opening"), 'paid', 'prepaid' or 'closed'.
-- The limit on routine differences does not apply to these invoices.
ALTER TABLE invoices ADD COLUMN earlier_state text;

WITH payments AS (
    SELECT carrier, reconcile_key(account) AS account, reconcile_key(invoice_no) AS invoice_no, currency,
        max(recorded_at) AS paid_at, bool_and(reference = 'opening balance') AS opening
    FROM invoice_payments GROUP BY 1, 2, 3, 4 HAVING sum(cents) <> 0
), stored AS (
    SELECT * FROM (
        SELECT invoice_id, carrier, reconcile_key(account) AS account, reconcile_key(invoice_no) AS invoice_no, currency,
            invoice_date, first_as_of, coalesce((SELECT t.prepaid FROM invoice_totals AS t WHERE t.invoice_id = i.invoice_id), origin <> '') AS prepaid
        FROM invoices AS i
    ) AS i LEFT JOIN payments USING (carrier, account, invoice_no, currency)
), openings AS (
    -- Until 0.5.0, the command recorded nothing for an invoice that was withheld in full.
    SELECT carrier, max(invoice_date) AS through, max(paid_at) AS opened_at FROM stored WHERE opening GROUP BY 1
), judged AS (
    SELECT s.*, coalesce(paid_at, opened_at) AS settled_at, CASE
        WHEN prepaid THEN 'prepaid'
        WHEN coalesce(opening, invoice_date <= through AND first_as_of <= opened_at::date) THEN 'opening'
        WHEN paid_at IS NOT NULL THEN 'paid'
        WHEN EXISTS (SELECT FROM closed_months AS m WHERE invoice_date < m.month + interval '1 month' AND first_as_of <= m.closed_at::date) THEN 'closed'
    END AS state
    FROM stored AS s LEFT JOIN openings USING (carrier)
), marked AS (
    UPDATE invoices AS i SET earlier_state = j.state FROM judged AS j WHERE j.invoice_id = i.invoice_id AND j.state IS NOT NULL
)
UPDATE findings AS f SET withheld_from_paid = true
FROM judged AS j
WHERE (j.carrier, j.account, j.invoice_no, j.currency) = (f.carrier, reconcile_key(f.account), reconcile_key(f.invoice_no), f.currency)
    AND j.state IN ('opening', 'paid') AND f.hold_cents > 0
    AND (f.state IN ('new', 'open') OR f.state = 'cleared' AND f.credited_cents = 0 AND EXISTS (
        SELECT FROM finding_changes AS c WHERE c.finding_id = f.finding_id AND c.state = 'cleared' AND c.changed_at > j.settled_at
    ));
