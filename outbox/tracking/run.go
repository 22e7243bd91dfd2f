package tracking

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
	"uuid"

	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/connlimit"
	"waybill/outbox/internal/labeljob"
)

const (
	// runFor is how long a job starts new requests. It bounds the delay of a worker's shutdown.
	runFor = 4 * time.Second

	// askEvery is how long a run collects permits before it uses them, and how long it waits after a refusal.
	askEvery = 100 * time.Millisecond
)

// run is one execution of an account's job. The job is unique, so the run knows all labels whose check is in flight.
// Each request has a goroutine. Only the job's own goroutine uses the database, for many requests at a time.
type run struct {
	*Tracker

	account Account
	window  *window
	ask     labeljob.Request

	// inFlight counts the requests whose response has not been received, and busy holds their labels.
	inFlight  int
	busy      map[uuid.UUID]bool
	responses chan response

	// more is true if a label that is not busy may be due.
	more      bool
	succeeded bool

	// A failed request or a database error stops new requests.
	failed []response
	err    error
}

// grant is a permit for one request, with the context that the request must use.
type grant struct {
	labeljob.Permit

	ctx context.Context
}

// response is the outcome of one request.
type response struct {
	checks []check
	fresh  []carrier.History
	err    error
}

// work sends requests until none is in flight or may start, and returns the job's result.
func (r *run) work(ctx context.Context) error {
	first, err := r.permit(ctx)
	if err != nil {
		return err
	}
	// Parking deletes the job, so another job could check the labels that are in flight.
	r.ask.Patience = 0
	period := runFor
	if deadline, ok := ctx.Deadline(); ok { // The last request needs its whole timeout.
		period = min(period, time.Until(deadline)-first.Timeout) //nolint:forbidigo // Context deadlines use the real clock.
	}
	starting, cancel := context.WithTimeout(ctx, period)
	defer cancel()
	mayStart := func() bool { return r.more && r.err == nil && len(r.failed) == 0 && starting.Err() == nil }
	// All accounts count as one owner, so that together they leave a connection for other work.
	storing := connlimit.With(context.WithoutCancel(ctx), connlimit.Short, "tracking")

	askAgain := r.start(ctx, storing, first)
	for r.inFlight > 0 {
		select {
		case received := <-r.responses:
			r.receive(storing, received)
		case <-askAgain:
		}
		if mayStart() {
			askAgain = r.start(ctx, storing)
		}
	}
	return r.finish(storing)
}

func (r *run) permit(ctx context.Context) (grant, error) {
	ctx, permit, err := r.cfg.Permit(ctx, r.ask)
	return grant{permit, ctx}, err
}

// room returns how many requests may start. While more urgent work needs the machine, tracking sends one at a time.
func (r *run) room() int {
	if r.yielding() {
		r.window.restart()
	}
	return r.window.requests() - r.inFlight
}

// start sends as many requests as the window, the dispatcher and the budget allow. The channel says when to try again
// without waiting for a response.
func (r *run) start(ctx, storing context.Context, grants ...grant) (askAgain <-chan time.Time) {
	for began := r.cfg.Now(); len(grants) < r.room() && askAgain == nil; {
		g, err := r.permit(ctx)
		if err != nil { // If the cause lasts, the job's next run is parked or reports it.
			askAgain = time.After(askEvery)
		} else if grants = append(grants, g); r.cfg.Now().Sub(began) >= askEvery {
			askAgain = time.After(0)
		}
	}
	if len(grants) == 0 {
		return askAgain
	}
	var requests [][]check
	requests, r.err = r.claim(storing, r.account, len(grants), slices.Collect(maps.Keys(r.busy)))
	r.more = len(requests) == len(grants)
	for i, checks := range requests {
		for _, c := range checks {
			r.busy[c.id] = true
		}
		r.inFlight++
		go r.send(grants[i], checks)
	}
	return askAgain
}

func (r *run) send(g grant, checks []check) {
	result := response{checks: checks}
	defer func() {
		if cause := recover(); cause != nil { // River recovers only the job's own goroutine.
			result.err = fmt.Errorf("the adapter panicked: %v", cause)
		}
		r.responses <- result
	}()
	var parcels []carrier.ParcelRef
	for _, c := range checks {
		parcels = append(parcels, c.refs()...)
	}
	ctx, cancel := context.WithTimeout(g.ctx, g.Timeout)
	defer cancel()
	result.fresh, result.err = r.account.track(ctx, parcels)
}

// receive records a response, and all others that have arrived, in one transaction.
func (r *run) receive(ctx context.Context, first response) {
	arrived := []response{first}
	for range len(r.responses) {
		arrived = append(arrived, <-r.responses)
	}
	r.inFlight -= len(arrived)
	var checks []check
	var fresh []carrier.History
	for _, one := range arrived {
		if one.err != nil {
			r.failed = append(r.failed, one)
			continue
		}
		r.window.grow()
		checks, fresh = append(checks, one.checks...), append(fresh, one.fresh...)
	}
	if len(checks) == 0 || r.err != nil {
		return
	}
	for _, c := range checks {
		delete(r.busy, c.id)
	}
	r.succeeded = true
	r.more, r.err = r.record(ctx, r.account, checks, fresh, slices.Collect(maps.Keys(r.busy)))
}

// finish records the failed requests, and returns the job's result.
func (r *run) finish(ctx context.Context) error {
	if len(r.failed) > 0 {
		r.window.shrink(slices.ContainsFunc(r.failed, func(f response) bool { return errors.As(f.err, new(*carrier.AccountError)) }))
		r.err = errors.Join(r.err, r.recordFailure(ctx, r.account, r.failed...))
	}
	switch {
	case r.err != nil || !r.more || !r.succeeded:
		return r.err
	case len(r.failed) > 0:
		return river.JobSnooze(time.Second) // This is the account's first backoff.
	default:
		return river.JobSnooze(0)
	}
}
