package dispatch

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/internal/monitor"
	"waybill/outbox/internal/dispatch/policy"
)

const (
	// Failures without a sale are logged once they span failingAfter, because one or two orders never trip the breaker.
	failingAfter = 2 * time.Second

	// failureLasts is how long a worker trusts its own last failure more than the sales of other workers.
	failureLasts = time.Minute
)

// statusLog logs when an account stops selling, and when it sells again. It has no effect on dispatching.
type statusLog struct {
	log *monitor.Log

	mu       sync.Mutex
	failures failureRun

	// soldFrom is when the latest call that sold a label was sent.
	soldFrom time.Time
}

// failureRun describes this process's failed purchases since its last sale. It omits the carrier's message, which may
// quote an address.
type failureRun struct {
	first, last          time.Time
	code, transportError string
	unreported           bool
}

func newStatusLog(logger *zap.Logger, account string) *statusLog {
	logger = logger.With(zap.String("carrier", account))
	return &statusLog{log: monitor.NewLog(logger, "the account is not selling", "the account is selling again")}
}

// observe notes the result of an attempt.
func (l *statusLog) observe(r Report, v policy.Verdict, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch f := &l.failures; {
	case v == policy.Sold:
		*f = failureRun{code: f.code, transportError: f.transportError} // The account may count as down for another round.
		if r.SentAt.After(l.soldFrom) {
			l.soldFrom = r.SentAt
		}
	case v >= policy.Failed && !r.SentAt.IsZero() && r.SentAt.Before(l.soldFrom):
		// A later call has sold a label. Such slow failures are all that a stopping worker has left.
	case v >= policy.Failed || r.Result.AccountFault != "":
		if f.first.IsZero() {
			f.first = now
		}
		f.last, f.code, f.transportError = now, r.Result.Code, r.Result.TransportError
		f.unreported = v >= policy.Failed && now.Sub(f.first) >= failingAfter
	}
}

// report takes the account's state in each round. An account that has failed and has had no order since is reported
// neither as failing nor as selling.
func (l *statusLog) report(s *state, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f, reason := l.failures, s.Standing(s.now).Reason
	l.failures.unreported = false
	if reason == policy.CarrierDown && !s.InOutage(s.now) {
		reason = ""
	}
	if reason == "" && f.unreported {
		reason = policy.CarrierDown
	}
	switch {
	case reason == policy.Paused: // No failure has caused it.
		l.log.Report(errors.New(string(reason)), zap.String("reason", string(reason)))
	case reason != "":
		causes := slices.DeleteFunc([]string{string(reason), f.code, f.transportError}, func(cause string) bool { return cause == "" })
		l.log.Report(errors.New(strings.Join(causes, ": ")), zap.String("reason", string(reason)))
	case s.RefusedServices(s.now) != "":
		l.log.Report(errors.New(s.Health(s.now).Cause), zap.String("reason", string(policy.ServiceRefused)))
	case s.Failures == 0 && !s.Tripped(s.now) && now.Sub(f.last) > failureLasts:
		l.failures = failureRun{}
		l.log.Report(nil)
	}
}
