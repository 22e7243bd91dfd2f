package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/groupcommit"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/txn"
)

// deliverBoughtFor is how long a worker keeps trying to store a purchased label.
const deliverBoughtFor = 10 * time.Minute

// deliver stores the conclusion. For a purchased label, it retries while the database is unavailable
// or another attempt holds the intent.
func (a *attempt) deliver(ctx context.Context, concl machine.Conclusion) error {
	labelID, err := uuid.NewV7()
	if err != nil {
		return fmt.Errorf("making a label id: %w", err)
	}
	caps := a.account.Carrier.Capabilities()
	item := &completeItem{
		lease:        a.lease,
		order:        a.order,
		conclusion:   concl,
		jobID:        a.jobID,
		account:      a.account.Carrier.Account(),
		keyed:        a.keyed(caps) && caps.Class(0) == carrier.Keyed,
		began:        a.before.Now,
		earlierUntil: a.before.LastCallUntil,
		boughtAt:     a.before.Now.Add(a.outbox.cfg.Now().Sub(a.told)), // never later than by the database's clock
		labelID:      labelID,
		choices:      a.quoted,
		relocation:   a.relocation,
	}
	item.staged = item.files()
	a.outbox.documents.Stage(ctx, item.staged, a.timeLeft())
	if a.plan.Step != machine.CallStep {
		item.call = a.lastCall
	}
	patience := a.deadline.Sub(a.outbox.cfg.Now())
	if concl.Label != nil {
		patience = max(patience, deliverBoughtFor)
	}
	_, span := tracing.Start(ctx, "commit result")
	result, err := a.offer(ctx, item, patience)
	span.Failed(err != nil).End("waybill.state", string(concl.State), "waybill.reason", string(concl.Reason))
	if err != nil && txn.IsDataError(err) && concl.Label != nil && a.releaseReusedID(ctx, item) {
		result, err = a.offer(ctx, item, patience)
	}
	if err != nil && txn.IsDataError(err) && concl.Label != nil {
		// The label cannot be stored as it is (its id belongs to another intent, say). It was
		// bought all the same, and a person must know.
		item.conclusion = unstorable(concl, err)
		result, err = a.offer(ctx, item, patience)
	}
	if err != nil {
		if concl.Label != nil {
			// Of a blind carrier nobody else will ever say which label it was.
			a.logger.Error("a label that was bought could not be stored: its intent will be in doubt, or find it again",
				zap.String("carrier", a.order.carrier), zap.String("carrier_label_id", concl.Label.ID), zap.Error(err))
		}
		return fmt.Errorf("completing label intent %s: %w", a.lease.intentID, err)
	}
	if err := fault.Point(ctx, "complete", "before_follow_up"); err != nil {
		return err
	}
	return a.followUp(item.conclusion, result)
}

// releaseReusedID reports whether it freed the label's carrier id from an old label.
func (a *attempt) releaseReusedID(ctx context.Context, item *completeItem) (passed bool) {
	sale := labelid.Sale{
		IntentID: item.lease.intentID, Carrier: item.order.carrier, Account: item.account, Label: item.conclusion.Label, At: item.boughtAt,
	}
	err := a.outbox.txn.InTx(ctx, "complete", func(ctx context.Context, tx pgx.Tx) (err error) {
		passed, err = sale.Release(ctx, tx)
		return err
	})
	if err != nil {
		a.logger.Warn("the number of an old label could not be passed on", zap.Error(err))
	}
	return err == nil && passed
}

// errHeld makes offer try again while another attempt holds an intent whose label we have.
var errHeld = errors.New("the intent is held by another attempt")

func (a *attempt) offer(ctx context.Context, item *completeItem, patience time.Duration) (completion, error) {
	pause := backoff.NewExponentialBackOff(
		backoff.WithInitialInterval(100*time.Millisecond),
		backoff.WithMaxInterval(5*time.Second),
		backoff.WithMaxElapsedTime(max(patience, time.Millisecond)),
	)
	var result completion
	err := backoff.Retry(func() (err error) {
		result, err = a.outbox.completing.Do(ctx, *item)
		switch {
		case err == nil:
		case errors.Is(err, groupcommit.ErrClosed), txn.IsDataError(err):
			return backoff.Permanent(err)
		case item.conclusion.Label != nil, errors.Is(err, ErrUnavailable):
			return err // what was bought is not let go, whatever ails the database
		default:
			return backoff.Permanent(err)
		}
		switch {
		case result == lostLease && item.conclusion.Label != nil:
			return errHeld
		default:
			return nil
		}
	}, backoff.WithContext(pause, ctx))
	if errors.Is(err, errHeld) {
		err = nil
	}
	return result, err
}

// reportStored counts a conclusion that an attempt or a search has committed, and logs its label's warning.
func (o *Outbox) reportStored(logger *zap.Logger, carrierName string, concl machine.Conclusion) {
	if l := concl.Label; l != nil && l.Warning != "" {
		logger.Warn("the label lacks something that was ordered", zap.String("carrier", carrierName), zap.String("warning", l.Warning))
		o.cfg.Metrics.warnings.WithLabelValues(carrierName, l.Warning).Inc()
	}
	if concl.State.Final() {
		o.cfg.Metrics.ended.WithLabelValues(carrierName, string(concl.State), string(concl.End)).Inc()
	}
}

// followUp returns the job's result for River.
func (a *attempt) followUp(concl machine.Conclusion, result completion) error {
	if result != stored {
		a.outbox.cfg.Metrics.lostLeases.Inc()
		said := []zap.Field{zap.String("state", string(concl.State)), zap.String("result", string(result))}
		if concl.Label != nil {
			said = append(said, zap.String("carrier_label_id", concl.Label.ID))
		}
		a.logger.Warn("lease was lost; only evidence was written", said...)
		return nil
	}
	if concl.State == Purchased {
		a.outbox.cfg.Metrics.intentToLabel.Observe(a.before.Now.
			Add(a.outbox.cfg.Now().Sub(a.began)).Sub(a.order.createdAt).Seconds())
	}
	a.outbox.reportStored(a.logger, a.order.carrier, concl)
	switch concl.Follow {
	case machine.Stop:
		return nil
	case machine.Later:
		if concl.Deferred && a.before.HasFallback {
			return river.JobSnooze(0) // The dispatcher decides whether the order waits or moves.
		}
		return river.JobSnooze(concl.Delay)
	case machine.Retry:
		return fmt.Errorf("label intent %s: %s", a.lease.intentID, concl.Reason)
	default:
		return fmt.Errorf("label intent %s: unknown follow-up %q", a.lease.intentID, concl.Follow)
	}
}

// unstorable is the conclusion when a label was bought that our tables refuse.
func unstorable(concl machine.Conclusion, err error) machine.Conclusion {
	var pg *pgconn.PgError
	code := "refused"
	if errors.As(err, &pg) {
		code = cmp.Or(pg.ConstraintName, pg.Code)
	}
	return machine.Conclusion{
		State: InDoubt, SettledBy: SettledByPerson, Reason: machine.BoughtOtherwise, Follow: machine.Stop,
		Evidence: []machine.Evidence{{
			Kind: "buy", Outcome: string(carrier.Bought), Reason: machine.BoughtOtherwise, Code: code, Label: concl.Label,
		}},
	}
}
