package purchase

import (
	"context"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/labeljob"
)

const (
	// otherAccountWait postpones a job until the configuration names the label's account again.
	otherAccountWait = time.Minute

	// maxAbsenceWait is the longest that a job is postponed for an account that is not configured.
	maxAbsenceWait = 5 * time.Minute

	// inertWait postpones a job while the database's lineage is in question.
	inertWait = 2 * time.Second
)

// LabelJobs connects the worker of jobs that buy nothing, such as voids and searches, to the dispatcher. name and
// idField are used in its log.
func (s *Service) LabelJobs(name, idField string, accounts map[string]Account) labeljob.Config {
	logger := s.cfg.Logger.Named(name)
	s.serve(accounts)
	permit := func(ctx context.Context, r labeljob.Request) (context.Context, labeljob.Permit, error) {
		if s.cfg.Inert() {
			return ctx, labeljob.Permit{}, river.JobSnooze(inertWait)
		}
		a, known := accounts[r.Carrier]
		if !known {
			return ctx, labeljob.Permit{}, postpone(r, s.absenceWait(r, UnknownAccountWait))
		}
		if r.Account != a.Carrier.Account() {
			logger.Warn("label was sold to another account than the configured one; its job is postponed",
				zap.Stringer(idField, r.ID), zap.String("carrier", r.Carrier))
			return ctx, labeljob.Permit{}, postpone(r, s.absenceWait(r, otherAccountWait))
		}
		return s.requestPermit(ctx, a, r)
	}
	return labeljob.Config{Permit: permit, Logger: logger, Now: s.cfg.Now}
}

// absenceWait lengthens the wait for an account that is not configured to 1% of the work's age, because the account may
// never return. The job's patience caps the increase.
func (s *Service) absenceWait(r labeljob.Request, least time.Duration) time.Duration {
	return max(least, min(s.cfg.Now().Sub(r.Since)/100, maxAbsenceWait, r.Patience))
}

// postpone is the result of a job that can go after a wait, unless that exceeds its patience.
func postpone(r labeljob.Request, wait time.Duration) error {
	if wait > r.Patience {
		return labeljob.ErrBusy
	}
	return river.JobSnooze(wait)
}

// requestPermit asks the dispatcher for a request that buys nothing.
func (s *Service) requestPermit(ctx context.Context, a Account, r labeljob.Request) (context.Context, labeljob.Permit, error) {
	ticket := dispatch.Ticket{
		Key:   dispatch.Key{Kind: r.Kind, ID: r.ID},
		Work:  policy.Work{Need: policy.Request, Class: r.Class, Caller: r.Caller, Since: r.Since},
		JobID: r.Job.ID, Retries: max(0, labeljob.Attempt(r.Job, r.Resumed)-1), Holder: uuid.New(),
	}
	permit, err := s.cfg.Dispatcher.Permit(ctx, s.Limits(a), ticket, r.Patience)
	switch {
	case err != nil:
		return ctx, labeljob.Permit{}, err
	case permit == nil && r.Patience > 0:
		return ctx, labeljob.Permit{}, dispatch.Parked
	case permit == nil:
		return ctx, labeljob.Permit{}, labeljob.ErrBusy
	}
	limited, err := permit.Reserve(ctx, a.Timeout/4)
	if err != nil {
		return ctx, labeljob.Permit{}, postpone(r, time.Second)
	}
	watched, wasLimited := watchLimiter(limited)
	return watched, labeljob.Permit{Carrier: a.Carrier, Timeout: a.Timeout, Observe: permit.ObserveError, Limited: wasLimited}, nil
}

// watchLimiter returns a context with the request limiter of limited, and a function that reports whether that limiter
// has refused a request. An adapter's result does not say so.
func watchLimiter(limited context.Context) (context.Context, func() bool) {
	var refused atomic.Bool
	return carrier.WithRequestLimiter(limited, func(ctx context.Context) error {
		err := carrier.AwaitRequest(withValuesOf{ctx, limited})
		if err != nil {
			refused.Store(true)
		}
		return err
	}), refused.Load
}

// withValuesOf is a context with the values of another.
type withValuesOf struct {
	context.Context

	values context.Context
}

func (c withValuesOf) Value(key any) any { return c.values.Value(key) }
