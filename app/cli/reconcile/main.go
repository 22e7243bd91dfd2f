// Package reconcile is the command line of invoice reconciliation: flags, wiring and exit codes.
package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
	_ "time/tzdata" // The container image has no time zone database.

	"github.com/alecthomas/kong"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/command"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// Exit statuses. Scheduled jobs act on them, so they are part of the contract.
const (
	exitClean    = 0
	exitFindings = 1
	exitUsage    = 2
	exitInput    = 3
	exitInternal = evaluate.ExitFailed
)

type commands struct {
	Nightly  nightlyCommand  `cmd:"" help:"Collect files from all sources, reconcile every carrier and send a summary."`
	Run      runCommand      `cmd:"" help:"Ingest files and reconcile one carrier. Exit status: 0 clean, 1 findings, 2 usage or configuration, 3 input problem, 4 internal error."`
	Findings findingsCommand `cmd:"" help:"List findings and record decisions."`
	Files    filesCommand    `cmd:"" help:"List imported files, and withdraw or restore one."`
	Invoices invoicesCommand `cmd:"" help:"Print invoices with their due dates and remaining balances, as CSV."`
	Payments paymentsCommand `cmd:"" help:"Record, import, list and reverse payments."`
	Prepaid  prepaidCommand  `cmd:"" help:"Print the monthly statement of each prepaid account, as CSV."`
	Disputes disputesCommand `cmd:"" help:"Dispute a charge, create a dispute file, or show the progress of disputes."`
	Credits  creditsCommand  `cmd:"" help:"List, allocate and record the credits that name no label."`
	Close    closeCommand    `cmd:"" help:"Freeze a month's figures. Later changes become adjustments in the next month."`
	Journal  journalCommand  `cmd:"" help:"Print the journal of a closed month as CSV."`
	Months   monthsCommand   `cmd:"" help:"List the closed months, or reopen the latest."`

	exit    exit
	program Program
}

// exit carries the status out of a command, because there are more than other programs have.
type exit struct{ status int }

// AfterApply makes the exit status and the program available to the commands.
func (c *commands) AfterApply(k *kong.Context) error {
	k.Bind(&c.exit, c.program)
	return nil
}

// Program is the reconcile command.
type Program struct {
	// RangeRows is the [evaluate.Request.RangeRows] of every evaluation. Only tests set it, to divide a small
	// reconciliation into many transactions.
	RangeRows int64
	// QuietTime is the [nightly.Night.QuietTime]. Tests leave it at 0, because they read files that they have just written.
	QuietTime time.Duration
}

// Run executes the command with the settings for production, and returns its exit status.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	return Program{QuietTime: 2 * time.Second}.Run(ctx, args, getenv, stdout, stderr)
}

// Run executes the command and returns its exit status.
func (p Program) Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	c := commands{program: p}
	process := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr}
	switch command.Run(process, "reconcile", "Compares carrier invoices with the labels that Waybill bought.", &c, args) {
	case command.OK:
		return c.exit.status
	case command.Usage:
		return exitUsage
	default:
		return cmp.Or(c.exit.status, exitInternal)
	}
}

// statusError is an error with its exit status.
type statusError struct {
	error
	status int
}

func usageError(err error) error { return statusError{err, exitUsage} }

func inputError(err error) error { return statusError{err, exitInput} }

// with sets the status for an error, and returns the error to print.
func (x *exit) with(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	known, _ := errors.AsType[statusError](err)
	x.status = cmp.Or(known.status, exitInternal)
	switch pg, _ := errors.AsType[*pgconn.PgError](err); {
	case ctx.Err() != nil:
		x.status = exitInternal
		return errors.New("the run was interrupted; it is safe to run again")
	case pg != nil && (pg.Code == "42P01" || pg.Code == "42703"): // undefined table or column
		x.status = exitUsage
		return fmt.Errorf("the database schema is out of date; run `waybill migrate`: %w", err)
	case errors.Is(err, audit.ErrNoActor):
		x.status = exitUsage
		return errors.New("no user name was found for the audit log, so give your name with --actor")
	case errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrConflict):
		x.status = exitUsage
	}
	return err
}
