package root

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

var updatePrivileges = flag.Bool("update-privileges", false, "rewrite doctor_privileges.txt")

// TestPrivilegesFile keeps doctor's list equal to what migrations.Grant gives. MAINTAIN is left out, because it
// exists only since Postgres 17 and no purchase needs it.
func TestPrivilegesFile(t *testing.T) {
	t.Parallel()
	const command = "bin/dev postgres -- go test ./internal/cli/root -run TestPrivilegesFile -update-privileges"
	pool := testdb.New(t)
	roles := migrations.Roles{API: testdb.Role(t, pool), Console: testdb.Role(t, pool), Worker: testdb.Role(t, pool)}
	require.NoError(t, migrations.Grant(t.Context(), pool, roles))
	rows, _ := pool.Query(t.Context(), `
		SELECT (o.name || ' ' || g.privilege_type || ' ' || string_agg(r.program, ' ' ORDER BY r.program)) COLLATE "C"
		FROM (
			SELECT relname::text, relacl FROM pg_class
			UNION ALL
			SELECT attrelid::regclass || '.' || attname, attacl FROM pg_attribute
		) AS o (name, acl)
		CROSS JOIN aclexplode(o.acl) AS g
		JOIN unnest(ARRAY['api', 'console', 'worker'], $1::text[]) AS r (program, role) ON g.grantee = r.role::regrole
		WHERE g.privilege_type <> 'MAINTAIN'
		GROUP BY o.name, g.privilege_type ORDER BY 1`, []string{roles.API, roles.Console, roles.Worker})
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	require.NoError(t, err)
	want := "# Each line has a table, column or sequence, a privilege, and the programs that need it.\n" +
		"# Generated from migrations/roles.go by: " + command + "\n" + strings.Join(lines, "\n") + "\n"
	if *updatePrivileges {
		require.NoError(t, os.WriteFile("doctor_privileges.txt", []byte(want), 0o644))
		return
	}
	require.Equal(t, want, privilegesFile, "The grants have changed. Run: "+command)
}
