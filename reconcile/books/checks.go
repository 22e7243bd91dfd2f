package books

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/evaluate"
)

// checkFirstMonth looks for a typing error in the first month, which decides what can be closed afterwards.
func (c *closing) checkFirstMonth(ctx context.Context) ([]Warning, error) {
	if !c.first {
		return nil, nil
	}
	var earliest invoice.Date
	err := c.db.QueryRow(ctx, `
		SELECT coalesce(least(
			(SELECT min(invoice_date) FROM invoices WHERE carrier = ANY ($1) AND NOT superseded),
			(SELECT (min(bought_at) AT TIME ZONE 'UTC')::date FROM labels WHERE carrier = ANY ($1))
		) - date '1970-01-01', 0)`, slices.Collect(maps.Keys(c.codes))).Scan(&earliest)
	switch start := MonthOf(earliest); {
	case err != nil:
		return nil, err
	case len(c.details) == 0:
		advice := "Check the month and the year. Every later month would have to be closed in order."
		if earliest > c.month.LastDay() {
			advice += fmt.Sprintf(" The first month with labels or invoices is %s.", start)
		}
		return []Warning{{"first_month_empty", fmt.Sprintf("There are no amounts up to the end of %s, which would be the first closed month.", c.month), advice}}, nil
	case earliest != 0 && start.Next() < c.month:
		return []Warning{{
			"first_month_late",
			fmt.Sprintf("%s would be the first closed month, so all months from %s to %s would become its opening balances.", c.month, start, MonthOf(c.month.FirstDay()-1)),
			"Check the month and the year. If those months need journals of their own, close the earliest one first.",
		}}, nil
	}
	return nil, nil
}

// checkRuns finds the carriers whose files have not been collected since the month ended.
func (c *closing) checkRuns(ctx context.Context) ([]Warning, error) {
	var late []string
	for _, carrier := range c.carriers {
		end := c.month.Next().FirstDay().Start(carrier.zone)
		var ran bool
		err := c.db.QueryRow(ctx, `
			SELECT EXISTS (SELECT FROM reconcile_log WHERE carrier = $1 AND as_of >= `+day("$2")+` AND finished_at >= $3 AND exit_status <> $4)`,
			carrier.name, int32(c.month.LastDay()), end, evaluate.ExitFailed).Scan(&ran)
		if err != nil {
			return nil, err
		}
		if !ran && !c.now.Before(end) {
			late = append(late, carrier.name)
		}
	}
	return warnIf(len(late) > 0, Warning{
		"not_reconciled", fmt.Sprintf("No reconciliation of %s has finished since %s ended.", listed(late), c.month),
		"Wait for the nightly run or start it now, so that the month's last invoices are collected.",
	}), nil
}

// checkUnevaluatedFiles finds the invoices that a run has imported before it was interrupted. The journal books them, but they
// have no stored findings yet.
func (c *closing) checkUnevaluatedFiles(ctx context.Context) ([]Warning, error) {
	rows, _ := c.db.Query(ctx, `
		SELECT DISTINCT f.name
		FROM invoices i JOIN invoice_files f USING (file_id) JOIN reconcile_checkpoints r ON r.carrier = i.carrier
		WHERE i.invoice_id > r.last_copy AND NOT r.skipped AND NOT i.superseded AND i.invoice_date <= `+day("$1")+`
			AND f.sha256 NOT IN (SELECT sha256 FROM invoice_withdrawals)
		ORDER BY 1`, int32(c.month.LastDay()))
	files, err := pgx.CollectRows(rows, pgx.RowTo[string])
	return warnIf(len(files) > 0, Warning{
		"not_reconciled", fmt.Sprintf("%s imported after the last finished reconciliation: %s.", counted(len(files), "file was", "files were"), listed(files)),
		"Run the reconciliation again and review its findings, because the journal already includes these invoices.",
	}), err
}

// The findings that need review, and those among them that are about content which could not be read.
const (
	needsReview = `state IN ('new', 'open') AND severity <> 'info' AND carrier NOT IN (SELECT carrier FROM reconcile_checkpoints WHERE skipped)`
	isUnread    = `kind IN ('file_unreadable', 'column_missing', 'row_rejected', 'id_corrupted')`
)

// checkUnreadFiles lists every such file, because the month of unread content is not known.
func (c *closing) checkUnreadFiles(ctx context.Context) ([]Warning, error) {
	rows, _ := c.db.Query(ctx, `SELECT DISTINCT source_file FROM findings WHERE `+needsReview+` AND `+isUnread+` ORDER BY 1`)
	files, err := pgx.CollectRows(rows, pgx.RowTo[string])
	return warnIf(len(files) > 0, Warning{
		"unread_files", fmt.Sprintf("%s not be read in full: %s.", counted(len(files), "file could", "files could"), listed(files)),
		"Charges that were not read are missing from the figures. Import a corrected file and withdraw this one, or acknowledge the finding if nothing is missing.",
	}), err
}

