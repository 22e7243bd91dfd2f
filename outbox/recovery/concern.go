package recovery

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/query"
)

// ClockSkew is how far a stated time of first sending may be ahead of the database's clock. The API refuses a time
// that is further ahead. Every lost order was accepted before its recovery began, so none can have stated a time that
// is more than ClockSkew after that, however wrong its caller's clock is.
const ClockSkew = time.Minute

var skewSQL = fmt.Sprintf(`interval '%d seconds'`, ClockSkew/time.Second)

// OpenSQL is true while a recovery is open.
const OpenSQL = `EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL)`

// ConcernsSQL is true if a restore may have lost part of the history of an intent i.
var ConcernsSQL = `EXISTS (SELECT FROM recoveries AS r WHERE ` + concernsIntent + `)`

// AbandonedSQL is true if an intent o is cancelled and no restore concerns it. Such an order does not hold up its parcel's next
// version, because it has delivered no label, and any label that it has bought is voided.
var AbandonedSQL = `EXISTS (
	SELECT FROM label_intents AS i WHERE i.intent_id = o.intent_id AND i.cancelled_by IS NOT NULL AND NOT ` + ConcernsSQL + ` OFFSET 0
)`

// concernsIntent is [concerns] for a row i of label_intents.
var concernsIntent = concerns(`(SELECT f.first_sent_at FROM intent_first_sent AS f WHERE f.intent_id = i.intent_id)`)

// concerns is the only definition of "the recovery r concerns the order i", which means that the order may have been
// sent before the restore. firstSent is the time that the caller has stated, or NULL.
//
// A recovery concerns the orders that are accepted before its end, unless they are known to be new. An order for which
// it has assumed a call stays concerned. What a check has found outweighs every statement and the recovery's end: the
// order's own label, or an unclaimed label that overlaps another parcel of the order.
func concerns(firstSent string) string {
	return `(
		i.created_at < coalesce(r.ended_at, 'infinity') AND (i.recovery_id = r.recovery_id OR ` + isNew(firstSent) + ` IS NOT TRUE)
		OR EXISTS (
			SELECT FROM label_intents AS o JOIN recovery_checks AS c USING (intent_id)
			WHERE ` + query.SameOrder("o", "i") + ` AND c.recovery_id = r.recovery_id AND (
				coalesce(c.parcel_no, o.parcel_no) = i.parcel_no AND c.label_version = i.label_version AND c.result IN ('live', 'voided')
				OR c.parcel_no IS NOT NULL AND c.result = 'live'
					AND NOT EXISTS (SELECT FROM label_intents AS own WHERE own.reference = c.reference AND own.created_at < i.created_at)
			)
			OFFSET 0
		)
	)`
}

// isNew is true if the order i is known to have been first sent after the recovery r began. It may be NULL otherwise.
//
// A caller that states an earlier time is believed even after an operator's declaration, because it may be repeating
// late. A later time counts only if the parcel's previous version is on record and has ended or is cancelled. Otherwise
// that version was lost, and the recovery's checks must account for its label.
func isNew(firstSent string) string {
	return `(
		SELECT CASE
			WHEN sent.at <= r.began_at THEN false
			WHEN EXISTS (
				SELECT FROM recovery_declarations AS d
				WHERE d.recovery_id = r.recovery_id AND coalesce(d.caller_id, i.caller_id) = i.caller_id AND d.declared_at < i.created_at
			) THEN true
			ELSE sent.at > r.began_at + ` + skewSQL + ` AND sent.at <= i.created_at + ` + skewSQL + `
				AND NOT EXISTS (SELECT FROM first_sent_conflicts AS x WHERE x.caller_id = i.caller_id AND ` + distrustsSQL + `)
				AND (i.label_version = 1 OR EXISTS (
					SELECT FROM all_intents AS o
					WHERE ` + query.SameParcel("o", "i") + ` AND o.label_version = i.label_version - 1 AND ` + query.SameCaller("o", "i") + `
						AND (o.finished OR (SELECT c.cancelled_by IS NOT NULL FROM label_intents AS c WHERE c.intent_id = o.intent_id))
					OFFSET 0
				))
		END
		FROM (SELECT ` + firstSent + ` OFFSET 0) AS sent (at)
	)`
}

// Order is an order that has not been accepted yet. FirstSentAt is zero unless the caller has stated it.
type Order struct {
	CallerID    string
	Parcel      query.Parcel
	FirstSentAt time.Time
}

// MayBeLostSQL returns a condition that is true if a recovery would concern the order, were it accepted now. It also
// returns the given arguments of the statement, followed by those of the condition.
func (o Order) MayBeLostSQL(args ...any) (sql string, _ []any) {
	param := func(value any, sqlType string) string {
		args = append(args, value)
		return fmt.Sprintf("$%d::%s", len(args), sqlType)
	}
	p := o.Parcel
	sql = `EXISTS (
		SELECT FROM recoveries AS r, (
			SELECT now() AS created_at, NULL::bigint AS recovery_id, ` + param(o.CallerID, "text") + ` AS caller_id,
				` + param(columns.NullIfZero(p.OrderID), "bigint") + ` AS order_id,
				` + param(columns.NullIfZero(p.OrderText), "text") + ` AS order_text, ` + param(p.Shop, "text") + ` AS shop,
				` + param(p.ParcelNo, "integer") + ` AS parcel_no, ` + param(p.LabelVersion, "integer") + ` AS label_version
		) AS i
		WHERE ` + concerns(param(columns.NullIfZero(o.FirstSentAt), "timestamptz")) + `
	)`
	return sql, args
}

// MayBeLost evaluates [Order.MayBeLostSQL].
func (o Order) MayBeLost(ctx context.Context, db *pgxpool.Pool) (lost bool, err error) {
	condition, args := o.MayBeLostSQL()
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = db.QueryRow(ctx, `SELECT `+condition, args...).Scan(&lost)
	return lost, txn.ReadError("recovery", err)
}
