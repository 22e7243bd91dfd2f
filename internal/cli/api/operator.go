package api

import (
	"context"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/outbox"
)

// withOutbox runs one operator's action on a database, by a process that ends with it.
func withOutbox(p *command.Process, db service.Database, cfg outbox.Config, do func(*outbox.Outbox) error) error {
	alive := context.WithoutCancel(p.Ctx)
	pool, err := db.Open(p.Ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	logger, err := service.NewLogger("warn", p.Stderr)
	if err != nil {
		return err
	}
	cfg.Logger, cfg.Metrics, cfg.Now = logger, outbox.NewMetrics(prometheus.NewRegistry()), p.Now
	box, err := outbox.New(alive, pool, cfg)
	if err != nil {
		return err
	}
	return errors.Join(do(box), box.Close(alive))
}
