package command

import (
	"fmt"

	"github.com/alecthomas/kong"
)

// ActorFlag is the flag --actor of a command that must record a person. It defaults to the user's name, and is
// required if that name identifies nobody.
type ActorFlag struct {
	Actor string `required:"" person:"" placeholder:"NAME" help:"Your name, for the audit log. Default: your user name, also under sudo. Required for root, service accounts and containers."`
}

func isActor(flag *kong.Flag) bool { return flag.Tag.Has("person") }

// missingActor explains why --actor has no default.
func (e environment) missingActor() string {
	_, err := e.account().Person(e.getenv)
	return fmt.Sprintf("Give your name with --actor, because %v.\n", err)
}
