package wave

import (
	"context"
	"fmt"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/internal/columns"
	"waybill/internal/loop"
	"waybill/order/printing"
)

const (
	// flushEvery is the pause after a write, and so the longest that a fetch stays unknown to waves.
	flushEvery = 100 * time.Millisecond

	flushTimeout = 5 * time.Second

	// maxUnwritten is the number of fetches that a process keeps while it cannot write them. It is a minute of the peak load.
	maxUnwritten = 120_000
)

// Fetches records the pieces that applications have fetched through the API. It writes them in batches, so that a download neither
// waits for its record nor fails with it. A process that is killed loses the fetches of its last moment.
type Fetches struct {
	db     *pgxpool.Pool
	logger *zap.Logger
	added  loop.Signal

	mu        sync.Mutex
	unwritten []printing.Piece
	dropped   int
}

// NewFetches returns a recorder that writes nothing until [Fetches.Run] or [Fetches.Flush] is called.
func NewFetches(db *pgxpool.Pool, logger *zap.Logger) *Fetches {
	return &Fetches{db: db, logger: logger, added: loop.NewSignal()}
}

// Add notes that pieces have been fetched. It never blocks on the database.
func (f *Fetches) Add(pieces ...printing.Piece) {
	f.mu.Lock()
	defer f.mu.Unlock()
	kept := min(len(pieces), maxUnwritten-len(f.unwritten))
	f.unwritten, f.dropped = append(f.unwritten, pieces[:kept]...), f.dropped+len(pieces)-kept
	f.added.Raise()
}

// Run writes the fetches until ctx ends, and then writes the rest.
func (f *Fetches) Run(ctx context.Context) {
	for running := true; running; {
		select {
		case <-f.added:
		case <-ctx.Done():
			running = false
		}
		pause := flushEvery
		if err := f.Flush(context.WithoutCancel(ctx)); err != nil {
			f.logger.Warn("downloads are not recorded yet, so a wave may print their labels again", zap.Error(err))
			pause = flushTimeout
		}
		_ = loop.Sleep(ctx, pause) // The next round notices the end of ctx.
	}
}

// Flush writes the fetches that have been added. After an error, it keeps them for the next call.
func (f *Fetches) Flush(ctx context.Context) error {
	f.mu.Lock()
	pieces, dropped := f.unwritten, f.dropped
	f.unwritten, f.dropped = nil, 0
	f.mu.Unlock()
	if dropped > 0 {
		f.logger.Error("downloads could not be recorded, so a wave may print their labels again", zap.Int("pieces", dropped))
	}
	if len(pieces) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	t := columns.Unnest(pieces,
		columns.Of("label_id", "uuid", func(p *printing.Piece) uuid.UUID { return p.LabelID }),
		columns.Of("piece_no", "smallint", func(p *printing.Piece) int { return p.No }))
	// The order keeps two processes from waiting for each other's rows.
	_, err := f.db.Exec(ctx, `
		INSERT INTO piece_fetches (label_id, piece_no) SELECT * FROM `+t.As("t")+` ORDER BY label_id, piece_no ON CONFLICT DO NOTHING`, t.Args()...)
	if err != nil {
		f.Add(pieces...)
		return fmt.Errorf("recording %d downloads: %w", len(pieces), err)
	}
	return nil
}
