package accountstate

import (
	"cmp"
	"context"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
)

// maxThrottle bounds the effect of one Retry-After on the whole account.
const maxThrottle = time.Hour

// Recorder stores what carriers' responses say about their accounts.
type Recorder struct {
	Store Store

	// PauseAfter is the number of consecutive unreadable success responses that pauses an account.
	PauseAfter int
}

// Record updates an account from the result of a request that was sent age ago, and reports whether it
// may have changed. A sale is stored only if troubled reports that there is a fault to clear.
func (r Recorder) Record(
	ctx context.Context, name string, intentID uuid.UUID, res carrier.Result, age time.Duration, troubled func() bool,
) (bool, error) {
	switch {
	case res.FaultOfService: // The dispatcher holds only that service.
		return false, nil
	case res.Unreadable != nil:
		return true, r.recordUnreadable(ctx, name, intentID, res)
	case res.AccountFault != "" || res.RetryAfter > 0 && !res.AboutOrder && res.Outcome != carrier.Unknown:
		return true, r.recordFault(ctx, name, intentID, res)
	case res.Outcome == carrier.Bought && troubled():
		// A purchase that was already in flight when a fault or throttle began does not show that it has ended.
		return r.Store.exec(ctx, `
			UPDATE carrier_accounts
			SET unreadable_run = 0, throttled_at = CASE WHEN throttled_until > now() THEN throttled_at END, fault_intent_id = NULL, `+clearFault+`
			WHERE carrier = $1 AND (fault_at IS NULL OR fault_at < now() - make_interval(secs => $2))`, name, age.Seconds())
	default:
		return false, nil
	}
}

func (r Recorder) recordFault(ctx context.Context, name string, intentID uuid.UUID, res carrier.Result) (err error) {
	if res.RetryAfter > 0 || res.AccountFault == carrier.Throttled {
		// Throttles that follow each other without a sale count as one.
		_, err = r.Store.exec(ctx, `
			INSERT INTO carrier_accounts AS a (carrier, throttled_at, throttled_until) VALUES ($1, now(), now() + make_interval(secs => $2))
			ON CONFLICT (carrier) DO UPDATE
			SET throttled_until = greatest(a.throttled_until, excluded.throttled_until),
				throttled_at = coalesce(CASE WHEN a.throttled_until > now() - $3::interval THEN a.throttled_at END, now())`,
			name, min(cmp.Or(res.RetryAfter, time.Second), maxThrottle).Seconds(), policy.ShortThrottle)
	}
	if err != nil || res.AccountFault != carrier.OutOfFunds && res.AccountFault != carrier.BadCredentials {
		return err
	}
	// A continuing fault keeps its start and trial times, so failing lookups cannot prevent recovery.
	_, err = r.Store.exec(ctx, `
		INSERT INTO carrier_accounts AS a (carrier, fault, fault_code, fault_at, trial_at, fault_intent_id)
		VALUES ($1, $2, $3, now(), now() + make_interval(secs => $4), CASE WHEN $5 THEN $6::uuid END)
		ON CONFLICT (carrier) DO UPDATE
		SET fault = $2, fault_code = $3, fault_at = coalesce(a.fault_at, now()), trial_at = coalesce(a.trial_at, excluded.trial_at),
			fault_intent_id = CASE WHEN coalesce(a.fault_intent_id = $6, a.fault IS NULL) THEN excluded.fault_intent_id END`,
		name, string(res.AccountFault), carrier.Sanitise(res.Code), policy.TrialEvery.Seconds(), res.FaultMayBeOrder, intentID)
	return err
}

// FaultEndedSQL is true if only one order has met the fault of an account a, and that order has ended.
const FaultEndedSQL = `(a.fault IS NOT NULL AND a.fault_intent_id IS NOT NULL
	AND coalesce((SELECT finished_at IS NOT NULL FROM label_intents WHERE intent_id = a.fault_intent_id), true))`

// ClearEnded clears a fault that has ended with its order. It remembers the order, so that a second one confirms the fault.
func (r Recorder) ClearEnded(ctx context.Context, name string) error {
	_, err := r.Store.exec(ctx, `UPDATE carrier_accounts AS a SET `+clearFault+` WHERE carrier = $1 AND `+FaultEndedSQL, name)
	return err
}
