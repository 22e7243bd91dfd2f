package reconcile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/cli/oneshot"
	"waybill/internal/finance"
	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/outbox"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
)

type databaseFlags struct {
	URL string `name:"database-url" env:"DATABASE_URL" placeholder:"postgres://USER:PASSWORD@HOST/NAME" help:"The Postgres primary. Runs use temporary tables, so a replica or a pooler in transaction mode does not work."`
}

func (d databaseFlags) config() (*pgx.ConnConfig, error) {
	if d.URL == "" {
		return nil, usageError(errors.New("DATABASE_URL is not set: use postgres://USER:PASSWORD@HOST/NAME"))
	}
	// The URL may have the services' pool settings.
	pool, err := (service.Database{DatabaseURL: d.URL}).PoolConfig()
	if err != nil {
		return nil, usageError(err)
	}
	return pool.ConnConfig, nil
}

func (d databaseFlags) withStore(ctx context.Context, do func(*store.Store) error) error {
	return d.withBooks(ctx, func(b finance.Books) error { return do(store.New(b.DB)) })
}

func (d databaseFlags) withBooks(ctx context.Context, do func(finance.Books) error) error {
	config, err := d.config()
	if err != nil {
		return err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return fmt.Errorf("connecting to the database: %w", err)
	}
	defer func() { _ = conn.Close(ctx) }()
	return do(finance.Books{DB: conn, Evaluator: &evaluate.Service{Config: config}, Now: time.Now})
}

// settler returns a function that settles an intent through the outbox. Settlements are rare, so
// each opens its own.
func (d databaseFlags) settler(keyTTL time.Duration, stderr io.Writer) func(context.Context, outbox.Settlement) error {
	return func(ctx context.Context, s outbox.Settlement) error {
		p := &command.Process{Ctx: ctx, Stderr: stderr, Now: time.Now}
		return oneshot.WithOutbox(p, service.Database{DatabaseURL: d.URL}, outbox.Config{KeyTTL: keyTTL}, func(box *outbox.Outbox) error {
			return box.Settle(ctx, s)
		})
	}
}
