// Package dev is the command that runs the demo, a local stack or a private Postgres server.
package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/alecthomas/kong"

	"waybill/internal/command"
)

// cli is the command line.
type cli struct {
	Demo     demoCmd     `cmd:"" help:"Buy labels through timeouts and crashes, and verify that each is charged once."`
	Postgres postgresCmd `cmd:"" help:"Run a command with a private Postgres server at DATABASE_URL."`
	Run      runCmd      `cmd:"" help:"Run the API, a worker and the simulator in the foreground until Ctrl-C."`
	Tools    toolsCmd    `cmd:"" help:"Install the servers that tests need, if they are missing."`
}

// exitError is an error that only says how to exit: what went wrong was already told.
type exitError struct{ status int }

func (e exitError) Error() string { return fmt.Sprintf("exit status %d", e.status) }

// Main executes the command line and exits. Each subcommand handles signals itself.
func Main() {
	os.Exit(Run(context.Background(), os.Args[1:]))
}

// Run runs one subcommand and returns the exit status.
func Run(ctx context.Context, args []string) int {
	var c cli
	name := cmp.Or(command.Parent(ctx), "dev")
	parser := kong.Must(&c,
		kong.Name(name),
		kong.Description("Tools for working on Waybill."),
		kong.BindTo(ctx, (*context.Context)(nil)),
		command.DurationMapper(),
	)
	if command.Complete(os.Stdout, parser.Model.Node, args) {
		return 0
	}
	chosen, err := parser.Parse(args)
	if err != nil {
		parser.Errorf("%v", err)
		return command.Usage
	}
	err = chosen.Run()
	if exit, ok := errors.AsType[exitError](err); ok {
		return exit.status
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		return 1
	}
	return 0
}
