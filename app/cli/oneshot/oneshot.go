// Package oneshot opens the database for a command that performs one action and exits.
package oneshot

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/outbox"
)

// WithPool calls do with a connection pool, and then closes the pool.
func WithPool(p *command.Process, db service.Database, do func(*pgxpool.Pool) error) error {
	pool, err := db.ForCommand().Open(p.Ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	return do(pool)
}

// WithOutbox calls do with an outbox, and then closes the outbox. It sets the logger, metrics and clock of cfg.
func WithOutbox(p *command.Process, db service.Database, cfg outbox.Config, do func(*outbox.Outbox) error) error {
	logger, err := service.NewLogger("warn", p.Stderr)
	if err != nil {
		return err
	}
	cfg.Logger, cfg.Metrics, cfg.Now = logger, outbox.NewMetrics(prometheus.NewRegistry()), p.Now
	return WithPool(p, db, func(pool *pgxpool.Pool) error {
		alive := context.WithoutCancel(p.Ctx)
		box, err := outbox.New(alive, pool, cfg)
		if err != nil {
			return err
		}
		return errors.Join(do(box), box.Close(alive))
	})
}
