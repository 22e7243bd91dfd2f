package settle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/fault"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// Service applies settlements.
type Service struct {
	txn      txn.Runner
	river    *river.Client[pgx.Tx]
	conns    *admission.ConnLimiter
	complete func(context.Context, pgx.Tx, Decision) error
}

// NewService returns a Service. It calls complete with the intent's key locked, to store a decision like the result of a
// purchase attempt. That function must return ErrNotSettleable if an attempt holds the lease.
func NewService(runner txn.Runner, client *river.Client[pgx.Tx], conns *admission.ConnLimiter, complete func(context.Context, pgx.Tx, Decision) error) Service {
	return Service{txn: runner, river: client, conns: conns, complete: complete}
}

// Decision is a settlement that has passed all checks.
type Decision struct {
	IntentID   uuid.UUID
	Conclusion machine.Conclusion

	// Token and LabelID are created before the transaction, so that a retry recognises its own rows.
	Token, LabelID uuid.UUID

	// Restores is true if LabelID names the intent's own lost label, which becomes its label after all.
	Restores bool

	Account  string
	BoughtAt time.Time
}

// Settle applies a verdict to an intent that needs manual review or is being searched for. It commits the settlement, its
// timeline entry, its key and the warnings of its preview together.
//
// A repeat with the same key returns the first result, even if the intent has changed since. A refusal leaves the key unused.
// With ErrKeyReused, the result names the intent that the key settled. With the zero key, a repeat gets ErrNotSettleable.
func (svc Service) Settle(ctx context.Context, key Key, s Settlement, warnings []string) (settled Result, err error) {
	s = s.withPieces()
	d := Decision{IntentID: s.IntentID, Token: uuid.New(), Account: s.Account}
	if d.Conclusion, err = s.conclusion(); err != nil {
		return settled, err
	}
	if s.Verdict == Bought {
		d.LabelID = uuid.NewV7()
	}
	release, err := svc.conns.Acquire(ctx, key.CallerID)
	if err != nil {
		return settled, fmt.Errorf("settling label intent %s: %w", s.IntentID, err)
	}
	defer release()
	// A client that disconnects must not interrupt a COMMIT that is waiting for a standby.
	err = svc.txn.InTx(context.WithoutCancel(ctx), "settle", func(ctx context.Context, tx pgx.Tx) error {
		settled = Result{Settled{IntentID: s.IntentID, Verdict: s.Verdict, LabelID: d.LabelID}, warnings}
		if err := Lock(ctx, tx, s.IntentID); err != nil {
			return err
		}
		if used, err := key.load(ctx, tx, d.Token, &settled); used || err != nil {
			return err
		}
		if err := fault.Point(ctx, "settle", "key_locked"); err != nil {
			return err
		}
		if err := svc.apply(ctx, tx, s, &d); err != nil {
			return err
		}
		settled.LabelID = d.LabelID
		return key.save(ctx, tx, d.Token, settled)
	})
	if err != nil {
		return settled, fmt.Errorf("settling label intent %s: %w", s.IntentID, err)
	}
	return settled, fault.Point(ctx, "settle", "before_answer")
}

// Lock locks an intent's key. A finished intent's key may have been purged, and then nothing is locked.
func Lock(ctx context.Context, tx pgx.Tx, intentID uuid.UUID) error {
	_, err := tx.Exec(ctx, `
		SELECT FROM label_intents AS i
		JOIN idempotency_keys AS k ON k.caller_id = i.caller_id AND k.idem_key = i.idem_key
		WHERE i.intent_id = $1
		FOR UPDATE OF k`, intentID)
	return err
}

// requireSearch fails unless the intent is being searched for. It is a statement of its own so that a
// role that settles only intents in manual review needs no privilege on the searches.
func requireSearch(ctx context.Context, tx pgx.Tx, intentID uuid.UUID) error {
	var settleable bool
	err := tx.QueryRow(ctx, `SELECT `+query.Settleable+` FROM label_intents AS i WHERE i.intent_id = $1`, intentID).Scan(&settleable)
	if err == nil && !settleable {
		return ErrNotSettleable
	}
	return err
}

// whyMissing returns the error for an intent that is not in label_intents.
func whyMissing(ctx context.Context, tx pgx.Tx, intentID uuid.UUID) error {
	var archived bool
	err := tx.QueryRow(ctx, `SELECT EXISTS (SELECT FROM archived_orders WHERE intent_id = $1)`, intentID).Scan(&archived)
	if archived {
		return ErrNotSettleable
	}
	return cmp.Or(err, problem.ErrNotFound)
}

// decide checks a settlement against the intent, and completes the decision. It reads the intent after its key is
// locked, to see the changes of the lock's previous holder. applied is true if an earlier run of the transaction
// has committed.
func decide(ctx context.Context, tx pgx.Tx, s Settlement, d *Decision) (carrierName string, applied bool, err error) {
	var unchanged, inReview, usedUp bool
	var pieces int
	err = tx.QueryRow(ctx, `
		SELECT
			$3 IN (0, i.attempts), i.settled_by IS NOT DISTINCT FROM 'person',
			EXISTS (SELECT FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND c.lease_token = $2),
			CASE WHEN i.called_with_key THEN `+keyUsedUp("i.intent_id")+` ELSE `+sold("i.intent_id", "true")+` END
				OR `+keyOfOtherRecipient("i.intent_id")+`,
			-- The label is dated at the call, as it is on the carrier's invoice.
			coalesce(i.first_called_at, clock_timestamp()), i.carrier, i.pieces
		FROM label_intents AS i
		WHERE i.intent_id = $1`, s.IntentID, d.Token, s.Attempts).Scan(&unchanged, &inReview, &applied, &usedUp, &d.BoughtAt, &carrierName, &pieces)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return "", false, whyMissing(ctx, tx, s.IntentID)
	case err != nil, applied:
		return "", applied, err
	case !unchanged:
		return "", false, ErrNotSettleable
	case !inReview:
		if err := requireSearch(ctx, tx, s.IntentID); err != nil {
			return "", false, err
		}
	}
	// The carrier key and the preparation are kept unless they are used up, so that a wrong "not bought"
	// is still charged only once.
	d.Conclusion.Renew = usedUp && s.Verdict == TryAgain
	if s.Verdict != Bought {
		return carrierName, false, nil
	}
	if err := checkPieces(s.Label, pieces); err != nil {
		return "", false, err
	}
	return carrierName, false, checkSale(ctx, tx, s, carrierName, d)
}

func (svc Service) apply(ctx context.Context, tx pgx.Tx, s Settlement, d *Decision) error {
	carrierName, applied, err := decide(ctx, tx, s, d)
	if applied || err != nil {
		return err
	}
	if s.Verdict != Bought { // The carrier's portal may lag, so the verdict is no proof.
		if err := RecordRisk(ctx, tx, s.IntentID, ByOperator, 0); err != nil {
			return err
		}
	}
	if err := svc.complete(ctx, tx, *d); err != nil || s.Verdict != TryAgain {
		return err
	}
	if _, err := tx.Exec(ctx, `
		UPDATE label_intents SET deferrals = calls - unbegun, written_off = 0 WHERE intent_id = $1`, s.IntentID); err != nil {
		return fmt.Errorf("resetting the call budget: %w", err)
	}
	return jobs.Insert(ctx, tx, svc.river, []jobs.BuyLabel{{IntentID: s.IntentID, Carrier: carrierName}})
}
