package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/finance"
	"waybill/internal/platform/command"
	"waybill/internal/transport/console"
	"waybill/internal/transport/console/records"
	"waybill/internal/transport/console/session"
	"waybill/internal/transport/httpapi"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/store"
	"waybill/webhook"
)

// consoleConns is the size of the console's own pool, which keeps its lists and imports from taking
// connections that orders need.
const consoleConns = 4

// mountConsole adds the console to the server if it is enabled. Call stop after the server has shut down.
func (c serveCommand) mountConsole(p *command.Process, cfg httpapi.Config, server *http.Server) (stop func(), err error) {
	if !c.Console.Enabled {
		return func() {}, nil
	}
	entries, entriesErr := ingest.LoadEntries(c.Carriers)
	config, err := c.PoolConfig()
	if err := cmp.Or(entriesErr, err); err != nil {
		return nil, fmt.Errorf("configuring the console: %w", err)
	}
	if warning := c.Console.Warning(); warning != "" {
		cfg.Logger.Warn(warning)
	}
	var evaluator *evaluate.Service
	if !c.ThroughPooler() {
		evaluator = &evaluate.Service{Config: config.ConnConfig.Copy()}
		// A page reads few rows, so compiling a query costs more than running it.
		config.ConnConfig.RuntimeParams["jit"] = "off"
	}
	// Optional filters and partial indexes need a plan for the actual parameters.
	config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	config.MaxConns, config.MinConns, config.MinIdleConns = consoleConns, 0, 0
	pool, err := pgxpool.NewWithConfig(p.Ctx, config)
	if err != nil {
		return nil, fmt.Errorf("opening the console's pool: %w", err)
	}
	web := console.New(console.Config{
		Settings: c.Console, ClientSecret: p.Getenv("WAYBILL_OIDC_CLIENT_SECRET"),
		Outbox: cfg.Outbox, Printer: cfg.Printer, Keys: cfg.Keys, Carriers: cfg.Carriers, Webhooks: webhook.NewEndpoints(pool),
		Finance: store.New(pool), Entries: entries, Evaluator: evaluator, KeyTTL: c.KeyTTL,
		Books:    finance.Books{DB: pool, Evaluator: evaluator, Now: p.Now},
		Sessions: session.Store{DB: pool}, Records: records.Store{DB: pool},
		Logger: cfg.Logger.Named("console"), Now: p.Now,
	})
	server.Handler = web.Mount(server.Handler)
	ctx, cancel := context.WithCancel(p.Ctx)
	var sweeping sync.WaitGroup
	sweeping.Go(func() { web.Sweep(ctx) })
	return func() {
		cancel()
		sweeping.Wait()
		pool.Close()
	}, nil
}
