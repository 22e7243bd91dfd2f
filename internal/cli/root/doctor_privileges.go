package root

import (
	"context"
	_ "embed" // for go:embed
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/platform/command"
)

// privilegesFile lists what migrations.Grant gives to each program. TestPrivilegesFile generates it.
//
//go:embed doctor_privileges.txt
var privilegesFile string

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
	var programs []string
	if console, _ := strconv.ParseBool(p.Getenv("WAYBILL_CONSOLE")); role.api && console {
		programs = append(programs, "console")
	} else if role.api {
		programs = append(programs, "api")
	}
	if role.worker {
		programs = append(programs, "worker")
	}
	name := "privileges of role " + role.name
	missing, err := missingPrivileges(ctx, pool, programs)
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

// missingPrivileges returns one entry per table or sequence, in the words of GRANT: "INSERT, UPDATE ON labels".
func missingPrivileges(ctx context.Context, pool *pgxpool.Pool, programs []string) ([]string, error) {
	var relations, columns, privileges []string
	for line := range strings.Lines(privilegesFile) {
		fields := strings.Fields(line)
		if fields[0] != "#" && slices.ContainsFunc(fields[2:], func(program string) bool { return slices.Contains(programs, program) }) {
			relation, column, _ := strings.Cut(fields[0], ".")
			relations, columns, privileges = append(relations, relation), append(columns, column), append(privileges, fields[1])
		}
	}
	rows, _ := pool.Query(ctx, `
		SELECT string_agg(privilege || CASE WHEN col <> '' THEN ' (' || col || ')' ELSE '' END, ', ' ORDER BY privilege, col)
			|| ' ON ' || relation
		FROM unnest($1::text[], $2::text[], $3::text[]) AS t (relation, col, privilege)
		WHERE NOT CASE
			WHEN privilege = 'USAGE' THEN has_sequence_privilege(relation, privilege)
			WHEN col <> '' THEN has_column_privilege(relation, col, privilege)
			ELSE has_table_privilege(relation, privilege)
		END
		GROUP BY relation ORDER BY relation`, relations, columns, privileges)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// missingFunctionGrants returns a GRANT statement for each function that an error message names and that the role may
// not execute. It compares words, because the server may translate its messages.
func missingFunctionGrants(ctx context.Context, pool *pgxpool.Pool, role databaseRole, message string) []string {
	rows, _ := pool.Query(ctx, `
		SELECT format('GRANT EXECUTE ON FUNCTION %s TO %s;', oid::regprocedure, $2::text) FROM pg_proc
		WHERE proname = ANY (regexp_split_to_array($1, '\W+')) AND NOT has_function_privilege(oid, 'EXECUTE')
		ORDER BY 1`, message, role.name)
	grants, _ := pgx.CollectRows(rows, pgx.RowTo[string]) // After an error, the caller gives a general remedy.
	return grants
}
