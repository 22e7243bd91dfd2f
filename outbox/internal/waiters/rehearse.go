package waiters

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"
)

// Rehearse connects and listens as a Hub does, and disconnects as soon as that has succeeded.
func Rehearse(ctx context.Context, db *pgxpool.Pool) error {
	h := New(ctx, Config[struct{}]{DB: db, Logger: zap.NewNop(), Poll: time.Hour})
	defer h.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	failed := make(chan error, 1)
	h.running.Go(func() { failed <- h.listenOnce(ctx, func() {}) })
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case err := <-failed:
			return err
		case <-ticker.C:
			if _, listening := h.Status(); listening {
				return nil
			}
		}
	}
}
