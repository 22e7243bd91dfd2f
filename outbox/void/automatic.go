package void

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/txn"
	"waybill/outbox/shippable"
	"waybill/storage/audit"
)

// Automatic is SQL that is true while a label l waits for a void that only tracking has asked for. Any other request
// gives void_requested_at a new value, and so takes the void over.
var Automatic = `(l.void_state = 'requested' AND ` + shippable.VoidIsAutomatic("l") + `)`

// MayBeAutomatic is SQL that is true if the automatic void of a label l may be requested: it has no void, or has an
// automatic one that was stopped in doubt.
const MayBeAutomatic = `(l.void_state = 'none' OR l.void_state = 'in_doubt' AND EXISTS (
	SELECT FROM carrier_calls AS c
	WHERE c.intent_id = l.intent_id AND c.reason = '` + reasonStopped + `' AND c.recorded_at >= l.void_requested_at OFFSET 0
))`

// RequestAutomatic requests the voids of unused labels, and returns how many it has requested.
func RequestAutomatic(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelIDs []uuid.UUID) (int, error) {
	intents, err := request(audit.WithActor(ctx, accountstate.SystemActor), tx, client, labelIDs,
		`NOT l.held AND `+MayBeAutomatic, "auto_void_after: the carrier shows no scan")
	if err != nil {
		return 0, err
	}
	_, err = tx.Exec(ctx, `
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason) SELECT unnest($1::uuid[]), 'settle', 'void_requested', 'unused'`, intents)
	return len(intents), err
}

// Obstacle is why an automatic void must not be sent, or is empty. It is stored as the reason in the timeline.
type Obstacle string

// The obstacles that this package tells apart. Any other is a sign that the parcel may travel, such as a hold.
const (
	Scanned   Obstacle = "scanned"
	ShownVoid Obstacle = "label_voided"
	TurnedOff Obstacle = "auto_void_off"
	NotDue    Obstacle = "auto_void_not_due"

	Paused      Obstacle = "account_paused"
	Recovering  Obstacle = "recovery_open"
	NoBudget    Obstacle = "tracking_postponed"
	Unconfirmed Obstacle = "tracking_unclear" // Tracking failed, or did not clearly show an unused label.
)

// Lasting reports whether waiting does not remove the obstacle.
func (o Obstacle) Lasting() bool {
	return o != "" && o != Paused && o != Recovering && o != NoBudget && o != Unconfirmed
}

// Guard supplies the evidence that an automatic or implied void needs before each send.
type Guard interface {
	// Obstacle reads what is stored about a label and its account.
	Obstacle(ctx context.Context, tx pgx.Tx, account string, labelID uuid.UUID) (Obstacle, error)

	// Recheck tracks the label before the deadline, and stores the result. It returns an obstacle only if it got no result.
	Recheck(ctx context.Context, account string, labelID uuid.UUID, repeat bool, deadline time.Time) (Obstacle, error)

	// LookForScan tracks the label before the deadline if its carrier can, even with tracking off, and stores a scan that it
	// finds. A failure of the carrier is not an error.
	LookForScan(ctx context.Context, account string, labelID uuid.UUID, deadline time.Time) error
}

// errChanged means that the void has been decided or taken over since it was loaded.
var errChanged = errors.New("the void has changed")

// clear returns the obstacle to an automatic void. If there is none, it has counted the attempt, which must be sent at once.
func (v *Voider) clear(ctx context.Context, p *pending, deadline time.Time) (obstacle Obstacle, err error) {
	// What is stored may already decide, which saves the tracking request.
	err = v.store.whileUnchanged(ctx, p, func(ctx context.Context, tx pgx.Tx) (err error) {
		obstacle, err = v.guard.Obstacle(ctx, tx, p.carrier, p.labelID)
		return err
	})
	if err != nil || obstacle != "" && obstacle != Unconfirmed {
		return obstacle, err
	}
	if obstacle, err = v.guard.Recheck(ctx, p.carrier, p.labelID, p.reached, deadline); err != nil || obstacle != "" {
		return obstacle, err
	}
	err = v.store.whileUnchanged(ctx, p, func(ctx context.Context, tx pgx.Tx) (err error) {
		if obstacle, err = v.guard.Obstacle(ctx, tx, p.carrier, p.labelID); err != nil || obstacle != "" {
			return err
		}
		_, err = tx.Exec(ctx, `UPDATE labels SET void_sends = coalesce(void_sends, $2::boolean::integer) + 1 WHERE label_id = $1`, p.labelID, p.reached)
		return err
	})
	return obstacle, err
}

// stop ends or postpones an automatic void that has met an obstacle. The void is withdrawn unless an earlier attempt may have
// voided the label, because such a label must not be offered for shipping. The void of a scanned label is always withdrawn,
// because its parcel has already left. A lookup shows a label of several pieces as live although some of them are void.
func (v *Voider) stop(ctx context.Context, p *pending, obstacle Obstacle, seen sighting, counts bool) error {
	result := carrier.VoidResult{State: carrier.VoidUnknown, Code: string(obstacle)}
	switch {
	case p.reached && obstacle == ShownVoid && seen != seenLive:
		return v.store.record(ctx, p, Voided, reasonFound, carrier.VoidResult{State: carrier.Voided})
	case !p.reached || seen == seenLive && !p.request.MultiPiece || obstacle == Scanned:
		return v.store.withdraw(ctx, p, obstacle)
	case obstacle.Lasting() && seen != lookupFailed:
		result.Message = "the automatic void was not repeated, but an earlier attempt may have voided the label"
		return v.store.record(ctx, p, InDoubt, reasonStopped, result)
	default:
		result.Message = "the automatic void waits until it can be checked again"
		return v.fail(ctx, p, result, counts && (obstacle.Lasting() || obstacle == Unconfirmed))
	}
}

// whileUnchanged runs fn with the label locked, so that a hold or another request comes wholly before or after it.
func (s store) whileUnchanged(ctx context.Context, p *pending, fn func(context.Context, pgx.Tx) error) error {
	return s.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var same bool
		if err := tx.QueryRow(ctx, `
			SELECT void_state = 'requested' AND void_requested_at = $2 FROM labels WHERE label_id = $1 FOR NO KEY UPDATE`,
			p.labelID, p.requestedAt).Scan(&same); err != nil {
			return fmt.Errorf("locking label %s: %w", p.labelID, err)
		}
		if !same {
			return errChanged
		}
		return fn(ctx, tx)
	})
}

// withdraw makes the label usable again, and says why in the timeline.
func (s store) withdraw(ctx context.Context, p *pending, obstacle Obstacle) error {
	return s.whileUnchanged(ctx, p, func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			WITH withdrawn AS (
				UPDATE labels SET void_state = 'none', void_requested_at = NULL, void_failures = 0, void_sends = 0, revision = revision + 1
				WHERE label_id = $1
			)
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason) VALUES ($2, 'settle', 'void_withdrawn', $3)`,
			p.labelID, p.intentID, string(obstacle))
		return err
	})
}

// uncount takes back an attempt that the carrier turned away without considering it.
func (s store) uncount(ctx context.Context, p *pending) error {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	_, err := s.txn.DB.Exec(ctx, `UPDATE labels SET void_sends = void_sends - 1 WHERE label_id = $1 AND void_sends > 0`, p.labelID)
	return err
}
