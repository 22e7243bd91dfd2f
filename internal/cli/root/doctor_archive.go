package root

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/operations/archive"
	"waybill/internal/platform/command"
)

// checkArchive reads the latest file as an API would. Without an archive, it reports nothing.
func (doctorCommand) checkArchive(ctx context.Context, _ *command.Process, r *report, pool *pgxpool.Pool) {
	latest, err := archive.Files(ctx, pool, archive.Latest)
	if err != nil {
		r.check("archive", err, queryRemedy)
	}
	for _, f := range latest {
		store, err := archive.Located(ctx, pool)
		if err == nil {
			_, err = f.Read(ctx, store)
		}
		r.check("archive", err, `Every program needs the folder, or the bucket's credentials. "waybill archive status" shows the location.`)
	}
}
