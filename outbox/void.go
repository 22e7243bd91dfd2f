package outbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/txn"
)

// The states of a label's void.
const (
	VoidNone      = "none"
	VoidRequested = "requested" // the carrier is being asked
	VoidVoided    = "voided"
	VoidRefused   = "refused"
	VoidInDoubt   = "in_doubt" // the carrier has not said for days what became of it
)

// What is written down of a call to void a label.
const (
	voidAnswered Reason = "void_answered"
	voidUnknown  Reason = "void_outcome_unknown"
	voidGivenUp  Reason = "void_given_up"
	voidTooLate  Reason = "void_asked_too_late"
	voidFound    Reason = "void_found_by_lookup"
)

// voidPatience is for how long a carrier is asked that does not say what became of the void. Whoever
// asks for the void again after that, has it asked again.
const voidPatience = 3 * 24 * time.Hour

// longestVoidWait caps the wait between two tries.
const longestVoidWait = time.Hour

// Voider works the jobs that void labels. Any number may run at once.
type Voider struct {
	river.WorkerDefaults[VoidLabel]
	labelWorker
}

// NewVoider makes a Voider for the carriers it knows, by name. Jobs of other carriers wait.
func (o *Outbox) NewVoider(accounts map[string]Account) *Voider {
	return &Voider{labelWorker: labelWorker{outbox: o, accounts: accounts, logger: o.cfg.Logger.Named("voider")}}
}

// NextRetry waits twice as long each time, up to an hour.
func (v *Voider) NextRetry(job *river.Job[VoidLabel]) time.Time {
	return v.retryAt(job.Attempt, longestVoidWait)
}

// Work asks the carrier once, and writes down what it says.
func (v *Voider) Work(ctx context.Context, job *river.Job[VoidLabel]) error {
	wanted, err := v.outbox.voidWanted(ctx, job.Args.LabelID)
	if err != nil || wanted == nil {
		return err
	}
	if wanted.overdue {
		// Before anything that is waited for: what the configuration no longer names may never come back.
		return v.giveUp(ctx, *wanted, job.Args)
	}
	if wanted.tooLate {
		return v.outbox.endVoid(ctx, *wanted, VoidRefused, voidTooLate, carrier.VoidResult{
			State: carrier.VoidRefused, Message: "asked for too long after the purchase: the number may be another parcel's by now",
		})
	}
	account, err := v.account(job.Args.LabelID, job.Args.Carrier, wanted.account)
	if err != nil {
		return err
	}
	ctx, done, err := v.outbox.admitRequest(ctx, account)
	if err != nil {
		return err
	}
	defer done()
	// One time-out for both: what is left of the job's is for writing down.
	asking, cancel := context.WithTimeout(ctx, account.Timeout)
	defer cancel()
	if (job.Attempt > 1 || wanted.asked) && shownAsVoid(asking, account, *wanted) {
		return v.outbox.endVoid(ctx, *wanted, VoidVoided, voidFound, carrier.VoidResult{State: carrier.Voided})
	}
	_, span := tracing.Call(tracing.Resume(ctx, wanted.traceParent), "carrier void")
	result, err := callVoid(asking, account.Carrier, wanted.request)
	span.Failed(result.State != carrier.Voided).End()
	if err != nil {
		return err
	}
	v.outbox.tracker(account).ObserveError(ctx, &carrier.AccountError{Fault: result.AccountFault, Code: result.Code, RetryAfter: result.RetryAfter})
	return v.conclude(ctx, *wanted, result)
}

// shownAsVoid looks before the carrier is asked again: an earlier call may have done it, and a carrier need not
// say "already" in words that its adapter knows.
func shownAsVoid(ctx context.Context, account Account, wanted wantedVoid) bool {
	if account.Carrier.Capabilities().Lookup == nil {
		return false
	}
	// Half of the time at most: a look-up that hangs must not keep the void itself from being sent.
	ctx, cancel := context.WithTimeout(ctx, account.Timeout/2)
	defer cancel()
	found, err := account.Carrier.Find(ctx, wanted.query)
	return err == nil && slices.ContainsFunc(found, func(l carrier.Label) bool {
		return l.Voided && l.ID == wanted.request.LabelID
	})
}

// giveUp leaves the void to a person, or to whoever asks for it again.
func (v *Voider) giveUp(ctx context.Context, wanted wantedVoid, args VoidLabel) error {
	v.logger.Warn("the carrier has not confirmed the void; it needs manual review",
		zap.Stringer("label_id", args.LabelID), zap.String("carrier", args.Carrier))
	return v.outbox.endVoid(ctx, wanted, VoidInDoubt, voidGivenUp, carrier.VoidResult{State: carrier.VoidUnknown})
}

