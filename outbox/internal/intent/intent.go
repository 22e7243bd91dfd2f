// Package intent owns an unfinished intent's lease and its record of open calls. A purchase uses three operations:
//
//   - [Store.Claim] takes the lease, plans one step, and records the purchase call if that is the step.
//   - [Store.RecordCall] records the call later under the same lease, after a preparation or a lookup.
//   - [Store.Complete] stores the attempt's result and ends the lease.
//
// Every transaction keeps two rules:
//
//   - An unfinished intent changes only under the row lock of its idempotency key. The key's lease token says
//     which attempt may store a result.
//   - A purchase call is committed as open before it is sent, and only a known outcome closes it.
//
// The package never calls a carrier. Its transactions are retried after a commit whose outcome is unknown, so
// each one recognises the rows that an earlier try has written.
package intent

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/groupcommit"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/storage/document"
)

// Config connects a Store to its database. All fields are required.
type Config struct {
	Txn    txn.Runner
	River  *river.Client[pgx.Tx]
	Leases jobs.Leases

	// KeyTTL is how long a completed idempotency key is kept.
	KeyTTL time.Duration

	// Guard adds a statement that fails a claim's batch if purchases are not allowed on this database server.
	Guard func(*pgx.Batch)

	// Batch configures the group commit of a step.
	Batch func(step string) groupcommit.Config

	Logger *zap.Logger
	Now    func() time.Time
}

// Store changes unfinished intents. Concurrent calls of one operation share a transaction.
type Store struct {
	cfg Config

	claims  *groupcommit.Batcher[ClaimRequest, *Claim]
	calls   *groupcommit.Batcher[*Call, bool]
	results *groupcommit.Batcher[Result, Completion]
}

// MaxDocumentBytes limits the documents in one batch. A label's documents can have several megabytes, and the
// whole batch must commit within the timeout of a transaction.
const MaxDocumentBytes = 4 << 20

// NewStore starts a Store whose transactions run on ctx.
func NewStore(ctx context.Context, cfg Config) *Store {
	s := &Store{cfg: cfg}
	s.claims = groupcommit.New(ctx, cfg.Batch("claim"), s.ClaimBatch)
	s.calls = groupcommit.New(ctx, cfg.Batch("journal"), s.RecordCallBatch)
	complete := cfg.Batch("complete")
	complete.MaxWeight = MaxDocumentBytes
	s.results = groupcommit.NewWeighed(ctx, complete, func(r Result) int { return document.Size(r.Files()) }, s.CompleteBatch)
	return s
}

// QueueDepths returns, by step, a function that counts the items that wait for a group commit.
func (s *Store) QueueDepths() map[string]func() int {
	return map[string]func() int{"claim": s.claims.Depth, "journal": s.calls.Depth, "complete": s.results.Depth}
}

// Close commits the queued items and stops.
func (s *Store) Close(ctx context.Context) error {
	return errors.Join(s.claims.Close(ctx), s.calls.Close(ctx), s.results.Close(ctx))
}
