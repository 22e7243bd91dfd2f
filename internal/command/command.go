// Package command is how every command reads its arguments and ends: flags or environment through
// kong, an exit status instead of os.Exit, and nothing global, so that a test can run a whole command.
package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"waybill/internal/osuser"
	"waybill/internal/settingsfile"
)

// Exit statuses that all commands share.
const (
	OK    = 0
	Error = 1
	Usage = 2
)

// Process is what a command may use of the world. A cancelled Ctx asks it to stop.
type Process struct {
	Ctx    context.Context //nolint:containedctx // Commands are methods that kong calls with one argument.
	Getenv func(string) string
	Stdout io.Writer
	Stderr io.Writer
	Now    func() time.Time

	// Account replaces the operating system's user, unless it is nil.
	Account *osuser.Account
}

// exit is thrown where kong would end the process, after --help.
type exit int

// Run parses args into cli, a pointer to a kong grammar, runs the chosen command's Run(*Process) and
// returns the exit status. Mistakes go to Stderr, with what to do.
func Run(p *Process, name, description string, cli any, args []string) (code int) {
	defer func() {
		switch thrown := recover().(type) {
		case nil:
		case exit:
			code = int(thrown)
		default:
			panic(thrown)
		}
	}()
	name = strings.TrimSpace(Parent(p.Ctx) + " " + name)
	env := newEnvironment(p)
	parser, err := newParser(p, name, description, cli, env)
	if err != nil {
		fmt.Fprintf(p.Stderr, "%s: %v\n", name, err)
		return Error
	}
	if Complete(p.Stdout, parser.Model.Node, args) {
		return OK
	}
	chosen, err := parser.Parse(args)
	if err != nil {
		fmt.Fprintf(p.Stderr, "%s: %s\n", name, usageError(err, name, env))
		return Usage
	}
	// Go reads this file at the first TLS connection, which any command may make.
	if err := settingsfile.CheckEnv(p.Getenv, "SSL_CERT_FILE"); err != nil {
		fmt.Fprintf(p.Stderr, "%s: %v\n", name, err)
		return Usage
	}
	if err := chosen.Run(p); err != nil {
		fmt.Fprintf(p.Stderr, "%s: %v\n", name, err)
		return Error
	}
	return OK
}

// Check parses and validates a command line and its environment as [Run] does, but runs nothing.
func Check(ctx context.Context, getenv func(string) string, cli any, args ...string) error {
	p := &Process{Ctx: ctx, Getenv: getenv, Stdout: io.Discard, Stderr: io.Discard}
	parser, err := newParser(p, "", "", cli, newEnvironment(p))
	if err == nil {
		_, err = parser.Parse(args)
	}
	if variable, ok := errors.AsType[variableError](err); ok {
		return variable
	}
	return err
}

// usageError explains why a command line could not be parsed, and points to the help of the command that was meant.
func usageError(err error, name string, env environment) string {
	advice := ""
	if parse, ok := errors.AsType[*kong.ParseError](err); ok && parse.Context.Selected() != nil {
		name = strings.Join(strings.Fields(parse.Context.Selected().FullPath()), " ")
		if strings.HasPrefix(err.Error(), "missing flags") {
			advice = env.missing(parse.Context)
		}
	}
	if variable, ok := errors.AsType[variableError](err); ok {
		return fmt.Sprintf("%v\nSee %s --help.", variable, name)
	}
	return fmt.Sprintf("%v\n%sSee %s --help: it also names the environment variable of each flag.", err, advice, name)
}

func newParser(p *Process, name, description string, cli any, env environment) (*kong.Kong, error) {
	return kong.New(cli,
		kong.Name(name),
		kong.Description(description),
		kong.Vars{"version": Version},
		kong.Embed(&struct {
			Version kong.VersionFlag `help:"Print the version and exit."`
		}{}),
		kong.Writers(p.Stdout, p.Stderr),
		kong.Exit(func(code int) { panic(exit(code)) }),
		kong.UsageOnError(),
		kong.Help(env.printHelp),
		DurationMapper(),
		kong.PostBuild(env.takeNames),
		kong.Resolvers(kong.ResolverFunc(env.resolve)),
		kong.ValueFormatter(env.help),
		kong.PostBuild(func(k *kong.Kong) error {
			if Parent(p.Ctx) != "" { // The waybill binary has these commands at its top level instead.
				k.Model.Children = slices.DeleteFunc(k.Model.Children, func(child *kong.Node) bool { return child.Tag.Has("toplevel") })
			}
			return nil
		}),
	)
}