func (c *closing) checkMissingInvoices(context.Context) (warnings []Warning, _ error) {
	for _, carrier := range c.carriers {
		for _, account := range slices.Sorted(maps.Keys(carrier.missing)) {
			warnings = append(warnings, Warning{
				"missing_invoices",
				fmt.Sprintf("%s missing for account %s of %s.", counted(carrier.missing[account], "expected invoice is", "expected invoices are"), account, carrier.name),
				"Download and import the missing invoices. If the carrier issued none, acknowledge the findings.",
			})
		}
	}
	return warnings, nil
}

func (c *closing) checkUnpricedLabels(context.Context) (warnings []Warning, _ error) {
	for _, carrier := range c.carriers {
		warnings = append(warnings, warnIf(carrier.unpriced > 0, Warning{
			"unpriced_labels",
			fmt.Sprintf("The accrual of %s leaves out %s no known price.", carrier.name, counted(carrier.unpriced, "unbilled label that has", "unbilled labels that have")),
			"Import the invoice if it is dated in this month. Otherwise, accrue an estimate in your own ledger.",
		})...)
	}
	return warnings, nil
}

// checkOpenFindings counts stored findings, because a person cannot review one that has cleared since the month ended.
func (c *closing) checkOpenFindings(ctx context.Context) ([]Warning, error) {
	ends := map[string]time.Time{}
	for _, carrier := range c.carriers {
		ends[carrier.name] = c.month.Next().FirstDay().Start(carrier.zone)
	}
	// A hold on a whole invoice moves no cost, so it is not in the sum.
	rows, _ := c.db.Query(ctx, `
		SELECT currency, count(*), coalesce(sum(hold_cents) FILTER (WHERE hold_cents < $2), 0) FROM findings
		WHERE `+needsReview+` AND NOT `+isUnread+` AND kind <> 'invoice_expected_missing'
			AND NOT (kind = 'billed_no_label' AND billed_cents < 0) -- It is listed as an unallocated credit.
			AND (invoice_date > `+day("$1")+`) IS NOT TRUE
			-- Without an invoice, a finding belongs to the month of its order.
			AND (invoice_date IS NULL AND ($3::jsonb ->> carrier)::timestamptz <= (
				SELECT i.created_at FROM label_intents AS i WHERE i.intent_id = nullif(findings.intent_id, '')::uuid
			)) IS NOT TRUE
		GROUP BY 1 ORDER BY 1`, int32(c.month.LastDay()), int64(reconcile.HoldAll), ends)
	var n, count int
	var cents int64
	var currency string
	var withheld []string
	_, err := pgx.ForEachRow(rows, []any{&currency, &count, &cents}, func() error {
		if n += count; cents > 0 {
			withheld = append(withheld, amount(cents, currency))
		}
		return nil
	})
	problem := counted(n, "finding still needs review.", "findings still need review.")
	if len(withheld) > 0 {
		problem += fmt.Sprintf(" The undecided amount is %s.", strings.Join(withheld, " and "))
	}
	return warnIf(n > 0, Warning{
		"open_findings", problem,
		"Acknowledge, dispute or write off each finding. Otherwise its amount stays withheld, and a later decision becomes an adjustment.",
	}), err
}

// checkRulesFiles finds changes to the rules that the close would ignore, because it uses the saved rules.
func (c *closing) checkRulesFiles(ctx context.Context) (warnings []Warning, _ error) {
	for _, carrier := range c.carriers {
		_, changed, err := evaluate.SavedRules(ctx, c.db, carrier.name)
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, warnIf(changed != "", Warning{
			"stale_rules", fmt.Sprintf("The rules of %s in %s have changed since the last reconciliation.", carrier.name, changed),
			"Wait for the nightly run, or reconcile with that file now. Until then, the earlier rules and ledger codes apply.",
		})...)
	}
	return warnings, nil
}

// checkLedgerCodes finds the ledger accounts that lack a code. A company without any codes uses the accounts' names.
func (c *closing) checkLedgerCodes(context.Context) (warnings []Warning, _ error) {
	if !slices.ContainsFunc(c.carriers, func(o *closingCarrier) bool { return len(c.codes[o.name].Default)+len(c.codes[o.name].ByShop) > 0 }) {
		return nil, nil
	}
	for _, carrier := range c.carriers {
		missing := accountsWhere(c.details, func(e Entry, a ledger.Account, _ string) bool {
			return e.Carrier == carrier.name && !c.codes[e.Carrier].Has(a, e.Shop)
		})
		warnings = append(warnings, warnIf(missing != "", Warning{
			"missing_ledger_codes", fmt.Sprintf("These ledger accounts of %s have no code, so the journal shows their names: %s.", carrier.name, missing),
			fmt.Sprintf("Add them under carriers.%s.ledger in the rules file, and reconcile again.", carrier.name),
		})...)
	}
	return warnings, nil
}

// accountsWhere names the ledger accounts for which one side of an entry passes a test.
func accountsWhere(entries []Entry, test func(e Entry, a ledger.Account, code string) bool) string {
	found := make(map[string]bool)
	for _, e := range entries {
		if test(e, e.Debit, e.DebitCode) {
			found[string(e.Debit)] = true
		}
		if test(e, e.Credit, e.CreditCode) {
			found[string(e.Credit)] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(found)), ", ")
}

func warnIf(applies bool, w Warning) []Warning {
	if !applies {
		return nil
	}
	return []Warning{w}
}
