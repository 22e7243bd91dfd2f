package root

import (
	"context"
	"fmt"
	"regexp"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/reconcile"
	"waybill/storage/accountid"
)

// walletCarrier matches the carriers whose postage EasyPost can debit from its wallet. All others bill their customer directly.
// See https://support.easypost.com/hc/en-us/articles/360037347912-Carrier-Account-Types-at-EasyPost.
var walletCarrier = regexp.MustCompile(`(?i)^(USPS.*|UPSDAP|DHLExpress|CanadaPost|.*Default)$`)

const beforeNewNumber = " First settle the account's orders in doubt and void its unused labels, because both need the old number."

// checkBillingNumbers warns of EasyPost accounts that lack the number under which their carrier bills them.
// Their default number is the name of the kind.
func (c doctorCommand) checkBillingNumbers(r *report) {
	accounts, _ := catalog.Accounts(c.Carriers) // checkCarriers has loaded the file.
	for _, a := range accounts {
		if a.Kind == "easypost" && a.Number == a.Kind && !walletCarrier.MatchString(a.Resold) {
			r.warn("invoices of "+a.Name, a.Resold+" usually bills you directly, and its invoices match no label without your account number",
				`Set "account" in carriers.yaml to that number, unless EasyPost's wallet pays the postage.`+beforeNewNumber)
		}
	}
}

// checkMisfiledCharges looks among the latest charges without a label for the tracking numbers of another account.
func checkMisfiledCharges(ctx context.Context, _ *command.Process, r *report, pool *pgxpool.Pool) {
	names, err := accountid.Load(ctx, pool)
	if err != nil {
		return
	}
	rows, _ := pool.Query(ctx, `
		SELECT l.carrier, f.carrier, f.account, min(f.tracking_no)
		FROM (
			SELECT carrier, account, tracking_no, invoice_date FROM findings
			WHERE kind = 'billed_no_label' AND state <> 'cleared' AND tracking_no <> '' ORDER BY first_seen DESC LIMIT 10000
		) AS f
		CROSS JOIN LATERAL (SELECT * FROM all_labels l WHERE l.tracking_no = f.tracking_no OFFSET 0) AS l
		WHERE (l.carrier, reconcile_key(l.account)) <> (f.carrier, reconcile_key(f.account))
			AND f.invoice_date - l.bought_at::date BETWEEN $1 AND $2 -- Carriers reuse numbers.
		GROUP BY 1, 2, 3 ORDER BY 1, 2, 3`, -reconcile.EarlyDays, reconcile.Rules{}.LateBy())
	var seller, biller, number, example string
	// A worker's database role may not read findings.
	_, _ = pgx.ForEachRow(rows, []any{&seller, &biller, &number, &example}, func() error {
		r.warn("invoices of "+names.Name(seller),
			fmt.Sprintf("labels such as %q are billed under %q with the number %q, where they do not match", example, names.Name(biller), number),
			`Make "account" in carriers.yaml, and in the source if it has one, agree with the invoices, and reconcile again. `+
				"A reseller's earlier labels then match too."+beforeNewNumber)
		return nil
	})
}
