package api

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/app/console"
	"waybill/app/console/session"
	"waybill/app/httpapi"
	"waybill/internal/command"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/outbox/recovery"
	"waybill/reconcile/ingest"
	"waybill/webhook"
)

// mountConsole adds the console to the server if it is enabled. Call stop after the server has shut down.
func (c serveCommand) mountConsole(
	p *command.Process, pool, reports *pgxpool.Pool, cfg httpapi.Config, server *http.Server,
) (stop func(), err error) {
	if !c.Console.Enabled {
		return func() {}, nil
	}
	entries, err := ingest.LoadEntries(c.Carriers)
	if err != nil {
		return nil, fmt.Errorf("configuring the console: %w", err)
	}
	keyring, err := webhook.ParseKeyring(p.Getenv(webhook.KeysVariable))
	if err != nil {
		return nil, fmt.Errorf("configuring the console: %w", err)
	}
	if warning := c.Console.Warning(); warning != "" {
		cfg.Logger.Warn(warning)
	}
	cfg.Settler.Records = records.Store{DB: reports}
	web := console.New(console.Config{
		Settings: c.Console, ClientSecret: p.Getenv("WAYBILL_OIDC_CLIENT_SECRET"),
		Outbox: cfg.Outbox, Orders: cfg.Orders, Settler: cfg.Settler, Keys: cfg.Keys, Carriers: cfg.Carriers,
		Webhooks: webhook.NewEndpoints(reports, keyring),
		Books:    cfg.Books, Entries: entries, KeyTTL: c.KeyTTL, Recovery: recovery.Store{DB: pool},
		Sessions: session.Store{DB: pool}, Lookups: records.Store{DB: pool}, Records: records.Store{DB: reports},
		Waves:  wave.Service{DB: reports, Printer: cfg.Printer},
		Logger: cfg.Logger.Named("console"), Now: p.Now, Registry: cfg.Registry,
	})
	server.Handler = web.Mount(server.Handler)
	ctx, cancel := context.WithCancel(p.Ctx)
	var sweeping sync.WaitGroup
	sweeping.Go(func() { web.Sweep(ctx) })
	return func() {
		cancel()
		sweeping.Wait()
	}, nil
}
