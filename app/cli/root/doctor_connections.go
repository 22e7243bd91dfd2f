package root

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/order/fleet"
)

// connectionLimitsSQL lists the limits that apply to this role, with the connections that other programs use of each.
// It needs no privileges: another role's session shows its database, user and application, but not its backend_type.
const connectionLimitsSQL = `
	WITH others AS (
		SELECT datname, usename FROM pg_stat_activity
		WHERE datid IS NOT NULL AND usesysid IS NOT NULL AND coalesce(backend_type, 'client backend') = 'client backend'
			AND NOT (datname = current_database() AND (application_name LIKE 'waybill %' OR application_name = current_setting('application_name')))
	)
	SELECT setting, allowed, used FROM pg_roles, pg_database, LATERAL (VALUES
		('max_connections, less the reserved ones,', current_setting('max_connections')::integer - CASE WHEN rolsuper THEN 0 ELSE
			current_setting('superuser_reserved_connections')::integer + coalesce(current_setting('reserved_connections', true)::integer, 0) END,
			(SELECT count(*) FROM others)),
		($1, rolconnlimit, (SELECT count(*) FROM others WHERE usename = rolname)),
		('the database''s CONNECTION LIMIT', datconnlimit, (SELECT count(*) FROM others WHERE datname = current_database()))
	) AS limits (setting, allowed, used)
	WHERE rolname = session_user AND datname = current_database() AND allowed >= 0 AND (setting LIKE 'max_connections%' OR NOT rolsuper)`

const roleLimit = "the role's CONNECTION LIMIT"

type connectionLimit struct {
	Setting       string
	Allowed, Used int32
}

// checkConnections compares the connections that the running processes may open with the server's limits. It counts
// at least one API and one worker, and assumes that all have this DATABASE_URL's pool size. A shortage is only a
// warning, because the processes reach their maximum only under load.
func (c doctorCommand) checkConnections(ctx context.Context, _ *command.Process, r *report, pool *pgxpool.Pool) {
	const name = "connections"
	db, poolerErr := c.database().DetectPooler(ctx)
	each, needsErr := db.Needs()
	role, roleErr := readRole(ctx, pool)
	rows, _ := pool.Query(ctx, connectionLimitsSQL, roleLimit)
	limits, err := pgx.CollectRows(rows, pgx.RowToStructByPos[connectionLimit])
	if err := cmp.Or(poolerErr, needsErr, roleErr, err); err != nil {
		r.warn(name, "the limits could not be read: "+err.Error(), "See the server's log.")
		return
	}
	running, _ := fleet.Read(ctx, pool) // checkProcesses reports the error.
	count := map[string]int32{}
	for _, p := range running.Processes {
		count[p.Program]++
	}
	apis, workers := max(count[fleet.API], 1), max(count[fleet.Worker], 1)
	total := apis*each.API + workers*each.Worker + each.Command + each.Nightly
	sum := fmt.Sprintf("Waybill needs up to %d connections: %d × %d for APIs, %d × %d for workers, and %d for a command and the nightly run.",
		total, apis, each.API, workers, each.Worker, each.Command+each.Nightly)
	if db.ThroughPooler() {
		r.check(name+" (not compared, because the pooler decides how many reach the server)", nil, "")
		fmt.Fprintf(r.out, "      %s The pooler's max_client_conn must allow them.\n", sum)
		return
	}
	before := r.total
	for _, l := range limits {
		need := total
		switch {
		case l.Setting != roleLimit:
		case role.api && !role.worker:
			need = apis * each.API
		case role.worker && !role.api:
			need = workers * each.Worker
		case !role.api:
			need = each.Command
		}
		if need > l.Allowed-l.Used {
			r.warn(name, fmt.Sprintf("%s allows %d and other programs use %d, but %d are needed", l.Setting, l.Allowed, l.Used, need),
				"Raise that limit, run fewer processes, or lower pool_max_conns in DATABASE_URL. Its default is 4.")
		}
	}
	if r.total == before {
		r.check(name, nil, "")
	}
	fmt.Fprintf(r.out, "      %s Starting new processes before the old ones stop needs up to %d more.\n", sum, apis*each.API+workers*each.Worker)
}
