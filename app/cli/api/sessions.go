package api

import (
	"fmt"

	"waybill/app/console/session"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/storage/audit"
)

// SessionCommands manage console sessions.
type SessionCommands struct {
	List listSessionsCommand `cmd:"" help:"List who is signed in to the console."`
	End  endSessionsCommand  `cmd:"" help:"End a person's console sessions on all replicas, at once."`
}

type listSessionsCommand struct {
	service.Database `embed:""`
}

// Run prints one row per actor.
func (c listSessionsCommand) Run(p *command.Process) error {
	return withSessions(p, c.ForReading(), func(sessions session.Store) error {
		found, err := sessions.List(p.Ctx)
		if err != nil {
			return err
		}
		table := command.NewTable(p.Stdout, "NAME", "SESSIONS", "EXPIRES")
		for _, s := range found {
			table.Row(s.Actor, s.Sessions, timeCell(&s.Until))
		}
		return table.Flush()
	})
}

type endSessionsCommand struct {
	service.Database `embed:""`
	Audit            audit.Flags `embed:""`

	Name string `arg:"" help:"An email address, a user name, the caller of an API key, or a name from \"waybill sessions list\"."`
}

// Run succeeds if the person has no session, so that it is safe to repeat.
func (c endSessionsCommand) Run(p *command.Process) error {
	return withSessions(p, c.Database, func(sessions session.Store) error {
		ended, err := sessions.EndAll(attributed(p, c.Audit), c.Name)
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "Sessions ended: %d.\n", ended)
		if ended == 0 {
			fmt.Fprintln(p.Stderr, `Nobody of that name is signed in. Check the name with "waybill sessions list".`)
		}
		return nil
	})
}
