package webhook

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"go.uber.org/zap"

	"waybill/internal/monitor"
)

const (
	// longestRest caps the backoff of a failing endpoint, and so the time until its recovery is noticed.
	longestRest = time.Minute

	// recoveryTime is how long after a failure the events are still chosen instead of taken in order. The oldest events
	// may be the ones that the receiver refuses, so a batch of them would end the recovery.
	recoveryTime = 10 * time.Second

	// A probe may have one event for each restPerProbe of the rest before it, so a receiver that stays down gets about as
	// many requests a minute as during the first, short rests.
	restPerProbe = 7500 * time.Millisecond
	largestProbe = int(longestRest / restPerProbe)
)

// health is what a worker remembers of an endpoint's failures. Only the job that has entered the endpoint uses it.
type health struct {
	// allowance is the number of new events that the endpoint may still refuse before it gets only probes. It is zero until
	// this worker has seen the endpoint work, so that a restart sends no further batch to a receiver that is down.
	allowance int

	log *monitor.Log
}

func (s *Sender) healthOf(e endpoint) *health {
	stored, known := s.healths.Load(e.id)
	if !known {
		logger := s.cfg.Logger.With(zap.Stringer("endpoint_id", e.id))
		stored = &health{log: monitor.NewLog(logger, "a webhook endpoint is failing", "a webhook endpoint accepts events again")}
		s.healths.Store(e.id, stored)
	}
	h, _ := stored.(*health)
	if e.failures == 0 {
		h.allowance = atOnce
	}
	return h
}

// next takes an endpoint's next batch of about size events, and reports whether there may be more.
func (s *Sender) next(ctx context.Context, e endpoint, size int) (due []delivery, more bool, err error) {
	if e.failures > 0 || e.recovering {
		candidates, err := s.candidates(ctx, e.id)
		if err != nil {
			return nil, false, err
		}
		if e.failures > 0 {
			size = min(size, sizeAfterRest(e, s.healthOf(e).allowance, candidates))
		}
		if due, err := s.takeChosen(ctx, e.id, choose(candidates, size, e.failures)); err != nil || len(due) > 0 {
			return due, true, err
		}
	}
	due, err = s.take(ctx, e.id, size)
	return due, len(due) == size, err
}

// sizeAfterRest returns how many events a failing endpoint gets. While it has an allowance, it gets new events up to that.
// A probe is larger than one event only if events have arrived behind those that failed, because the newest may be refused too.
func sizeAfterRest(e endpoint, allowance int, candidates []candidate) int {
	var newestFailed time.Time
	for _, c := range candidates {
		if c.Failures > 0 {
			newestFailed = later(newestFailed, c.DueSince)
		}
	}
	var untried, arrived int
	for _, c := range candidates {
		if c.Ready && c.Failures == 0 {
			if untried++; c.DueSince.After(newestFailed) {
				arrived++
			}
		}
	}
	probe := min(int(probeRetries.Delay(e.failures-1)/restPerProbe), largestProbe)
	return max(1, min(allowance, untried), min(probe, arrived))
}

// blamesEndpoint reports whether a batch counts as a failure of the endpoint. An event that a working endpoint refuses
// again says nothing new, unless the response means that the receiver is unavailable.
func blamesEndpoint(e endpoint, tries []try) bool {
	return !slices.ContainsFunc(tries, try.accepted) &&
		slices.ContainsFunc(tries, func(t try) bool { return e.failures > 0 || t.failures == 0 || t.answer.suggestsOverload() })
}

// judge stores what a batch shows about its endpoint. The endpoint rests if it has failed or has asked for a pause, and is
// disabled if it is gone. judge reports whether the next batch may be sent at once.
func (s *Sender) judge(ctx context.Context, e endpoint, tries []try) (well bool, err error) {
	var rest time.Duration
	failures, gone := 0, false
	for _, t := range tries {
		gone = gone || t.answer.status == http.StatusGone
		rest = max(rest, t.answer.retryAfter)
	}
	switch h := s.healthOf(e); {
	case blamesEndpoint(e, tries):
		failures, rest = e.failures+1, max(rest, probeRetries.Delay(e.failures))
		h.spend(tries)
		h.log.Report(tries[0].answer.cause())
	case slices.ContainsFunc(tries, try.accepted):
		h.log.Report(nil)
	}
	if gone {
		s.cfg.Logger.Warn("the endpoint returned 410 and was disabled", zap.Stringer("endpoint_id", e.id))
	}
	if well = !gone && rest == 0; well && e.failures == 0 {
		return true, nil
	}
	_, err = s.db.Exec(ctx, `
		UPDATE webhook_endpoints
		SET failures = $2,
			rests_until = clock_timestamp() + make_interval(secs => $3), -- The recovery begins when the rest ends.
			disabled_at = CASE WHEN $4 THEN coalesce(disabled_at, now()) ELSE disabled_at END
		WHERE endpoint_id = $1`, e.id, failures, rest.Seconds(), gone)
	if err != nil {
		return false, fmt.Errorf("storing the state of endpoint %s: %w", e.id, err)
	}
	return well, nil
}

// spend takes a failed batch's new events from the allowance.
func (h *health) spend(tries []try) {
	for _, t := range tries {
		if t.failures == 0 {
			h.allowance--
		}
	}
}

// cause describes a failed request without its URL, which may hold a secret.
func (a answer) cause() error {
	if a.status == 0 {
		return errors.New(string(a.outcome))
	}
	return fmt.Errorf("%s with %d", a.outcome, a.status)
}
