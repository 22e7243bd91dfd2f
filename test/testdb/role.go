package testdb

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
)

// Role creates a role with the given privileges, such as "SELECT ON labels", and drops it after the test.
func Role(t testing.TB, pool *pgxpool.Pool, grants ...string) string {
	t.Helper()
	name := newName()
	_, err := pool.Exec(t.Context(), `CREATE ROLE `+name)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := pool.Exec(context.WithoutCancel(t.Context()), `DROP OWNED BY `+name+`; DROP ROLE `+name)
		require.NoError(t, err)
	})
	for _, grant := range grants {
		_, err := pool.Exec(t.Context(), `GRANT `+grant+` TO `+name)
		require.NoError(t, err)
	}
	return name
}

// As returns a URL whose sessions have only the privileges of role. databaseURL must have a query.
func As(databaseURL, role string) string { return databaseURL + "&options=-crole%3D" + role }
