package root

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/internal/dbconn"
	"waybill/internal/dbwatch"
	"waybill/internal/durable"
	"waybill/migrations"
	"waybill/storage/lineage"
	"waybill/storage/objectstore"
)

// databaseCheck passes if its SQL condition is true.
type databaseCheck struct {
	name, condition string
	problem, remedy string
	warning         bool

	// storage is true if storage that is declared synchronous makes the condition unnecessary.
	storage bool
}

var databaseChecks = []databaseCheck{
	{
		name: "server version", warning: true, condition: `current_setting('server_version_num')::integer >= 150000`,
		problem: "older than PostgreSQL 15, so Waybill and its libraries are not tested on it", remedy: "Upgrade the server.",
	},
	{
		name: "encoding", condition: `current_setting('server_encoding') = 'UTF8'`,
		problem: "not UTF8, so some text cannot be stored", remedy: "Create the database with ENCODING 'UTF8'.",
	},
	{
		name: "writable", condition: `current_setting('transaction_read_only') = 'off'`,
		problem: "the connection is read-only", remedy: "Point DATABASE_URL to the primary.",
	},
	durabilityCheck("fsync", true),
	durabilityCheck("full_page_writes", true),
	durabilityCheck("synchronous_commit", false),
	{
		name: "replication", warning: true, storage: true,
		condition: `NOT ` + dbwatch.AsynchronousStandby,
		problem:   "commits do not wait for a standby, so a failover can lose purchases",
		remedy:    "Set synchronous_standby_names and synchronous_commit = on, or treat a failover as a restore.",
	},
	{
		name: "autovacuum", warning: true, condition: `current_setting('autovacuum') = 'on'`,
		problem: "off, so the job queue will slow down", remedy: turnOn("autovacuum"),
	},
}

func durabilityCheck(setting string, storage bool) databaseCheck {
	return databaseCheck{
		name: setting, storage: storage, condition: `current_setting('` + setting + `') <> 'off'`,
		problem: "off, so a crash can lose the record of a paid label",
		remedy:  "Remove any override with ALTER ROLE … RESET or ALTER DATABASE … RESET, or from DATABASE_URL.\n      " + turnOn(setting),
	}
}

func turnOn(setting string) string {
	return "Turn it on in your service's settings, or run: ALTER SYSTEM SET " + setting + " = on; SELECT pg_reload_conf();"
}

func (c doctorCommand) checkDatabase(p *command.Process, r *report) {
	if c.DatabaseURL == "" {
		r.check("database", errors.New("DATABASE_URL is not set"), "Set it to postgres://USER:PASSWORD@HOST/NAME.")
		return
	}
	ctx, cancel := context.WithTimeout(p.Ctx, c.Timeout)
	defer cancel()
	pool, err := c.database().Open(ctx)
	remedy := "Check DATABASE_URL and any password file that it names, and that the server is running."
	if errors.Is(err, dbconn.ErrNoConnection) {
		remedy = "Free three connections, and run doctor again to see how many Waybill needs."
	}
	if r.noDatabase = !r.check("database", err, remedy); r.noDatabase {
		return
	}
	defer pool.Close()
	schemaErr := migrations.Check(ctx, pool)
	declared := c.Durability.SynchronousStorage
	var coverage lineage.Coverage
	if schemaErr == nil {
		// checkStorage reports an invalid setting.
		stores, storesErr := objectstore.New(objectstore.Config{DB: pool, Now: p.Now, URL: c.Storage.DocumentStore, Getenv: p.Getenv})
		coverage, err = lineage.Cover(ctx, pool, declared, storesErr == nil && stores.CanTestify(ctx))
		declared = declared || coverage.Declared
	}
	for _, check := range databaseChecks {
		check.run(ctx, pool, r, declared)
	}
	if r.check("schema", schemaErr, `Run "waybill migrate". For an upgrade, first read docs/operators/upgrading.md.`) {
		checkLineage(ctx, r, pool)
		reportCoverage(r, coverage, err)
		checkUpkeep(ctx, r, pool)
		checkCommit(ctx, r, pool)
	}
}

// commitTimeout is far longer than a commit takes, unless it waits for a standby that is gone.
const commitTimeout = 5 * time.Second

// checkCommit commits a transaction that changes no data, because a rollback waits for no standby.
func checkCommit(ctx context.Context, r *report, pool *pgxpool.Pool) {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := pool.Exec(ctx, `BEGIN; `+durable.Commit)
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("a commit did not finish, so no order can be accepted or bought")
	}
	r.check("commit", err, "Check that a standby in synchronous_standby_names is running, and appears in pg_stat_replication.")
}

func (c databaseCheck) run(ctx context.Context, pool *pgxpool.Pool, r *report, declared bool) {
	remedy := c.remedy
	if c.storage {
		remedy += "\n      If the service's storage keeps every commit by other means, set WAYBILL_DB_SYNCHRONOUS_STORAGE=true."
	}
	var passed bool
	switch err := pool.QueryRow(ctx, `SELECT `+c.condition).Scan(&passed); {
	case err != nil, passed:
		r.check(c.name, err, "See the server's log.")
	case c.storage && declared:
		r.check(c.name+" (not needed, because the storage is declared synchronous)", nil, "")
	case c.warning:
		r.warn(c.name, c.problem, remedy)
	default:
		r.check(c.name, errors.New(c.problem), remedy)
	}
}
