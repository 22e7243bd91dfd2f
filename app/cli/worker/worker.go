// Package worker is the command that buys labels and delivers webhooks.
package worker

import (
	"context"
	"io"
	"time"

	"waybill/app/worker"
	"waybill/internal/command"
)

// Run executes the command line and returns the exit status.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	p := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr, Now: time.Now}
	return command.Run(p, "worker",
		"Waybill's worker buys labels and delivers events. At SIGTERM or SIGINT, it finishes the calls that are in flight and exits. "+
			"The help of its command \"work\" lists its settings.", &commands{}, args)
}

// CheckSettings returns the mistake in the environment that would keep a worker from starting, if any.
func CheckSettings(ctx context.Context, getenv func(string) string) error {
	return command.Check(ctx, getenv, &worker.Settings{})
}

// commands is the command line: without a command it works.
type commands struct {
	Work      worker.Settings  `cmd:"" default:"withargs" help:"Buy labels until SIGTERM or SIGINT (the default command)."`
	Documents DocumentCommands `cmd:"" toplevel:"" help:"Manage stored documents."`
	Archive   ArchiveCommands  `cmd:"" toplevel:"" help:"Manage archived history."`
	Carriers  CarrierCommands  `cmd:"" toplevel:"" help:"Check the accounts in carriers.yaml."`
}

// CarrierCommands test accounts against their carriers.
type CarrierCommands struct {
	Check  checkCarriers `cmd:"" help:"Check the credentials of every account without buying. Exits with status 1 if one fails."`
	Verify verifyCarrier `cmd:"" help:"Test the capabilities of an account by buying and voiding one sandbox label, or two from a connector."`
}
