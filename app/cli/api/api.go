// Package api is the command that serves the HTTP API and administers the database.
package api

import (
	"context"
	"io"
	"time"

	"waybill/internal/command"
)

const description = "Waybill's API accepts orders, and serves the API reference and the console."

// CheckSettings returns the mistake in the environment that would keep the API from starting, if any.
func CheckSettings(ctx context.Context, getenv func(string) string) error {
	return command.Check(ctx, getenv, &serveCommand{})
}

// Run executes the command line and returns the exit status.
func Run(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int {
	p := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr, Now: time.Now}
	return command.Run(p, "api", description, &commands{}, args)
}
