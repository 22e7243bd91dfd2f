// Package stop stops and resumes a shop's whole order, including the parcels and versions that have not arrived yet.
//
// A stop first cancels each outbound version, as its caller could, and then sets a flag that refuses new ones. It sets the flag only
// while no version is left to cancel. Every label of a stopped order is therefore cancelled, and package shippable needs no further
// rule. If the process dies between two cancellations, the order is not stopped yet, and the caller's repeat continues the work.
//
// An advisory lock orders the flag and the insertion of intents. The trigger label_intents_not_stopped takes it shared, and a stop takes
// it exclusively. A stop holds it only to set the flag, because new orders wait meanwhile.
//
// A return that was ordered before the stop is cancelled only once every outbound label is void. Until then a parcel may have left, and
// its customer would need the return.
package stop

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/fault"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/shippable"
	"waybill/storage/audit"
)

// Service stops and resumes orders. All fields are required.
type Service struct {
	Txn   txn.Runner
	Conns *admission.ConnLimiter

	// Cancel cancels one intent, and voids its label.
	Cancel func(ctx context.Context, callerID string, id uuid.UUID, actor string) (query.Intent, error)
}

// Order names one caller's part of a shop's order. Of Parcel, only the shop and the order's id count.
type Order struct {
	CallerID string
	Parcel   query.Parcel
}

// args are the parameters $1 to $4 of this package's statements.
func (o Order) args(more ...any) []any {
	return append([]any{o.Parcel.Order(), o.Parcel.Shop, o.CallerID, o.Parcel.OrderID}, more...)
}

// State says whether an order is stopped. Its revision is [query.FirstRevision] until the first stop, and rises with each change.
type State struct {
	Stopped  bool
	Revision int64
}

// StoppedSQL returns the condition that the shop's order of an intent i is stopped.
func StoppedSQL(i string) string {
	return fmt.Sprintf(`((
		SELECT s.stopped FROM order_stops AS s
		WHERE s.order_name = coalesce(%[1]s.order_text, %[1]s.order_id::text) AND s.shop = %[1]s.shop AND s.caller_id = %[1]s.caller_id
	) IS TRUE)`, i)
}

// RefusesSQL returns the condition that a stop refuses a new intent i. The trigger label_intents_not_stopped has the same condition.
func RefusesSQL(i string) string {
	return fmt.Sprintf(`CASE WHEN %[2]s THEN %[1]s.cancelled_by IS NULL AND %[1]s.request ->> 'return' IS DISTINCT FROM 'true' ELSE false END`, i, StoppedSQL(i))
}

// stateSQL selects a [State] from the row s of an order, which may not exist.
var stateSQL = fmt.Sprintf(`coalesce(s.stopped, false), coalesce(s.revision, %d)
	FROM (SELECT) AS one LEFT JOIN order_stops AS s ON s.order_name = $1 AND s.shop = $2 AND s.caller_id = $3`, query.FirstRevision)

// Read returns an order's state.
func (s Service) Read(ctx context.Context, o Order) (state State, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	err = s.Txn.ByKey().QueryRow(ctx, `SELECT `+stateSQL, o.args()[:3]...).Scan(&state.Stopped, &state.Revision)
	return state, txn.ReadError("stop", err)
}

// maxRounds bounds how often one request cancels the versions that have arrived during its previous round.
const maxRounds = 10

// Set stops or resumes an order. It is safe to repeat, and must be repeated after [problem.ErrUnavailable]. The error is
// [revise.ErrRevised] if the order is not at a revision that when allows.
//
// voiding is true if a stop still waits for the result of a void. The stop holds, but a repeat may then have a return to cancel.
func (s Service) Set(ctx context.Context, o Order, stopped bool, when revise.Condition) (voiding bool, _ error) {
	ctx = audit.WithDefaultActor(ctx, o.CallerID)
	for range maxRounds {
		p, err := s.round(ctx, o, stopped, when)
		if err != nil || len(p.due) == 0 {
			return p.voiding, err
		}
		for _, id := range p.due {
			if _, err := s.Cancel(ctx, o.CallerID, id, o.CallerID); err != nil && !errors.Is(err, revise.ErrArchived) {
				return false, err
			}
			if err := fault.Point(ctx, "stop", "version_cancelled"); err != nil {
				return false, err
			}
		}
	}
	return false, fmt.Errorf("%w: new versions of the order keep arriving", problem.ErrUnavailable)
}

// progress is an order's state, and what a stop of it has still to do. It is read at one moment, so that no void can end unnoticed.
type progress struct {
	State

	due     []uuid.UUID // the intents to cancel
	voiding bool
}

