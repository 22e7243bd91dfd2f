package root

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/platform/service"
	"waybill/migrations"
)

// databaseCheck passes if its SQL condition is true.
type databaseCheck struct {
	name, condition string
	problem, remedy string
	warning         bool
}

var databaseChecks = []databaseCheck{
	{
		name: "server version", condition: `current_setting('server_version_num')::integer >= 140000`,
		problem: "older than PostgreSQL 14", remedy: "Upgrade the server.",
	},
	{
		name: "encoding", condition: `current_setting('server_encoding') = 'UTF8'`,
		problem: "not UTF8, so some text cannot be stored", remedy: "Create the database with ENCODING 'UTF8'.",
	},
	{
		name: "writable", condition: `current_setting('transaction_read_only') = 'off'`,
		problem: "the connection is read-only", remedy: "Point DATABASE_URL to the primary.",
	},
	durabilityCheck("fsync"),
	durabilityCheck("full_page_writes"),
	durabilityCheck("synchronous_commit"),
	{
		name: "replication", warning: true,
		condition: `NOT EXISTS (SELECT FROM pg_stat_replication) OR current_setting('synchronous_standby_names') <> ''
			AND current_setting('synchronous_commit') IN ('on', 'remote_apply')`,
		problem: "commits do not wait for a standby, so a failover can lose purchases",
		remedy:  "Set synchronous_standby_names and synchronous_commit = on, or treat a failover as a restore.",
	},
	{
		name: "autovacuum", warning: true, condition: `current_setting('autovacuum') = 'on'`,
		problem: "off, so the job queue will slow down", remedy: "Run: ALTER SYSTEM SET autovacuum = on; SELECT pg_reload_conf();",
	},
}

func durabilityCheck(setting string) databaseCheck {
	return databaseCheck{
		name: setting, condition: `current_setting('` + setting + `') <> 'off'`,
		problem: "off, so a crash can lose the record of a paid label",
		remedy:  "Remove any override, then run: ALTER SYSTEM SET " + setting + " = on; SELECT pg_reload_conf();",
	}
}

func (c doctorCommand) checkDatabase(ctx context.Context, r *report) {
	if c.DatabaseURL == "" {
		r.check("database", errors.New("DATABASE_URL is not set"), "Set it to postgres://USER:PASSWORD@HOST/NAME.")
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	pool, err := service.Database{DatabaseURL: c.DatabaseURL, DBPooler: c.DBPooler}.Open(ctx)
	if !r.check("database", err, "Check DATABASE_URL, and that the server is running.") {
		return
	}
	defer pool.Close()
	for _, check := range databaseChecks {
		check.run(ctx, pool, r)
	}
	r.check("schema", migrations.Check(ctx, pool), `Run "waybill migrate" on a direct connection to Postgres.`)
}

func (c databaseCheck) run(ctx context.Context, pool *pgxpool.Pool, r *report) {
	var passed bool
	switch err := pool.QueryRow(ctx, `SELECT `+c.condition).Scan(&passed); {
	case err != nil, passed:
		r.check(c.name, err, "Behind PgBouncer, set WAYBILL_DB_POOLER=transaction. Otherwise see the server's log.")
	case c.warning:
		r.warn(c.name, c.problem, c.remedy)
	default:
		r.check(c.name, errors.New(c.problem), c.remedy)
	}
}
