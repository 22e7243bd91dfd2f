package api

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/outbox/recovery"
)

// RecoveryCommands frame the time after a restore from a backup: see docs/operators/restore.md.
type RecoveryCommands struct {
	Begin    beginRecoveryCommand  `cmd:"" help:"Start recovery after a restore, before starting any worker. Workers then assume that carrier calls may be unrecorded."`
	Dismiss  dismissCommand        `cmd:"" help:"Resume the purchases that were stopped for lost commits, after a planned switchover or upgrade that lost nothing."`
	Repeated repeatedCommand       `cmd:"" help:"Declare that callers have repeated their lost orders. Their later orders then count as new, and the recovery stays open."`
	Status   recoveryStatusCommand `cmd:"" help:"Show what the latest recovery has done, and what remains."`
	End      endRecoveryCommand    `cmd:"" help:"End recovery once every carrier charge since the backup is accounted for."`
}

type beginRecoveryCommand struct {
	service.Database  `embed:""`
	command.ActorFlag `embed:""`

	LostSince time.Time `name:"lost-since" required:"" placeholder:"TIME" help:"Time of the backup, such as 2026-03-01T02:00:00Z. If unsure, give an earlier time."`
	Why       string    `required:"" placeholder:"TEXT" help:"The reason, such as 'db1 disk failure, restored the 02:00 backup'."`

	Reference   string `placeholder:"REFERENCE" help:"The reference of any label of the lost installation. Needed if there is no backup, so that this new database can find the lost labels."`
	CheckLabels uint16 `name:"check-labels" default:"10000" placeholder:"N" help:"How many of the backup's latest labels to look up, to find voids that were lost (default ${default}, at most 65535)."`
}

type endRecoveryCommand struct {
	service.Database  `embed:""`
	command.ActorFlag `embed:""`

	Why string `required:"" placeholder:"TEXT" help:"The evidence, such as 'carrier charges of 1 March reconciled'."`
}

// Run begins the recovery. Repeating it is refused and changes nothing.
func (c beginRecoveryCommand) Run(p *command.Process) error {
	return withRecovery(p, c.Database, func(store recovery.Store) error {
		err := store.Begin(p.Ctx, recovery.Restore{
			LostSince: c.LostSince, Actor: c.Actor, Why: reason(p, c.Why), Reference: c.Reference, CheckLabels: int(c.CheckLabels),
		})
		if err == nil {
			fmt.Fprintf(p.Stderr, "Recovery has begun: what happened after %s may be lost. Workers may start.\n", stamp(c.LostSince))
		}
		return err
	})
}

// Run ends the recovery.
func (c endRecoveryCommand) Run(p *command.Process) error {
	return withRecovery(p, c.Database, func(store recovery.Store) error {
		waiting, err := store.End(p.Ctx, c.Actor, reason(p, c.Why))
		if err != nil {
			return err
		}
		fmt.Fprintf(p.Stderr, "Recovery has ended. Intents that need manual review: %d.\n", waiting)
		// The recovery has ended even if the role may not read its status.
		if status, err := store.Status(p.Ctx); err == nil {
			printLeftovers(p.Stderr, status)
		}
		return nil
	})
}

// printLeftovers says what was not finished when a recovery ended.
func printLeftovers(out io.Writer, s recovery.Status) {
	if s.NextStep() != recovery.Nothing {
		fmt.Fprintln(out, `Some orders or lookups are unresolved. They stay protected: see "waybill recovery status".`)
	}
	if len(s.Undeclared) > 0 {
		fmt.Fprintf(out, "Repeating was not declared finished for %s. A lost order that is repeated from now on can be bought again.\n"+
			`If any remain, run "waybill recovery begin" again, with a --lost-since that is one second earlier.`+"\n", strings.Join(s.Undeclared, ", "))
	}
}

type repeatedCommand struct {
	service.Database  `embed:""`
	command.ActorFlag `embed:""`

	Caller string `xor:"callers" required:"" placeholder:"NAME" help:"The caller that has finished repeating."`
	All    bool   `xor:"callers" required:"" help:"All callers have finished repeating."`
	Why    string `required:"" placeholder:"TEXT" help:"The evidence, such as 'the shop has resent its 1204 orders since 02:00'."`
}

// Run stores the declaration. It is safe to repeat.
func (c repeatedCommand) Run(p *command.Process) error {
	return withRecovery(p, c.Database, func(store recovery.Store) error {
		err := store.DeclareRepeated(p.Ctx, recovery.Repeated{CallerID: c.Caller, AllCallers: c.All, Actor: c.Actor, Why: reason(p, c.Why)})
		if err == nil {
			fmt.Fprintf(p.Stderr, "New orders of %s now ask the carriers only once before they are bought. Earlier orders stay protected, and the recovery stays open.\n",
				cmp.Or(c.Caller, "all callers"))
		}
		return err
	})
}

type dismissCommand struct {
	service.Database  `embed:""`
	command.ActorFlag `embed:""`

	Why string `required:"" placeholder:"TEXT" help:"How you know that nothing was lost, such as 'pg_upgrade after a clean shutdown'."`
}

// Run accepts the current database server. It is safe to repeat.
func (c dismissCommand) Run(p *command.Process) error {
	return withRecovery(p, c.Database, func(store recovery.Store) error {
		err := store.Dismiss(p.Ctx, c.Actor, reason(p, c.Why))
		if err == nil {
			fmt.Fprintln(p.Stderr, "Waybill now treats this database as complete, and purchases resume.")
			remindOfTakeOver(p, p.Stderr, c.Database)
		}
		return err
	})
}