// callVoid is the call itself. Whatever is no clear answer may be asked again.
func callVoid(ctx context.Context, c carrier.Carrier, r carrier.VoidRequest) (carrier.VoidResult, error) {
	if err := fault.Point(ctx, "void", "before_send"); err != nil {
		return carrier.VoidResult{}, err
	}
	result := c.Void(ctx, r)
	return result, fault.Point(ctx, "void", "after_answer")
}

// conclude writes down what the carrier said; without a clear word the job comes again.
func (v *Voider) conclude(ctx context.Context, wanted wantedVoid, result carrier.VoidResult) error {
	switch result.State {
	case carrier.Voided:
		return v.outbox.endVoid(ctx, wanted, VoidVoided, voidAnswered, result)
	case carrier.VoidRefused:
		return v.outbox.endVoid(ctx, wanted, VoidRefused, voidAnswered, result)
	default:
		err := v.outbox.endVoid(ctx, wanted, VoidRequested, voidUnknown, result)
		return errors.Join(err, fmt.Errorf("voiding label %s: the carrier does not say what became of it (%q)",
			wanted.labelID, carrier.Sanitise(result.Code)))
	}
}

// wantedVoid is a label that is to be voided.
type wantedVoid struct {
	labelID, intentID    uuid.UUID
	account, traceParent string
	request              carrier.VoidRequest
	query                carrier.Query

	// overdue: the carrier has been asked for long enough.
	overdue bool

	// tooLate: it was asked for when the carrier's id may have named another label already.
	tooLate bool

	// asked: the carrier was asked before, by another job perhaps: one that was lost, or gave up.
	asked bool
}

// voidWanted returns nil if no void of the label is asked for, or the label is not there.
func (o *Outbox) voidWanted(ctx context.Context, labelID uuid.UUID) (*wantedVoid, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	w := wantedVoid{labelID: labelID}
	var owner slot
	err := o.db.QueryRow(ctx, `
		SELECT
			l.intent_id, l.caller_id, l.created_by_key, l.account, l.carrier_label_id, l.reference,
			coalesce(i.remote_id, ''), l.void_requested_at < now() - make_interval(secs => $2),
			l.void_requested_at > `+soldBy+` + make_interval(secs => $3),
			EXISTS (SELECT 1 FROM carrier_calls AS c WHERE c.intent_id = l.intent_id AND c.kind = 'void'),
			greatest(now() - l.bought_at, '1 microsecond'), coalesce(i.trace_parent, '')
		FROM labels AS l
		JOIN label_intents AS i USING (intent_id)
		WHERE l.label_id = $1 AND l.void_state = 'requested'`, labelID, voidPatience.Seconds(), numberKept.Seconds()).Scan(
		&w.intentID, &owner.caller, &owner.key, &w.account, &w.request.LabelID, &w.query.Reference,
		&w.query.RemoteID, &w.overdue, &w.tooLate, &w.asked, &w.request.Age, &w.traceParent)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, txn.ReadError("label", err)
	}
	w.request.CarrierKey = voidKey(owner)
	return &w, nil
}

// voidEvents are what callers' endpoints hear of the ends of a void.
var voidEvents = map[string]EventType{
	VoidVoided: LabelVoided, VoidRefused: VoidWasRefused, VoidInDoubt: VoidIsInDoubt,
}

// endVoid writes down what a call came to, in one transaction: the label's new state, if it has one, and
// the evidence. A word that comes when another call has decided changes nothing, but that the label is
// void stands against any other word.
func (o *Outbox) endVoid(
	ctx context.Context, w wantedVoid, state string, reason Reason, result carrier.VoidResult,
) error {
	code, message := carrier.Sanitise(result.Code), carrier.Sanitise(result.Message)
	err := o.txn.InTx(ctx, "void", func(ctx context.Context, tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			UPDATE labels
			SET void_state = $2, void_code = $3, void_message = $4, revision = revision + 1,
				voided_at = CASE WHEN $2 = 'voided' THEN clock_timestamp() END
			WHERE label_id = $1 AND void_state <> $2
				AND (void_state = 'requested' OR ($2 = 'voided' AND void_state <> 'none'))`,
			w.labelID, state, code, message)
		if err != nil {
			return fmt.Errorf("writing the label: %w", err)
		}
		if tag.RowsAffected() == 0 && state != VoidRequested {
			return nil // decided before, perhaps by this very transaction, whose answer was lost
		}
		_, err = tx.Exec(ctx, `
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_code, carrier_message)
			VALUES ($1, 'void', $2, $3, $4, $5)`, w.intentID, string(result.State), string(reason), code, message)
		if err != nil || state == VoidRequested {
			return err
		}
		return events.Publish(ctx, tx, o.river, []uuid.UUID{w.intentID}, []string{string(voidEvents[state])})
	})
	if err != nil {
		return fmt.Errorf("writing down the void of label %s: %w", w.labelID, err)
	}
	return nil
}
