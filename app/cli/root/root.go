// Package root is the waybill binary. It combines the commands of all programs, and adds init, doctor and
// shell completion.
package root

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"waybill/app/cli/api"
	"waybill/app/cli/carriersim"
	"waybill/app/cli/dev"
	"waybill/app/cli/reconcile"
	"waybill/app/cli/worker"
	"waybill/internal/command"
)

// commands is the command line, in the order of its help. Commands without fields are parsed by their own packages.
type commands struct {
	Demo       struct{} `cmd:"" group:"Try Waybill" help:"Buy labels through timeouts and crashes, and verify that each is charged once."`
	Stack      struct{} `cmd:"" group:"Try Waybill" name:"run" help:"Run the API, a worker and the simulator in the foreground, on a private Postgres."`
	Carriersim struct{} `cmd:"" group:"Try Waybill" help:"Run the carrier simulator."`

	Init     initCommand            `cmd:"" group:"Set up" help:"Set up an installation: its configuration, its tables and a first API key."`
	Doctor   doctorCommand          `cmd:"" group:"Set up" help:"Check the installation, and list what remains before going live."`
	Migrate  api.MigrateCommand     `cmd:"" group:"Set up" help:"Create or upgrade the database's tables. Safe to repeat."`
	Carriers worker.CarrierCommands `cmd:"" group:"Set up" help:"Test the accounts in carriers.yaml against their carriers."`
	Keys     api.KeyCommands        `cmd:"" group:"Set up" help:"Create, list and revoke API keys."`
	Webhooks api.WebhookCommands    `cmd:"" group:"Set up" help:"Manage webhook endpoints and Kafka topics."`

	API       struct{} `cmd:"" group:"Run" help:"Accept orders and serve the console: \"waybill api serve\"."`
	Worker    struct{} `cmd:"" group:"Run" help:"Buy labels and deliver events."`
	Reconcile struct{} `cmd:"" group:"Run" help:"Compare carrier invoices with purchased labels, record payments and close months."`

	Accounts  api.AccountCommands     `cmd:"" group:"Operate" help:"List, pause and resume accounts."`
	Intents   api.IntentCommands      `cmd:"" group:"Operate" help:"Settle orders that need review, or erase an order's personal data."`
	Sessions  api.SessionCommands     `cmd:"" group:"Operate" help:"List and end console sessions."`
	Documents worker.DocumentCommands `cmd:"" group:"Operate" help:"Manage where label documents are stored."`
	Archive   worker.ArchiveCommands  `cmd:"" group:"Operate" help:"Move old history to Parquet files, and check them."`
	Recovery  api.RecoveryCommands    `cmd:"" group:"Operate" help:"Recover after restoring the database from a backup."`

	Help         struct{}          `cmd:"" group:"Other" help:"Show the help of a command, as in \"waybill help keys create\"."`
	PrintVersion versionCommand    `cmd:"" group:"Other" name:"version" help:"Print the version."`
	Completion   completionCommand `cmd:"" group:"Other" help:"Print a shell completion script."`
}

var programs = map[string]command.Program{
	"api": api.Run, "worker": worker.Run, "reconcile": reconcile.Run, "carriersim": carriersim.Run,
}

// Run executes the command line and returns the exit status.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	switch {
	case len(args) == 0:
		args = []string{"--help"}
	case args[0] == "help":
		args = slices.Concat(args[1:], []string{"--help"})
	}
	at := 0 // the position of the subcommand
	if args[0] == command.CompleteArg && len(args) > 1 {
		at = 1
	}
	nested := command.WithParent(ctx, "waybill")
	if program, ok := programs[args[at]]; ok {
		return program(nested, slices.Concat(args[:at], args[at+1:]), getenv, stdout, stderr)
	}
	if args[at] == "demo" || args[at] == "run" {
		return dev.Run(nested, args)
	}
	p := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr, Now: time.Now}
	return command.Run(p, "waybill", "Waybill buys each shipping label exactly once.", &commands{}, args)
}

type versionCommand struct{}

// Run prints the version.
func (versionCommand) Run(p *command.Process) error {
	_, err := fmt.Fprintln(p.Stdout, command.Version)
	return err
}
