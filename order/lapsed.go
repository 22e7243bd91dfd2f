package order

import (
	"context"
	"fmt"
	"time"

	"waybill/outbox/accept"
)

// clockSlack exceeds any difference between this process's clock and the database's.
const clockSlack = time.Hour

// prepareLapsed accepts, after a restore, an order that was valid once but is no longer, because its
// label may have been paid for. The order gets a deadline in the past, so it is looked up but never
// bought. The same applies to a valid order if it now skips a choice that may have sold the label.
// In any other case the result is current and refusal, which today's rules gave.
func (s *Service) prepareLapsed(ctx context.Context, r Request, current accept.Submission, refusal error) (accept.Submission, error) {
	refusal = s.warnOfChangedMethod(ctx, r, refusal)
	submission, _, err := s.prepare(r, s.Carriers, rules{lapsed: true})
	if err != nil || refusal == nil && skipped(submission) >= skipped(current) {
		return current, refusal
	}
	switch lost, err := s.Outbox.Orders.MayBeLost(ctx, submission); {
	case err != nil:
		return accept.Submission{}, fmt.Errorf("checking for a recovery: %w", err)
	case !lost:
		return current, refusal
	}
	names := []string{s.Carriers.Name(submission.Carrier)}
	for _, c := range value(submission.Fallbacks).Choices {
		names = append(names, s.Carriers.Name(c.Carrier))
	}
	view, err := s.viewWithFormer(ctx, r.CallerID, names...)
	if err != nil {
		return accept.Submission{}, err
	}
	if submission, _, err = s.prepare(r, view, rules{lapsed: true}); err != nil { // A recovery opens no account to a stranger.
		return current, refusal
	}
	if now := s.Now(); submission.BuyBy.IsZero() || submission.BuyBy.After(now) {
		submission.BuyBy = now.Add(-clockSlack)
	}
	return submission, nil
}

func skipped(s accept.Submission) (n int) {
	for _, c := range value(s.Fallbacks).Choices {
		if c.Skip != "" {
			n++
		}
	}
	return n
}

// lastValidAt returns a time, now at the latest, at which the order's deadline and ship date had not passed.
func (r *labelRequest) lastValidAt(now time.Time) time.Time {
	if !r.BuyBy.IsZero() && r.BuyBy.Before(now) {
		now = r.BuyBy
	}
	// Half a day before the date begins in UTC, it has ended in no time zone.
	if day, err := time.Parse(time.DateOnly, r.ShipDate); err == nil && day.Add(-12*time.Hour).Before(now) {
		now = day.Add(-12 * time.Hour)
	}
	return now
}
