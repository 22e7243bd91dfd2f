package worker

import (
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/schollz/progressbar/v3"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/storage/document"
	"waybill/storage/objectstore"
)

// DocumentCommands are the subcommands of "waybill documents".
type DocumentCommands struct {
	Status           documentStatus   `cmd:"" help:"Show each document store, whether this database owns it, and the queued deletions."`
	Move             moveDocuments    `cmd:"" help:"Move documents from Postgres and from earlier stores to the configured store. Safe to interrupt and repeat."`
	TakeOver         takeOverStore    `cmd:"" help:"Make this database the owner of the configured store, after a restore or a move of the database."`
	Forget           forgetStore      `cmd:"" help:"Stop using an earlier store, once its documents have been moved."`
	DismissDeletions dismissDeletions `cmd:"" help:"Drop the queued deletions of objects that are in no known store."`
}

// storeSettings are the settings that all document commands share.
type storeSettings struct {
	service.Database `embed:""`

	Storage document.Settings `embed:""`
}

func (c storeSettings) withStores(p *command.Process, do func(*objectstore.Stores) error) error {
	if err := c.Storage.Check(p.Getenv); err != nil {
		return err
	}
	return withDatabase(p, c.Database, func(pool *pgxpool.Pool) error {
		logger, err := service.NewLogger("error", p.Stderr)
		if err != nil {
			return err
		}
		stores, err := objectstore.New(objectstore.Config{DB: pool, Now: p.Now, URL: c.Storage.DocumentStore, Getenv: p.Getenv, Logger: logger})
		if err != nil {
			return err
		}
		return do(stores)
	})
}

// moveDocuments gathers all documents in one place.
type moveDocuments struct {
	Stores storeSettings `embed:""`

	ToPostgres bool `name:"to-postgres" help:"Move all documents from object storage back to Postgres. WAYBILL_DOCUMENT_STORE must be unset."`

	KeepOld time.Duration `name:"keep-old" default:"168h" help:"How long objects stay in an earlier store. A backup from before the move needs them. 0 also deletes those of earlier moves."`
}

// Run moves documents until none are left. Each is committed separately, so it resumes where it stopped.
func (c moveDocuments) Run(p *command.Process) error {
	switch configured := c.Stores.Storage.DocumentStore != ""; {
	case c.KeepOld < 0:
		return errors.New("--keep-old must not be negative")
	case c.ToPostgres && configured:
		return errors.New("first unset WAYBILL_DOCUMENT_STORE here and on all workers, or they will move the documents back")
	case !c.ToPostgres && !configured:
		return errors.New("set WAYBILL_DOCUMENT_STORE to the destination, or add --to-postgres")
	}
	return c.Stores.withStores(p, func(stores *objectstore.Stores) error {
		if err := stores.Verify(p.Ctx); err != nil {
			return err
		}
		bar := progressbar.NewOptions64(-1, progressbar.OptionSetWriter(p.Stderr), progressbar.OptionShowCount(),
			progressbar.OptionSetDescription("Moving documents"), progressbar.OptionThrottle(time.Second),
			progressbar.OptionSetSpinnerChangeInterval(0), progressbar.OptionClearOnFinish())
		var moved int
		progress := func(n int) {
			moved += n
			_ = bar.Add(n) // A display error must not stop the move.
		}
		destination := "Postgres"
		var missing int64
		var err error
		if !c.ToPostgres {
			if err := stores.AwaitOwned(p.Ctx); err != nil {
				return err
			}
			destination, err = "object storage", moveFromPostgres(p, stores, progress)
		}
		if err == nil {
			missing, err = stores.Transfer(p.Ctx, c.KeepOld, progress)
		}
		_ = bar.Finish()
		if err != nil {
			return fmt.Errorf("stopped after %d documents; run the command again to continue: %w", moved, err)
		}
		fmt.Fprintf(p.Stdout, "Moved %d documents to %s.\n", moved, destination)
		if missing > 0 {
			return fmt.Errorf("%d documents were skipped because their objects are missing or damaged; the log above names them", missing)
		}
		return nil
	})
}

// moveFromPostgres stops after as many documents as there were at its start, so it ends under load too.
func moveFromPostgres(p *command.Process, stores *objectstore.Stores, progress func(int)) error {
	files := document.NewStore(stores.DB, stores, p.Now)
	left, err := files.InPostgres(p.Ctx)
	if err != nil {
		return fmt.Errorf("counting documents: %w", err)
	}
	for left > 0 {
		n, err := files.Move(p.Ctx)
		if err != nil {
			return err
		}
		if n == 0 {
			_, err = stores.Owned(p.Ctx) // Move also returns 0 if ownership was lost.
			return err
		}
		left -= int64(n)
		progress(n)
	}
	return nil
}
