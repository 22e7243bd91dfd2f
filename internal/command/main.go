package command

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// Program executes a command line and returns its exit status. Cancelling ctx asks it to stop.
type Program func(ctx context.Context, args []string, getenv func(string) string, stdout, stderr io.Writer) int

// Main runs program as this process and exits. SIGINT and SIGTERM cancel its context.
func Main(program Program) {
	if len(os.Args) < 2 || os.Args[1] != CompleteArg {
		WarnOfUnknownVariables(os.Stderr, os.Environ())
	}
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	code := program(ctx, os.Args[1:], os.Getenv, os.Stdout, os.Stderr)
	cancel()
	os.Exit(code)
}

type parentKey struct{}

// WithParent marks programs run with the returned context as subcommands of the named binary.
func WithParent(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, parentKey{}, name)
}

// Parent returns the name given to [WithParent], or "" for a standalone program.
func Parent(ctx context.Context) string {
	if ctx == nil {
		return ""
	}
	name, _ := ctx.Value(parentKey{}).(string)
	return name
}
