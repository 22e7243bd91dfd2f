package accountstate

import "context"

// SQL for the spend of a row a of carrier_accounts, in minor units.
const (
	// DayStartSQL is the midnight at which the account's day began.
	DayStartSQL = `date_trunc('day', now(), a.limit_time_zone)`

	// spentByCurrencySQL is the price of the day's labels in each currency. Voids are not deducted.
	spentByCurrencySQL = `(
		SELECT s.currency, sum(s.cost_cents)::bigint AS cents FROM purchase_stats AS s
		WHERE s.carrier = a.carrier AND s.hour >= ` + DayStartSQL + `
		GROUP BY s.currency
	)`

	// largestSpendSQL is the largest of those totals.
	largestSpendSQL = `(SELECT coalesce(max(t.cents), 0) FROM ` + spentByCurrencySQL + ` AS t)`

	// subtotalSQL is true if the account has a recent subtotal of today's spend. See [Store.SumSpend].
	subtotalSQL = `a.subtotal_from = ` + DayStartSQL + ` AND a.subtotal_until BETWEEN now() - interval '20 minutes' AND now()`

	// spentSQL is how much of the limit the day's labels use, with an estimate for those without a price. It is never shown as
	// an amount: a label that was settled in another currency counts unit for unit, so that it cannot escape the limit.
	spentSQL = `CASE WHEN ` + subtotalSQL + ` THEN a.subtotal_cents ELSE 0 END + (
		SELECT coalesce(sum(s.cost_cents + s.estimated_cents), 0)::bigint FROM purchase_stats AS s
		WHERE s.carrier = a.carrier AND s.hour >= CASE WHEN ` + subtotalSQL + ` THEN a.subtotal_until ELSE ` + DayStartSQL + ` END
	)`

	// unpricedSQL is the estimated price of the day's labels that have none.
	unpricedSQL = `(
		SELECT coalesce(sum(s.estimated_cents), 0)::bigint FROM purchase_stats AS s WHERE s.carrier = a.carrier AND s.hour >= ` + DayStartSQL + `
	)`

	// doubtSQL is the estimated price of the day's calls in doubt, including the calls that were closed without proof,
	// unless an operator has found them unsold.
	doubtSQL = `(
		SELECT coalesce(sum(r.cents), 0)::bigint FROM risked_calls AS r
		WHERE r.carrier = a.carrier AND r.accepted_by <> 'operator' AND r.risked_at >= ` + DayStartSQL + `
	) + (
		SELECT coalesce(sum(r.doubt_cents), 0)::bigint FROM spend_reservations AS r
		WHERE r.carrier = a.carrier AND r.in_doubt AND CASE WHEN r.in_doubt AND r.reserved_at >= ` + DayStartSQL + ` THEN ` + UnresolvedSQL + ` END
	)`

	// ChargedSQL is what the account may have been charged today, apart from calls in flight.
	ChargedSQL = `(` + spentSQL + ` + ` + doubtSQL + `)`

	// InFlightSQL is the estimated price of the calls in flight.
	InFlightSQL = `(
		SELECT coalesce(sum(r.cents), 0)::bigint FROM spend_reservations AS r WHERE r.carrier = a.carrier AND NOT r.in_doubt
	)`
)

// UnresolvedSQL is true if a row r of spend_reservations still stands for a charge: its call is open, or
// its label was recovered without a price.
const UnresolvedSQL = `coalesce((
	SELECT i.finished_at IS NULL AND i.open_calls > 0
		OR r.in_doubt AND r.reserved_at > now() - interval '2 days'
			AND EXISTS (SELECT FROM labels AS l WHERE l.label_id = i.label_id AND l.cost_unknown)
	FROM label_intents AS i WHERE i.intent_id = r.intent_id AND i.carrier = r.carrier
), false)`

// SumSpend stores a subtotal of today's spend for each account with a limit, up to the last quarter of an hour that can no longer
// change. While an old snapshot keeps every version of the rows in purchase_stats, the check of a limit then reads only the rest.
func (s Store) SumSpend(ctx context.Context) error {
	_, err := s.exec(ctx, `
		UPDATE carrier_accounts AS a
		SET (subtotal_from, subtotal_until, subtotal_cents) = (
			SELECT day, until, (
				SELECT coalesce(sum(s.cost_cents + s.estimated_cents), 0) FROM purchase_stats AS s
				WHERE s.carrier = a.carrier AND s.hour >= day AND s.hour < until
			)
			FROM (SELECT `+DayStartSQL+` AS day) AS today,
				LATERAL (SELECT greatest(day, date_bin('15 minutes', now() - interval '1 minute', 'epoch')) AS until) AS closed
		)
		WHERE a.daily_limit_cents > 0`)
	return err
}
