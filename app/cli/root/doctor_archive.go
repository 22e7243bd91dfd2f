package root

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/storage/archive"
	"waybill/storage/archive/archiver"
)

// checkArchive reads the latest file as an API would, and writes a test file as a worker would. Without an archive,
// it reports nothing.
func (doctorCommand) checkArchive(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool) {
	latest, err := archive.Files(ctx, pool, archive.Latest)
	if err != nil {
		r.check("archive", err, queryRemedy)
		return
	}
	for _, f := range latest {
		store, err := archive.Located(ctx, pool)
		if err == nil {
			_, err = f.Read(ctx, store)
		}
		if !r.check("archive", err, `Every program needs the folder, or the bucket's credentials. "waybill archive status" shows the location.`) {
			return
		}
	}
	const name = "writing to the archive"
	switch err := archiver.Probe(ctx, pool, p.Getenv); {
	case !errors.Is(err, archiver.ErrUnused):
		reportProbe(r, name, err)
	case p.Getenv("WAYBILL_ARCHIVE") != "":
		r.warn(name, "not tried, because "+err.Error(), `Start a worker or run "waybill archive run". Then run this command again.`)
	}
}
