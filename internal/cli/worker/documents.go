package worker

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/schollz/progressbar/v3"

	"waybill/document"
	"waybill/document/s3"
	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/migrations"
)

// moveDocuments moves the documents that are stored in Postgres to object storage.
type moveDocuments struct {
	service.Database `embed:""`

	Storage s3.Settings `embed:""`
}

// Run moves documents until none are left. Each is committed separately, so it resumes where it stopped.
func (c moveDocuments) Run(p *command.Process) error {
	objects, err := c.Storage.Objects(p.Getenv)
	if objects == nil {
		return cmp.Or(err, errors.New("set WAYBILL_DOCUMENT_STORE to the destination"))
	}
	pool, err := c.Open(p.Ctx)
	if err != nil {
		return err
	}
	defer pool.Close()
	if err := migrations.Check(p.Ctx, pool); err != nil {
		return err
	}
	store := document.NewStore(pool, objects, p.Now)
	total, err := store.InPostgres(p.Ctx)
	if err != nil {
		return fmt.Errorf("counting documents: %w", err)
	}
	bar := progressbar.NewOptions64(max(total, 1), progressbar.OptionSetWriter(p.Stderr), progressbar.OptionShowCount(),
		progressbar.OptionSetDescription("Moving documents"), progressbar.OptionThrottle(time.Second), progressbar.OptionClearOnFinish())
	var moved int64
	for moved < total {
		n, err := store.Move(p.Ctx)
		if err != nil {
			return fmt.Errorf("stopped after %d of %d documents; run the command again to continue: %w", moved, total, err)
		}
		if n == 0 {
			break
		}
		moved += int64(n)
		_ = bar.Set64(min(moved, total)) // A display error must not stop the move.
	}
	_ = bar.Finish()
	fmt.Fprintf(p.Stdout, "Moved %d documents to object storage.\n", moved)
	return nil
}
