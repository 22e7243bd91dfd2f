package root

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/migrations/grants"
)

// databaseRole is the role of doctor's connection, with the programs that it is meant for.
type databaseRole struct {
	name        string // quoted if SQL requires it
	api, worker bool
}

// readRole recognises a program's role by the tables that only that program writes. Any one of them is enough, so that
// a role which has lost a privilege is not taken for the role of another program.
func readRole(ctx context.Context, pool *pgxpool.Pool) (role databaseRole, err error) {
	err = pool.QueryRow(ctx, `
		SELECT quote_ident(current_user),
			(SELECT bool_or(has_table_privilege(t, 'INSERT')) FROM unnest($1::text[]) AS t),
			(SELECT bool_or(has_table_privilege(t, 'INSERT')) FROM unnest($2::text[]) AS t)`,
		[]string{"label_intents", "idempotency_keys", "intent_metadata", "settlement_keys"},
		[]string{"river_leader", "river_queue", "worker_heartbeats", "dispatch_permits"},
	).Scan(&role.name, &role.api, &role.worker)
	return role, err
}

// checkPrivileges names every grant that the role's programs need and that the role lacks. It also covers the
// statements that doctor does not run.
func checkPrivileges(ctx context.Context, p *command.Process, r *report, pool *pgxpool.Pool, role databaseRole) {
	var programs, needed []string
	if console, _ := strconv.ParseBool(p.Getenv("WAYBILL_CONSOLE")); role.api && console {
		programs, needed = append(programs, "console"), append(needed, grants.Console...)
	} else if role.api {
		programs, needed = append(programs, "api"), append(needed, grants.API...)
	}
	if role.worker {
		programs, needed = append(programs, "worker"), append(needed, grants.Worker...)
	}
	name := "privileges of role " + role.name
	missing, err := grants.Missing(ctx, pool, needed)
	if err != nil || len(missing) == 0 {
		r.check(name, err, "See the server's log.")
		return
	}
	remedy := "As the tables' owner, run: waybill migrate"
	for _, program := range programs {
		remedy += " --" + program + "-role " + role.name
	}
	r.check(name, fmt.Errorf("it lacks %s", strings.Join(missing, "; ")), remedy)
}

// missingFunctionGrants returns a GRANT statement for each function that an error message names and that the role may
// not execute. It compares words, because the server may translate its messages.
func missingFunctionGrants(ctx context.Context, pool *pgxpool.Pool, role databaseRole, message string) []string {
	rows, _ := pool.Query(ctx, `
		SELECT format('GRANT EXECUTE ON FUNCTION %s TO %s;', oid::regprocedure, $2::text) FROM pg_proc
		WHERE proname = ANY (regexp_split_to_array($1, '\W+')) AND NOT has_function_privilege(oid, 'EXECUTE')
		ORDER BY 1`, message, role.name)
	statements, _ := pgx.CollectRows(rows, pgx.RowTo[string]) // After an error, the caller gives a general remedy.
	return statements
}
