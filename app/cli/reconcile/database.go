package reconcile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/app/cli/oneshot"
	"waybill/internal/command"
	"waybill/internal/dbconn"
	"waybill/internal/service"
	"waybill/outbox"
	"waybill/outbox/settle"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
)

type databaseFlags struct { //nolint:recvcheck // Only kong's hook changes the flags.
	URL string `name:"database-url" env:"DATABASE_URL" placeholder:"postgres://USER:PASSWORD@HOST/NAME" help:"The Postgres primary. Commands that only print stored data also work on a replica."`

	readOnly  bool
	rangeRows int64
}

// AfterApply takes the settings that have no flag from the program.
func (d *databaseFlags) AfterApply(p Program) error {
	d.rangeRows = p.RangeRows
	return nil
}

// forReading returns the settings for a command that writes nothing, and may therefore use a replica.
func (d databaseFlags) forReading() databaseFlags {
	d.readOnly = true
	return d
}

func (d databaseFlags) config() (*pgx.ConnConfig, error) {
	if d.URL == "" {
		return nil, usageError(errors.New("DATABASE_URL is not set: use postgres://USER:PASSWORD@HOST/NAME"))
	}
	db := service.Database{DatabaseURL: d.URL}
	if d.readOnly {
		db = db.ForReading()
	}
	pool, err := db.PoolConfig()
	if err != nil {
		return nil, usageError(err)
	}
	return pool.ConnConfig, nil
}

func (d databaseFlags) withBooks(ctx context.Context, do func(books.Books) error) error {
	config, err := d.config()
	if err != nil {
		return err
	}
	conn, _, err := dbconn.Connect(ctx, config)
	if err != nil {
		return fmt.Errorf("connecting to the database: %w", err)
	}
	defer dbconn.Close(ctx, conn)
	return do(books.Books{DB: conn, Evaluator: &evaluate.Service{Config: config, RangeRows: d.rangeRows}, Now: time.Now})
}

// settler returns a function that settles an intent through the outbox. Settlements are rare, so
// each opens its own.
func (d databaseFlags) settler(keyTTL time.Duration, stderr io.Writer) func(context.Context, settle.Settlement) error {
	return func(ctx context.Context, s settle.Settlement) error {
		p := &command.Process{Ctx: ctx, Stderr: stderr, Now: time.Now}
		return oneshot.WithOutbox(p, service.Database{DatabaseURL: d.URL}, outbox.Config{KeyTTL: keyTTL}, func(box *outbox.Outbox) error {
			_, err := box.Settlements.Settle(ctx, settle.Key{}, s, nil)
			return err
		})
	}
}
