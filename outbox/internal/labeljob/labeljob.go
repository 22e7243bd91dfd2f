// Package labeljob holds what void, document, manifest, search, tracking and recovery jobs share. A row says whether work
// is due, so these jobs may be missing, repeated or late.
//
// To add a kind, declare its arguments and its row in the table of package jobs, and register its worker in
// app/worker/river.go. The worker calls [Config.Permit] before its request, and uses the returned context. It stores
// its failures in its own row, limits them with a loop.Retries, and counts one only if [Permit.Counts] says so.
package labeljob

import (
	"context"
	"errors"
	"time"
	"uuid"

	"github.com/riverqueue/river/rivertype"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
)

// Config connects a job's worker to its process.
type Config struct {
	// Permit asks the dispatcher to send a request. The request must use the returned context. If the job
	// has to wait, the error is its result.
	Permit func(context.Context, Request) (context.Context, Permit, error)

	Logger *zap.Logger
	Now    func() time.Time
}

// Request is a job that wants to call the account that sold its label.
type Request struct {
	Job     *rivertype.JobRow
	Resumed jobs.Resumed
	Kind    string

	// ID is the job's label or intent. Account is the carrier's name for the account that was called.
	ID               uuid.UUID
	Carrier, Account string

	// Class, Caller and Since are the job's place among those that wait.
	Class  policy.Class
	Caller string
	Since  time.Time

	// Patience is how long the job may be parked before it runs again. If it is not positive, a job that
	// cannot go at once gets ErrBusy.
	Patience time.Duration
}

// ErrBusy means that a job without patience could not go at once.
var ErrBusy = errors.New("the carrier account is busy")

// Recheck is the patience of a job that must notice when it is obsolete, even if its account never returns.
const Recheck = time.Hour

// Attempt returns the number of a job's attempt, counting those before it was parked.
func Attempt(job *rivertype.JobRow, resumed jobs.Resumed) int { return job.Attempt + resumed.Retries }

// Permit allows a job to call a carrier account.
type Permit struct {
	Carrier carrier.Carrier
	Timeout time.Duration

	// Observe updates the account's shared state from the error of a request.
	Observe func(context.Context, error)

	// Limited reports whether the account's request limit has kept one of the adapter's requests back.
	Limited func() bool
}

// RetryAt returns the time of the next attempt: exponential backoff with jitter, up to limit.
func (c Config) RetryAt(attempt int, limit time.Duration) time.Time {
	return c.Now().Add(Backoff(limit).Delay(attempt))
}
