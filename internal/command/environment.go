package command

import (
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"waybill/internal/duration"
	"waybill/internal/osuser"
	"waybill/internal/settingsfile"
	"waybill/internal/suggest"
)

// environment supplies the flags that were not given from environment variables.
type environment struct {
	getenv  func(string) string
	account func() osuser.Account

	// names lists each flag's variables, in order of precedence.
	names map[*kong.Value][]string
}

func newEnvironment(p *Process) environment {
	e := environment{getenv: p.Getenv, account: osuser.Current, names: map[*kong.Value][]string{}}
	if p.Account != nil {
		e.account = func() osuser.Account { return *p.Account }
	}
	return e
}

// takeNames removes the variables' names from the model, because kong would read the real environment
// whatever getenv says.
func (e environment) takeNames(k *kong.Kong) error {
	return kong.Visit(k.Model, func(node kong.Visitable, next kong.Next) error {
		if flag, ok := node.(*kong.Flag); ok {
			e.names[flag.Value] = flag.Tag.Envs
			flag.Tag.Envs = nil
			flag.Envs = nil
		}
		return next(nil)
	})
}

// help adds a flag's variables to its help text.
func (e environment) help(v *kong.Value) string {
	if len(e.names[v]) == 0 {
		return v.Help
	}
	return fmt.Sprintf("%s ($%s)", v.Help, strings.Join(e.names[v], ", $"))
}

// resolve returns the value of a flag's variable, or the default of [ActorFlag]. An empty variable counts as unset.
func (e environment) resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	for _, name := range e.names[flag.Value] {
		if text := e.getenv(name); text != "" {
			return text, checkVariable(name, text, flag)
		}
	}
	if isActor(flag) {
		if person, err := e.account().Person(e.getenv); err == nil {
			return person, nil
		}
	}
	return nil, nil //nolint:nilnil // This tells kong that the flag is not set here.
}

// missing returns a line of advice for each required flag that the environment could have supplied.
func (e environment) missing(parsed *kong.Context) string {
	var advice strings.Builder
	for _, flag := range parsed.Flags() {
		if names := e.names[flag.Value]; flag.Required && !flag.Set && len(names) > 0 {
			fmt.Fprintf(&advice, "Set %s, or %s.\n", names[0], e.useEnvFile(parsed))
		}
		if isActor(flag) && !flag.Set {
			advice.WriteString(e.missingActor())
		}
	}
	return advice.String()
}

// useEnvFile says how to run a command with the settings in waybill.env. Only the waybill program reads that file, and
// only if no database is given.
func (e environment) useEnvFile(parsed *kong.Context) string {
	command, node := "this command", parsed.Selected()
	if node.Parent != nil && node.Parent.DefaultCmd == node {
		node = node.Parent
	}
	if path := strings.Fields(node.FullPath()); path[0] != "waybill" {
		command = `"waybill ` + strings.Join(path, " ") + `"`
	}
	advice := "run " + command + ` in the folder where "waybill init" wrote waybill.env`
	if slices.ContainsFunc(parsed.Args, func(arg string) bool { return strings.HasPrefix(arg, "--database-url") }) {
		advice += ", without --database-url"
	}
	if e.getenv("DATABASE_URL") != "" {
		advice = "unset DATABASE_URL and " + advice
	}
	return advice
}

// variableError says that a variable's value does not have its flag's type. It omits a value that may be a secret.
type variableError struct{ name, form string }

func (e variableError) Error() string { return e.name + " must be " + e.form }

func checkVariable(name, text string, flag *kong.Flag) error {
	if values := flag.EnumSlice(); flag.Enum != "" && !slices.Contains(values, text) {
		form := "one of " + strings.Join(values, ", ")
		if settingsfile.LooksLikeName(text) {
			form += fmt.Sprintf(", but it is %q", text)
		}
		return variableError{name, form + "." + suggest.Hint(text, values)}
	}
	form := validForm(flag.Target.Type())
	if form == "" {
		return nil
	}
	decoding := &kong.DecodeContext{Value: flag.Value, Scan: kong.Scan().PushTyped(text, kong.FlagValueToken)}
	switch err := flag.Mapper.Decode(decoding, reflect.New(flag.Target.Type()).Elem()); {
	case errors.Is(err, duration.ErrTooLong):
		return variableError{name, duration.Limit + "."}
	case err != nil:
		return variableError{name, form + "."}
	}
	return nil
}

// validForm describes how a value of type t is written. It is empty for types that explain their own errors.
func validForm(t reflect.Type) string {
	switch zero := reflect.Zero(t); {
	case t == reflect.TypeFor[time.Duration]():
		return duration.Form
	case t == reflect.TypeFor[[]netip.Prefix]():
		return "networks with their prefix length, separated by commas, such as 10.20.0.0/16,127.0.0.1/32"
	case zero.CanInt(), zero.CanUint():
		return "a whole number, such as 30"
	case zero.CanFloat():
		return "a number, such as 1.5"
	case t.Kind() == reflect.Bool:
		return "true or false"
	}
	return ""
}
