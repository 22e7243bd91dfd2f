package reconcile

import (
	"fmt"
	"strings"

	"waybill/internal/command"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

type groupsCommand listCommand

// Run prints one line for each cause of each group.
func (c *groupsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		review, err := b.Review(p.Ctx, c.Filter.filter())
		if err != nil {
			return err
		}
		printRow(p.Stderr, "carrier", "group", "cause", "total", "group_digest")
		for _, g := range review.Groups {
			for _, cause := range g.Causes {
				printRow(p.Stdout, g.Carrier, g.Group, cause.Cause, cause.Summary(), g.Digest)
			}
		}
		fmt.Fprintf(p.Stderr, "Total: %s.\n", review.Summary())
		if review.Findings > 0 && c.Filter.filter().Decidable() {
			fmt.Fprintf(p.Stderr, "To decide all of them, run findings decide with the same filter and --digest %s\n", review.Digest)
		}
		return nil
	}))
}

type decideAllCommand struct {
	Action   string        `arg:"" enum:"ack,dispute,write-off,reopen" help:"ack, dispute, write-off or reopen."`
	Filter   findingFlags  `embed:""`
	Digest   string        `required:"" placeholder:"DIGEST" help:"The digest that findings groups printed for the same filter."`
	Why      string        `required:"" placeholder:"TEXT" help:"The reason, such as 'weights checked'."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run changes all of the findings or none.
func (c *decideAllCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		changed, err := b.DecideAll(p.Ctx, store.GroupDecision{
			Filter: c.Filter.filter(), Digest: c.Digest, Action: store.Action(strings.ReplaceAll(c.Action, "-", "_")),
			Actor: c.Actor.name(), Why: c.Why,
		})
		if err == nil {
			fmt.Fprintf(p.Stderr, "Applied %s to %s.\n", c.Action, audit.Count(int64(changed), "finding"))
		}
		return err
	}))
}

type parcelsCommand showCommand

// Run prints the parcels, largest difference first.
func (c *parcelsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		f, _, err := b.View().Finding(p.Ctx, c.ID)
		if err != nil {
			return err
		}
		return b.WriteParcels(p.Ctx, p.Stdout, f)
	}))
}
