package tracking

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/outbox/internal/query"
)

// routineShare is the percentage of the budget that labels may use which are neither voided nor near their
// refund deadline. The rest is kept for those that become urgent later in the day.
const routineShare = 80

// usedToday is the number of requests that an account a has sent today.
const usedToday = `CASE WHEN a.budget_day = (now() AT TIME ZONE 'UTC')::date THEN a.requests ELSE 0 END`

// check is a label whose check is due.
type check struct {
	dates

	id, intentID uuid.UUID
	parcels      query.Parcels

	// live is true if no void has been requested. delivered is false if the caller never got the label.
	live, delivered bool
	unused          bool

	// nextAt and from identify the step, so that its result is stored once.
	nextAt time.Time

	// The request has parcels[from:to]. Earlier requests of this check, the first at beganAt, had the others.
	from, to int
	unknown  bool
	beganAt  time.Time
}

// due returns up to limit labels that the account's budget and backoff allow to be checked now. Prepaid
// labels near their deadline come first, then the others by rank.
func (a Account) due(ctx context.Context, tx pgx.Tx, limit int) ([]check, error) {
	var c check
	selected := columns.List{
		columns.Read("l.label_id", &c.id),
		columns.Read("l.intent_id", &c.intentID),
		columns.Read(query.ParcelRefs, &c.parcels),
		columns.Read("l.void_state = 'none'", &c.live),
		columns.Read("l.discarded IS NULL", &c.delivered),
		columns.Read("lt.unused", &c.unused),
		columns.Read("l.bought_at", &c.boughtAt),
		columns.Read("lt.ships_at", &c.shipsAt),
		columns.Read("lt.refund_by", columns.ZeroIfNull(&c.refundBy)),
		columns.Read("l.voided_at", columns.ZeroIfNull(&c.voidedAt)),
		columns.Read("lt.next_at", &c.nextAt),
		columns.Read("lt.pieces_checked", &c.from),
		columns.Read("lt.pieces_unknown", &c.unknown),
		columns.Read("coalesce(lt.check_began_at, now())", &c.beganAt),
	}
	rows, _ := tx.Query(ctx, `
		WITH budget AS (
			SELECT `+usedToday+` AS used FROM tracking_accounts AS a WHERE a.carrier = $1 AND a.retry_at <= now()
		), due AS (
			(
				SELECT label_id, 0 AS rank, refund_by AS place FROM label_tracking
				WHERE carrier = $1 AND rank = 2 AND next_at <= now() AND refund_by BETWEEN now() AND now() + $5::interval
				ORDER BY refund_by, label_id
				LIMIT $2
			)
			UNION ALL
			SELECT lt.* FROM generate_series(1, 3) AS r (rank), LATERAL (
				SELECT label_id, rank, next_at FROM label_tracking
				WHERE carrier = $1 AND rank = r.rank AND next_at <= now()
					AND NOT (rank = 2 AND refund_by BETWEEN now() AND now() + $5::interval)
				ORDER BY next_at
				LIMIT $2
			) AS lt
		), chosen AS (
			SELECT due.* FROM due, budget
			-- Routine labels may fill up an urgent request.
			WHERE budget.used < $3 AND (budget.used < $4 OR EXISTS (SELECT FROM due WHERE rank <= 1))
			ORDER BY rank, place, label_id
			LIMIT $2
		)
		SELECT `+selected.SQL()+`
		FROM chosen
		CROSS JOIN LATERAL (SELECT * FROM label_tracking AS lt WHERE lt.label_id = chosen.label_id LIMIT 1) AS lt
		CROSS JOIN LATERAL (SELECT * FROM labels AS l WHERE l.label_id = chosen.label_id LIMIT 1) AS l
		ORDER BY chosen.rank, lt.pieces_checked DESC, chosen.place, chosen.label_id`,
		a.id(), limit, a.DailyRequests, max(1, a.DailyRequests*routineShare/100), urgentWithin)
	return pgx.CollectRows(rows, columns.RowTo(selected, &c))
}

// claim chooses the labels of one request and takes it from the budget. The labels stay due until their
// result is stored, so a worker that dies wastes only the request.
func (t *Tracker) claim(ctx context.Context, a Account) (checks []check, err error) {
	size := a.Carrier.TrackingRules().BatchSize
	err = t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT FROM tracking_accounts WHERE carrier = $1 FOR NO KEY UPDATE`, a.id()); err != nil {
			return err
		}
		if checks, err = a.due(ctx, tx, size); err != nil || len(checks) == 0 {
			return err
		}
		_, err := tx.Exec(ctx, `
			UPDATE tracking_accounts AS a SET requests = `+usedToday+` + 1, budget_day = (now() AT TIME ZONE 'UTC')::date
			WHERE carrier = $1`, a.id())
		return err
	})
	return fill(checks, size), err
}

// fill returns the checks that fit into a request of size parcels. The last may cover only some pieces.
func fill(checks []check, size int) []check {
	for i := range checks {
		c := &checks[i]
		if size == 0 {
			return checks[:i]
		}
		c.from = min(c.from, len(c.parcels)-1)
		c.to = min(len(c.parcels), c.from+size)
		size -= c.to - c.from
	}
	return checks
}
