package api

import (
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/cli/oneshot"
	"waybill/internal/operations/audit"
	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/internal/transport/console/session"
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
	return oneshot.WithPool(p, c.ForReading(), func(pool *pgxpool.Pool) error {
		found, err := session.Store{DB: pool}.List(p.Ctx)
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
	return oneshot.WithPool(p, c.Database, func(pool *pgxpool.Pool) error {
		ended, err := session.Store{DB: pool}.EndAll(c.Audit.Context(p.Ctx), c.Name)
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
