package purchase

import (
	"cmp"
	"context"
	"errors"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
)

// codeNotStored takes the place of the carrier's code in the log of an account that is not selling.
const codeNotStored = "label_not_stored"

// store commits a result. If it has a sale that the database does not store, that sale is reported.
//
// The sale counts against the doubt budget if its order has gone to review instead, and always at a blind account.
// At other accounts, a repeat or a lookup returns the label again.
func (a *Attempt) store(ctx context.Context, result *intent.Result) (intent.Completion, error) {
	report, blind := &a.pass.report, a.pass.Account.blind()
	delivers := result.Conclusion.Label != nil
	s := sale{Attempt: a, result: result, label: cmp.Or(result.Conclusion.Label, report.Result.Label)}
	if report.Verdict == policy.Sold && blind {
		defer a.pass.Permit.Hold(ctx, ticketKey(&a.Lease.IntentID))()
	}
	completion, err := a.cfg.Intents.Complete(ctx, result, a.Deadline, func(err error) { s.tryFailed(ctx, err) })
	inReview := err == nil && delivers && result.Conclusion.Label == nil
	if s.label != nil && (err != nil || inReview) {
		s.reportOnce()
		if report.Verdict == policy.Sold && (inReview || blind) {
			report.Verdict, report.Result.Code = policy.NeedsReview, codeNotStored
		}
	}
	return completion, err
}

// sale follows the tries to store a label.
type sale struct {
	*Attempt

	result *intent.Result
	label  *carrier.Label

	cause           error // of the latest failed try
	reported, noted bool
}

// tryFailed leaves traces of a blind account's label while it is being retried, because the process may be stopped meanwhile.
// The first failure logs its id. If the database still refuses the label after the lease, the timeline gets the label and
// its documents for the order's review, and the label is reported while it can still be stored.
func (s *sale) tryFailed(ctx context.Context, err error) {
	first := s.cause == nil
	if s.cause = err; s.result.Conclusion.Label == nil || !s.pass.Account.blind() || txn.IsDataError(err) {
		return
	}
	if first {
		s.logger.Info("a label that was bought is waiting to be stored", s.fields()...)
	}
	if !s.noted && !errors.Is(err, problem.ErrUnavailable) && s.cfg.Now().After(s.Deadline) {
		s.noted = s.cfg.Intents.NoteUnstored(ctx, s.result) == nil // After an error, the next try does it again.
		s.reportOnce()
	}
}

func (s *sale) reportOnce() {
	if !s.reported {
		s.reported = true
		s.logger.Error("a label that was bought could not be stored", s.fields()...)
		s.cfg.Metrics.Unstored.WithLabelValues(s.Order.Carrier).Inc()
	}
}

// fields include the label's id, because a blind carrier may never report it again.
func (s *sale) fields() []zap.Field {
	return []zap.Field{zap.String("carrier", s.Order.Carrier), zap.String("carrier_label_id", s.label.ID), zap.Error(s.cause)}
}
