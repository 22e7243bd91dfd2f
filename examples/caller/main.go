// Command caller is an example of a fulfilment service that orders labels from its own database transactions.
// Every packed parcel gets one label, at whatever point the program is killed. README.md shows how to
// run it.
package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

const usage = `expected one of these commands:
  setup                          create the tables
  pack ORDER PARCEL              mark a parcel as packed, and request its label
  reprint ORDER PARCEL VERSION   request another version of the parcel's label
  work                           order the requested labels, until interrupted`

// jobSchema is the Postgres schema of this service's River tables.
const jobSchema = "fulfilment_jobs"

//go:embed schema.sql
var schema string

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) //nolint:forbidigo // This is the root context.
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "fulfilment:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return errors.New(usage)
	}
	command, numbers := args[0], make([]int, len(args)-1)
	for i, arg := range args[1:] {
		var err error
		if numbers[i], err = strconv.Atoi(arg); err != nil || numbers[i] < 1 {
			return fmt.Errorf("%q is not a positive integer", arg)
		}
	}

	url := os.Getenv("FULFILMENT_DATABASE_URL")
	if url == "" {
		return errors.New("set FULFILMENT_DATABASE_URL to this service's own database")
	}
	db, err := pgxpool.New(ctx, url)
	if err != nil {
		return err
	}
	defer db.Close()
	jobs, err := river.NewClient(riverpgxv5.New(db), &river.Config{Schema: jobSchema})
	if err != nil {
		return err
	}
	w := warehouse{db: db, jobs: jobs}

	switch {
	case command == "setup" && len(numbers) == 0:
		return setup(ctx, db)
	case command == "pack" && len(numbers) == 2:
		return w.pack(ctx, parcel{orderID: int64(numbers[0]), no: numbers[1]})
	case command == "reprint" && len(numbers) == 3:
		return w.reprint(ctx, parcel{orderID: int64(numbers[0]), no: numbers[1]}, numbers[2])
	case command == "work" && len(numbers) == 0:
		return work(ctx, db)
	default:
		return errors.New(usage)
	}
}

// setup creates the service's tables and River's. It is safe to repeat.
func setup(ctx context.Context, db *pgxpool.Pool) error {
	if _, err := db.Exec(ctx, schema); err != nil {
		return fmt.Errorf("creating the tables: %w", err)
	}
	migrator, err := rivermigrate.New(riverpgxv5.New(db), &rivermigrate.Config{Schema: jobSchema})
	if err != nil {
		return err
	}
	_, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, nil)
	return err
}
