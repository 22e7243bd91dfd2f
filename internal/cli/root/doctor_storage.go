package root

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/operations/storage"
	"waybill/internal/platform/command"
)

// checkStorage checks the setting, and then every document store.
func (c doctorCommand) checkStorage(p *command.Process, r *report) {
	if _, err := c.Storage.Objects(p.Getenv); err != nil {
		r.check("document storage", err, "Correct the setting.")
		return
	}
	c.withDatabase(p, r, c.checkStores)
}

func (c doctorCommand) checkStores(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	stores, err := storage.Start(ctx, storage.Config{DB: pool, Now: p.Now, URL: c.Storage.DocumentStore, Getenv: p.Getenv})
	var status storage.Status
	if err == nil {
		status, err = stores.Status(ctx)
	}
	if !r.check("document storage", err, "The API and the worker do not start with these settings.") {
		return
	}
	for _, s := range status.Stores {
		name := "document store " + s.Location
		switch meaning, remedy := s.State.Explain(); {
		case s.Err != nil, s.State == storage.Owner:
			r.check(name, s.Err, "Check that the bucket exists and is reachable, and that the credentials may get and list its objects.")
		case s.State.Temporary():
			r.warn(name, meaning, remedy)
		default:
			r.check(name, errors.New(meaning), remedy)
		}
	}
	if status.NotFound > 0 {
		r.warn("document deletions", fmt.Sprintf("%d objects to delete are in no known store", status.NotFound),
			`Take over the store that has them. If they are gone, run "waybill documents dismiss-deletions".`)
	}
}
