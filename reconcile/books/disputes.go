package books

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/moot"
)

// Disputes sums the claims against one carrier in one currency. Amounts are in minor units and include tax.
type Disputes struct {
	Carrier, Currency string
	// Open counts the disputed findings. AwaitingCents is what they still claim.
	Open, AwaitingCents int64
	// ByAge splits AwaitingCents by days since the dispute: up to 30, 60, 90, and more.
	ByAge []int64
	// OldestDays is the age of the oldest open dispute.
	OldestDays int
	// RecoveredCents is what has been credited on findings so far. WrittenOffCents is what was given up.
	RecoveredCents, WrittenOffCents int64
}

// Disputes returns the progress of claims, by carrier and currency. The routine refund of a void label
// is not a recovery, and neither is a credit on an invoice that has been withdrawn.
func (b Books) Disputes(ctx context.Context) ([]Disputes, error) {
	rows, _ := b.DB.Query(ctx, `
		SELECT carrier, currency, count(*) FILTER (WHERE disputed), sum(awaiting)::bigint,
			ARRAY[sum(awaiting * (age <= 30)::integer), sum(awaiting * (age BETWEEN 31 AND 60)::integer),
				sum(awaiting * (age BETWEEN 61 AND 90)::integer), sum(awaiting * (age > 90)::integer)]::bigint[],
			coalesce(max(age) FILTER (WHERE disputed), 0),
			sum(credited_cents)::bigint,
			sum(open * (state = 'acknowledged' AND written_off_on IS NOT NULL)::integer)::bigint
		FROM findings f,
			LATERAL (SELECT state = 'disputed', greatest(`+day("$1")+` - coalesce(disputed_on, first_seen), 0),
				CASE WHEN hold_cents < $2 THEN greatest(hold_cents, difference_cents + tax_cents, 0) ELSE 0 END) AS a (disputed, age, open),
			LATERAL (SELECT open * disputed::integer) AS b (awaiting)
		WHERE (state = 'disputed' OR state = 'acknowledged' AND written_off_on IS NOT NULL OR credited_cents > 0)
			AND (severity <> 'info' OR disputed_on IS NOT NULL)
			AND (carrier, reconcile_key(account), reconcile_key(invoice_no)) IN (
				SELECT carrier, reconcile_key(account), reconcile_key(invoice_no) FROM invoice_totals
			)
		GROUP BY 1, 2
		ORDER BY 1, 2`, int32(invoice.DateOf(b.Now(), time.UTC)), int64(reconcile.HoldAll))
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Disputes])
}

// MootClaims returns the claims to withdraw.
func (b Books) MootClaims(ctx context.Context) ([]moot.Claim, error) { return moot.Claims(ctx, b.DB) }
