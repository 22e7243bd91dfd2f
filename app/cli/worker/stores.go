package worker

import (
	"fmt"

	"waybill/internal/command"
	"waybill/storage/document"
	"waybill/storage/objectstore"
)

// audited are the flags of a command that writes to the audit log.
type audited struct {
	command.ActorFlag `embed:""`

	Why string `required:"" placeholder:"TEXT" help:"The reason, for the audit log."`
}

func (a audited) decision(force bool) objectstore.Decision {
	return objectstore.Decision{Actor: a.Actor, Why: a.Why, Force: force}
}

type documentStatus struct {
	Stores storeSettings `embed:""`
}

// Run prints the stores. It changes nothing.
func (c documentStatus) Run(p *command.Process) error {
	c.Stores.Database = c.Stores.ForReading()
	return c.Stores.withStores(p, func(stores *objectstore.Stores) error {
		status, err := stores.Status(p.Ctx)
		if err != nil {
			return err
		}
		inPostgres, err := document.NewStore(stores.DB, stores, p.Now).InPostgres(p.Ctx)
		if err != nil {
			return fmt.Errorf("counting documents: %w", err)
		}
		for _, s := range status.Stores {
			role := "earlier store"
			if s.Configured {
				role = "configured store"
			}
			meaning, remedy := s.State.Explain()
			fmt.Fprintf(p.Stdout, "%s (%s)\n  State: %s (%s)\n", s.URL, role, s.State, meaning)
			if remedy != "" {
				fmt.Fprintf(p.Stdout, "  Next: %s\n", remedy)
			}
			if s.Err != nil {
				fmt.Fprintf(p.Stdout, "  Error: %v\n", s.Err)
			}
			fmt.Fprintf(p.Stdout, "  Queued deletions: %d\n", s.Deletions)
		}
		fmt.Fprintf(p.Stdout, "Documents in Postgres: %d\n", inPostgres)
		if status.Unlocated > 0 {
			fmt.Fprintf(p.Stdout, "Queued deletions without a known store: %d (searched for and not found: %d)\n",
				status.Unlocated, status.NotFound)
		}
		return nil
	})
}

type takeOverStore struct {
	Stores storeSettings `embed:""`
	Audit  audited       `embed:""`

	Force    bool   `help:"Do not check for another database that uses the store. It loses the store, and this database will delete its documents."`
	Replaces string `placeholder:"URL" help:"An earlier store of which the configured one is a new address or a complete copy."`
}

// Run takes the store over. It is safe to repeat.
func (c takeOverStore) Run(p *command.Process) error {
	return c.Stores.withStores(p, func(stores *objectstore.Stores) error {
		if !c.Force {
			fmt.Fprintln(p.Stderr, "Checking that no other database uses the store. This takes up to 30 seconds.")
		}
		changed, err := stores.TakeOver(p.Ctx, c.Audit.decision(c.Force), c.Replaces)
		switch {
		case err != nil:
			return err
		case changed:
			fmt.Fprintln(p.Stdout, "This database now owns the store. Uploads and deletions resume.")
		default:
			fmt.Fprintln(p.Stdout, "This database already owns the store.")
		}
		return nil
	})
}

type forgetStore struct {
	Stores storeSettings `embed:""`
	Audit  audited       `embed:""`

	URL   string `arg:"" name:"url" help:"The store, as \"documents status\" shows it."`
	Force bool   `help:"Forget the store even if it has documents. They can then be neither downloaded nor erased."`
}

// Run forgets the store.
func (c forgetStore) Run(p *command.Process) error {
	return c.Stores.withStores(p, func(stores *objectstore.Stores) error {
		err := stores.Forget(p.Ctx, c.Audit.decision(c.Force), c.URL)
		if err == nil {
			fmt.Fprintln(p.Stdout, "This database no longer uses the store. Nothing in it was deleted.")
		}
		return err
	})
}

type dismissDeletions struct {
	Stores storeSettings `embed:""`
	Audit  audited       `embed:""`
}

// Run drops the deletions. It is safe to repeat.
func (c dismissDeletions) Run(p *command.Process) error {
	return c.Stores.withStores(p, func(stores *objectstore.Stores) error {
		n, err := stores.DismissDeletions(p.Ctx, c.Audit.decision(false))
		if err == nil {
			fmt.Fprintf(p.Stdout, "Deletions dismissed: %d.\n", n)
		}
		return err
	})
}
