// Package moot lists the claims that finance may have sent to a carrier, and that Waybill no longer makes.
//
// A claim is moot if its finding has cleared without a credit. The evaluation that clears the finding stores its successors, which
// are the new findings about the same charges. The claim stands for the amount that its successors withhold or have recovered.
// Finance must withdraw the rest.
package moot

import (
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/store"
)

// Proved is an SQL condition on a finding. It is true if a dispute file claims the finding without a person's decision.
const Proved = `(review_group = 'billing_errors' AND kind <> 'possible_duplicate_line' AND NOT provisional)`

// WasDisputed is an SQL condition on a finding "f". It stays true after the finding is reopened.
const WasDisputed = `EXISTS (SELECT FROM finding_changes c WHERE c.finding_id = f.finding_id AND c.state = 'disputed' OFFSET 0)`

// Claim is a moot claim. Amounts are in minor units and include tax.
type Claim struct {
	FindingID, Carrier, Account, InvoiceNo, TrackingNo, Currency string
	// ClaimedCents is the whole claim, and WithdrawCents is the part that no longer stands.
	ClaimedCents, WithdrawCents int64
	// Disputed is false if the claim was only in a draft of the dispute file.
	Disputed bool
	// ReviewFirst has the ids of the undecided successors. Acknowledging a successor raises WithdrawCents.
	ReviewFirst []string
}

// claims selects the moot claims of the 90 days before each carrier's latest run. The running sum lets several claims share
// their successors. OFFSET 0 and the closed range of days make the planner use the index, even without statistics.
const claims = `(
	SELECT f.*, undecided, greatest(0, least(hold_cents, sum(hold_cents) OVER (PARTITION BY successors ORDER BY finding_id) - standing)) AS withdraw
	FROM (SELECT carrier, max(as_of) AS latest FROM reconcile_runs GROUP BY 1) AS r, LATERAL (
		SELECT * FROM findings
		WHERE carrier = r.carrier AND cleared_on BETWEEN latest - 89 AND latest AND successors IS NOT NULL AND credited_cents = 0 OFFSET 0
	) AS f, LATERAL (
		SELECT coalesce(sum(credited_cents + CASE WHEN state IN ('new', 'open', 'disputed') THEN hold_cents ELSE 0 END), 0) AS standing,
			array_agg(finding_id ORDER BY finding_id) FILTER (WHERE state IN ('new', 'open') AND NOT ` + Proved + `) AS undecided
		FROM findings WHERE finding_id = ANY (f.successors)
	) AS s
) AS f WHERE (withdraw > 0 OR undecided IS NOT NULL)`

// Claims returns the moot claims that need an action, the latest first.
func Claims(ctx context.Context, db store.DB) ([]Claim, error) {
	rows, _ := db.Query(ctx, `
		SELECT finding_id, carrier, account, invoice_no, tracking_no, currency, hold_cents, withdraw::bigint, `+WasDisputed+`, undecided
		FROM `+claims+` ORDER BY cleared_on DESC, carrier, invoice_no, tracking_no, finding_id`)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Claim])
}

// CountChanged counts those of a carrier's [Claims] that have ended, or whose successors have changed, since the carrier's last
// report for a day before asOf. An import or a decision can end a claim between two reports.
func CountChanged(ctx context.Context, db store.DB, carrier, asOf string) (n int64, err error) {
	err = db.QueryRow(ctx, `
		SELECT count(*) FROM `+claims+` AND carrier = $1 AND (
			SELECT max(changed_at) FROM finding_changes WHERE finding_id = ANY (f.successors || f.finding_id)
		) > coalesce((
			SELECT finished_at FROM reconcile_log WHERE carrier = $1 AND as_of < $2::text::date AND error = '' ORDER BY run_id DESC LIMIT 1
		), '-infinity')`, carrier, asOf).Scan(&n)
	return n, err
}
