// Package root is the waybill binary. It dispatches to the other commands and adds init, doctor and
// shell completion.
package root

import (
	"context"
	"io"
	"slices"
	"time"

	"waybill/internal/cli/api"
	"waybill/internal/cli/carriersim"
	"waybill/internal/cli/dev"
	"waybill/internal/cli/reconcile"
	"waybill/internal/cli/worker"
	"waybill/internal/platform/command"
)

// commands is the top-level help. Commands without fields are parsed by their own packages.
type commands struct {
	Demo       struct{}          `cmd:"" help:"Buy labels through timeouts and crashes, and verify that each is charged once."`
	Stack      struct{}          `cmd:"" name:"run" help:"Run the API, a worker and the simulator in the foreground, on a private Postgres."`
	Init       initCommand       `cmd:"" help:"Write a commented starter configuration."`
	Doctor     doctorCommand     `cmd:"" help:"Check the database, the configuration and the carrier credentials."`
	API        struct{}          `cmd:"" help:"Serve the HTTP API; manage the schema, API keys, accounts and webhooks."`
	Worker     struct{}          `cmd:"" help:"Buy labels and deliver webhooks; check carrier accounts."`
	Reconcile  struct{}          `cmd:"" help:"Compare carrier invoices with purchased labels."`
	Carriersim struct{}          `cmd:"" help:"Run the carrier simulator."`
	Completion completionCommand `cmd:"" help:"Print a shell completion script."`
}

var programs = map[string]command.Program{
	"api": api.Run, "worker": worker.Run, "reconcile": reconcile.Run, "carriersim": carriersim.Run,
}

// Run executes the command line and returns the exit status.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	if len(args) == 0 {
		args = []string{"--help"}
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
