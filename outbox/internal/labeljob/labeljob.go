// Package labeljob holds what void, document and search jobs share. A row says whether work is due,
// so these jobs may be lost, repeated or late.
package labeljob

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/carrier"
)

// Config connects a job's worker to its process.
type Config struct {
	// Admit asks to send a request to the account that sold a label. The request must use the returned
	// context. If the job has to wait, the error snoozes it.
	Admit func(ctx context.Context, id uuid.UUID, carrierName, account string) (context.Context, Permit, error)

	Logger *zap.Logger
	Now    func() time.Time
}

// Permit allows a job to call a carrier account until Release is called.
type Permit struct {
	Carrier carrier.Carrier
	Timeout time.Duration
	Release func()

	// Observe updates the account's shared state from the error of a request.
	Observe func(context.Context, error)
}

// RetryAt returns the time of the next attempt: exponential backoff with jitter, up to limit.
func (c Config) RetryAt(attempt int, limit time.Duration) time.Time {
	wait := min(time.Second<<min(attempt, 12), limit)
	return c.Now().Add(wait/2 + rand.N(wait)/2) //nolint:gosec // G404: not a secret.
}
