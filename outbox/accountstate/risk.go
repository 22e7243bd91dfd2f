package accountstate

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// Risk sums up an account's calls that were closed without proof, by ship_anyway, a caller or an operator. Amounts are in
// minor units of the account's currency.
type Risk struct {
	Carrier string

	// Calls counts them, and RiskedCents is their estimated price. RiskedTodayCents is what ship_anyway has used of its daily limit.
	Calls                         int
	RiskedCents, RiskedTodayCents int64

	// Found counts the calls whose label a search has found since, and Voided those of the labels that are void.
	Found, Voided int

	// Kept lists the tracking numbers of the labels that were found and not voided, because they may be in use. It has
	// the latest 100 at most.
	Kept []string

	// BilledCents is what reconciliation has found charged for the calls, and CreditedCents how much of that was credited.
	BilledCents, CreditedCents int64
}

// Risks returns each account's risked calls of the given period up to now, by account id.
func (s Store) Risks(ctx context.Context, period time.Duration) ([]Risk, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.DB.Query(ctx, `
		WITH risks AS (SELECT * FROM risked_calls WHERE risked_at > now() - $1::interval),
		billed AS (
			SELECT f.carrier, sum(f.billed_cents) AS cents, sum(f.credited_cents) AS credited
			FROM findings AS f
			WHERE f.kind IN ('billed_risked', 'billed_discarded', 'billed_no_label', 'billed_voided', 'void_credit_missing', 'voided_label_scanned')
				AND (f.state <> 'cleared' OR f.credited_cents > 0)
				AND (
					(f.carrier, f.tracking_no) IN (SELECT carrier, tracking_no FROM risks WHERE tracking_no IS NOT NULL)
					OR f.label_id = '' AND (f.carrier, f.reference) IN (SELECT carrier, reference FROM risks)
				)
			GROUP BY f.carrier
		)
		SELECT r.carrier, count(*) AS calls, sum(r.cents)::bigint AS risked_cents,
			coalesce(sum(r.cents) FILTER (
				WHERE r.accepted_by = 'account' AND r.risked_at >= date_trunc('day', now(), coalesce(a.limit_time_zone, 'UTC'))
			), 0)::bigint AS risked_today_cents,
			count(r.tracking_no) AS found,
			count(*) FILTER (WHERE EXISTS (
				SELECT FROM all_labels AS l WHERE l.intent_id = r.intent_id AND l.tracking_no = r.tracking_no AND l.voided_at IS NOT NULL
			)) AS voided,
			(array_agg(r.tracking_no ORDER BY r.risked_at DESC, r.tracking_no) FILTER (WHERE r.tracking_no IS NOT NULL AND NOT EXISTS (
				SELECT FROM all_labels AS l WHERE l.intent_id = r.intent_id AND l.tracking_no = r.tracking_no
			)))[:100] AS kept,
			coalesce(min(b.cents), 0)::bigint AS billed_cents, coalesce(min(b.credited), 0)::bigint AS credited_cents
		FROM risks AS r
		LEFT JOIN carrier_accounts AS a USING (carrier)
		LEFT JOIN billed AS b USING (carrier)
		GROUP BY r.carrier
		ORDER BY r.carrier`, period)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByName[Risk])
	return all, txn.ReadError("risked calls", err)
}