// round changes the flag, unless an outbound version must be cancelled first.
func (s Service) round(ctx context.Context, o Order, stopped bool, when revise.Condition) (p progress, err error) {
	release, err := s.Conns.Acquire(ctx, o.CallerID)
	if err != nil {
		return progress{}, err
	}
	defer release()
	// A client that disconnects must not interrupt a COMMIT that is waiting for a standby.
	err = s.Txn.InTx(context.WithoutCancel(ctx), "stop", func(ctx context.Context, tx pgx.Tx) (err error) {
		// The order is inspected again after the lock, and once more after the write, because returns depend on the flag.
		for locked := false; ; locked = true {
			switch p, err = inspect(ctx, tx, o, stopped); {
			case err != nil:
				return err
			case !when.Allows(p.Revision, p.Stopped != stopped):
				return revise.ErrRevised
			case p.Stopped == stopped || len(p.due) > 0:
				return nil
			case locked:
				err = write(ctx, tx, o, State{stopped, p.Revision + 1})
			default:
				err = lock(ctx, tx, o)
			}
			if err != nil {
				return err
			}
		}
	})
	return p, err
}

// ofOrder is the condition that a row belongs to the order and its caller.
const ofOrder = `(order_id = $4 OR order_text = $1 AND shop = $2) AND caller_id || '' = $3`

// dueSQL lists the intents that a stop s has still to cancel. Earlier versions come first, because cancelling a later one would make
// an earlier label current again. Unfinished ones come next, because they are about to be bought.
var dueSQL = `ARRAY(
	SELECT intent_id FROM label_intents AS i
	WHERE ` + ofOrder + ` AND cancelled_by IS NULL AND ` + shippable.CancelledBy("i") + ` IS NULL AND (
		NOT is_return(intent_id) OR s.stopped AND created_at < s.changed_at
			AND EXISTS (SELECT FROM all_intents WHERE ` + ofOrder + ` AND NOT is_return(intent_id))
			AND NOT EXISTS (SELECT FROM all_labels WHERE ` + ofOrder + ` AND discarded IS NULL AND voided_at IS NULL AND NOT is_return(intent_id))
	)
	ORDER BY label_version, finished_at IS NOT NULL, parcel_no
)`

// inspect reads an order's progress. An order that is being resumed has nothing left to do.
func inspect(ctx context.Context, tx pgx.Tx, o Order, stopping bool) (p progress, err error) {
	if err := tx.QueryRow(ctx, `
		SELECT CASE WHEN $5 THEN `+dueSQL+` END,
			$5 AND (SELECT bool_or(void_state = 'requested' AND discarded IS NULL) FROM labels WHERE `+ofOrder+`) IS TRUE, `+stateSQL,
		o.args(stopping)...).Scan(&p.due, &p.voiding, &p.Stopped, &p.Revision); err != nil {
		return progress{}, fmt.Errorf("reading the order's stop: %w", err)
	}
	return p, nil
}

// lock waits for the transactions that are inserting intents of the order. It soon gives up, and is tried again, because later orders
// queue behind it.
func lock(ctx context.Context, tx pgx.Tx, o Order) error {
	batch := &pgx.Batch{}
	batch.Queue(`SET LOCAL lock_timeout = '250ms'`)
	batch.Queue(`SELECT pg_advisory_xact_lock(43, parcel_lock(NULL, $1))`, o.Parcel.Order())
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return fmt.Errorf("locking the order: %w", err)
	}
	return nil
}

func write(ctx context.Context, tx pgx.Tx, o Order, state State) error {
	if _, err := tx.Exec(ctx, `
		INSERT INTO order_stops (order_name, shop, caller_id, numeric_id, stopped, revision, changed_at, expires_at)
		VALUES ($1, $2, $3, $4, $5, $6, clock_timestamp(), CASE WHEN NOT EXISTS (SELECT FROM all_intents WHERE `+ofOrder+`) THEN now() + $7::interval END)
		ON CONFLICT (order_name, shop, caller_id) DO UPDATE
		SET stopped = excluded.stopped, revision = excluded.revision, changed_at = excluded.changed_at, expires_at = excluded.expires_at`,
		o.args(state.Stopped, state.Revision, unsentLifetime)...); err != nil {
		return fmt.Errorf("writing the order's stop: %w", err)
	}
	action := audit.ResumeOrder
	if state.Stopped {
		action = audit.StopOrder
	}
	return audit.Record(ctx, tx, action, strings.TrimSpace(o.Parcel.Shop+" "+o.Parcel.Order()), "")
}
