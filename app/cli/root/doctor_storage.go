package root

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/internal/storeprobe"
	"waybill/storage/objectstore"
)

// checkStorage checks the setting, and then every document store.
func (c doctorCommand) checkStorage(p *command.Process, r *report) {
	if err := c.Storage.Check(p.Getenv); err != nil {
		r.check("document storage", err, "Correct the setting.")
		return
	}
	c.withDatabase(p, r, c.checkStores)
}

func (c doctorCommand) checkStores(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	stores, err := objectstore.Start(ctx, objectstore.Config{DB: pool, Now: p.Now, URL: c.Storage.DocumentStore, Getenv: p.Getenv})
	var status objectstore.Status
	if err == nil {
		status, err = stores.Status(ctx)
	}
	if !r.check("document storage", err, "The API and the worker do not start with these settings.") {
		return
	}
	for _, s := range status.Stores {
		name := "document store " + s.Location
		switch meaning, remedy := s.State.Explain(); {
		case s.Err != nil:
			r.check(name, s.Err, "Check that the bucket exists and is reachable, and that the credentials may get and list its objects.")
		case s.State == objectstore.Owner:
			r.check(name, nil, "")
			reportProbe(r, "writing to "+name, stores.Probe(ctx, s))
		case s.State.Temporary():
			r.warn(name, meaning+". Writing and deleting were not tried", remedy+" Then run this command again.")
		default:
			r.check(name, errors.New(meaning), remedy)
		}
	}
	if status.NotFound > 0 {
		r.warn("document deletions", fmt.Sprintf("%d objects to delete are in no known store", status.NotFound),
			`Take over the store that has them. If they are gone, run "waybill documents dismiss-deletions".`)
	}
}

// reportProbe reports the result of writing a test object. Only workers write, so read-only access is no failure.
func reportProbe(r *report, name string, err error) {
	switch {
	case errors.Is(err, storeprobe.ErrReadOnly):
		r.warn(name, err.Error(), "Read access is enough for an API. To test a worker's access, run this command as a worker, with its credentials.")
	case errors.Is(err, storeprobe.ErrNotTried):
		r.warn(name, err.Error(), "This command writes only to a store that the database owns.")
	default:
		r.check(name, err, "Workers must be able to put, get, list and delete objects there.")
	}
}
