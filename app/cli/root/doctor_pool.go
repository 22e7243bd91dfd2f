package root

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/migrations"
)

// database accepts a read-only server, so that the other checks run too. The check "writable" reports it.
func (c doctorCommand) database() service.Database {
	return service.Database{DatabaseURL: c.DatabaseURL, DBPooler: c.DBPooler}.ForReading().ForCommand()
}

// withDatabase runs a check that needs the current schema. It skips the check if the database is unusable,
// which checkDatabase reports.
func (c doctorCommand) withDatabase(p *command.Process, r *report, check func(context.Context, *command.Process, *report, *pgxpool.Pool)) {
	if c.DatabaseURL == "" || r.noDatabase {
		return
	}
	ctx, cancel := context.WithTimeout(p.Ctx, c.Timeout)
	defer cancel()
	pool, err := c.database().Open(ctx)
	if err != nil {
		return
	}
	defer pool.Close()
	if migrations.Check(ctx, pool) != nil {
		return
	}
	check(ctx, p, r, pool)
}
