package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/app/httpapi"
	"waybill/app/readiness"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/dbwatch"
	"waybill/internal/service"
	"waybill/internal/tracing/otlp"
	"waybill/migrations"
	"waybill/order"
	"waybill/order/fleet"
	"waybill/order/printing"
	"waybill/order/records"
	"waybill/order/settlement"
	"waybill/order/wave"
	"waybill/outbox"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/storage/archive"
	"waybill/storage/objectstore"
)

// Run serves until it is asked to stop. What lives as long as the process hangs on a context that
// the signal does not end; parts stop in reverse order.
func (c serveCommand) Run(p *command.Process) error {
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if err != nil {
		return fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	logger, err := service.NewLogger(c.LogLevel, p.Stderr)
	if err != nil {
		return err
	}
	defer otlp.Start(p.Ctx, "waybill-api", p.Getenv, logger)()
	defer service.ManageMemory(p.Getenv)()
	if err := c.Storage.Check(p.Getenv); err != nil {
		return err
	}
	if c.tlsConfig, err = c.TLS.Config(logger, p.Now); err != nil {
		return err
	}
	return c.Start(p.Ctx, c.Database, c.AdminAddr, logger, func(admin *service.Admin) error {
		return c.serve(p, admin, carriers, logger)
	})
}

// serve runs once the database is reachable.
func (c serveCommand) serve(
	p *command.Process, admin *service.Admin, carriers *catalog.Catalog, logger *zap.Logger,
) (err error) {
	alive := context.WithoutCancel(p.Ctx)
	if c.Database, err = c.DetectPooler(p.Ctx); err != nil {
		return err
	}
	pool, err := c.Open(p.Ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	if err := migrations.Check(p.Ctx, pool); err != nil {
		return fmt.Errorf("checking the database's schema: %w", err)
	}
	registry := prometheus.NewRegistry()
	service.RegisterProcess(registry, map[string]*pgxpool.Pool{"api": pool})
	stores, err := objectstore.Start(p.Ctx, objectstore.Config{
		DB: pool, Now: p.Now, URL: c.Storage.DocumentStore, Getenv: p.Getenv, Logger: logger.Named("storage"), Registry: registry,
	})
	if err != nil {
		return err
	}
	registry.MustRegister(dbwatch.New(pool, p.Now))
	member, err := fleet.Join(p.Ctx, fleet.Config{
		DB: pool, Program: fleet.API, Carriers: carriers, DocumentStore: c.Storage.DocumentStore, Registry: registry, Logger: logger,
	})
	if err != nil {
		return err
	}
	defer member.Leave(alive)
	probe, err := readiness.New(p.Ctx, readiness.Config{DB: pool, Process: member.ID(), Needs: readiness.API, Logger: logger})
	if err != nil {
		return err
	}
	defer probe.Close()
	box, err := outbox.New(alive, pool, outbox.Config{
		Objects:    stores,
		KeyTTL:     c.KeyTTL,
		Listen:     !c.ThroughPooler(),
		AcceptWait: c.AcceptWait,
		MaxBatch:   c.MaxBatch,
		Flushers:   c.Flushers,
		Logger:     logger.Named("outbox"),
		Metrics:    outbox.NewMetrics(registry),
		Now:        p.Now,

		WitnessCommits: true,
	})
	if err != nil {
		return fmt.Errorf("starting the outbox: %w", err)
	}
	defer func() {
		closing, cancel := context.WithTimeout(alive, stopTimeout)
		defer cancel()
		err = errors.Join(err, box.Close(closing))
	}()
	registry.MustRegister(store.New(pool).Collector(), archive.ReadFailures)
	// The finance routes and the console's lists have their own pool. Package connlimit limits their reads from the main pool.
	reports, err := pgxpool.NewWithConfig(p.Ctx, c.ReportPoolConfig(pool))
	if err != nil {
		return fmt.Errorf("opening the pool for reports: %w", err)
	}
	defer reports.Close()
	fetches := wave.NewFetches(pool, logger)
	recording, stopRecording := context.WithCancel(alive)
	var recorder sync.WaitGroup
	recorder.Go(func() { fetches.Run(recording) })
	defer recorder.Wait()
	defer stopRecording()
	cfg := httpapi.Config{
		Books: books.Books{
			DB: reports, Evaluator: &evaluate.Service{Config: pool.Config().ConnConfig}, Turns: books.NewTurns(reports), Now: p.Now,
		},
		Settler: settlement.Settler{Outbox: box, Carriers: member.Carriers},
		Printer: printing.New(pool, box.Documents.Files),
		Core: apicore.New(p.Ctx, apicore.Config{
			Outbox:     records.ReadOnly(box),
			Orders:     &order.Service{Outbox: box, Carriers: member.Carriers, Logger: logger, Now: p.Now},
			Keys:       caller.New(pool, p.Now),
			Carriers:   member.Carriers,
			Fetches:    fetches,
			CallerRate: c.CallerRate,
			MaxWaiting: c.MaxWaiting,
			Ready:      service.NewReadiness(probe.Check, p.Now),
			Registry:   registry,
			Logger:     logger,
			Now:        p.Now,
		}),
	}
	return c.listen(p, admin, cfg, func(s *http.Server) (func(), error) { return c.mountConsole(p, pool, reports, cfg, s) })
}
