//go:build install

package install

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/dbconn"
	"waybill/test/testdb"
)

// restartPostgres recreates the postgres service with a value of POSTGRES_PASSWORD. It requires that the migration
// can connect, and returns the password that the migration uses.
func restartPostgres(t *testing.T, s *stack, variable string) string {
	t.Helper()
	s.services = readCompose(t, map[string]string{"POSTGRES_PASSWORD": variable})
	s.startPostgres("postgres", s.services["postgres"])
	c := s.create(builder, s.services[builder])
	config, err := dbconn.Parse(s.translate(c, c.service.Environment["DATABASE_URL"]), dbconn.ReadWrite)
	require.NoError(t, err)
	conn, err := pgx.ConnectConfig(t.Context(), config.ConnConfig)
	require.NoError(t, err)
	require.NoError(t, conn.Close(t.Context()))

	path := filepath.Join(s.volumes, "secrets", "db-password")
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o644), info.Mode().Perm(), "the containers have different users")
	return strings.TrimSuffix(readFile(t, path), "\n")
}

func TestComposeGeneratesThePasswordOfANewDatabase(t *testing.T) {
	t.Parallel()
	first, second := newStack(t, nil), newStack(t, nil)
	password := restartPostgres(t, first, "")
	require.Len(t, password, 48)
	require.Equal(t, password, restartPostgres(t, first, ""))

	// A database with the default password was deleted, but the other volume was kept.
	writeFile(t, filepath.Join(second.volumes, "secrets", "db-password"), "waybill\n")
	require.NotContains(t, []string{password, "waybill"}, restartPostgres(t, second, ""))
}

func TestComposeKeepsAChosenOrExistingPassword(t *testing.T) {
	t.Parallel()
	const chosen = `a/b+c@d#e%f?= \n"'*`
	for name, tt := range map[string]struct{ existing, variable, want string }{
		"NewAndChosen":       {"", chosen, chosen},
		"ExistingAndChosen":  {chosen, chosen, chosen},
		"ExistingAndDefault": {"waybill", "", "waybill"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStack(t, nil)
			if tt.existing != "" {
				s.createDatabase("postgres", tt.existing)
			}
			require.Equal(t, tt.want, restartPostgres(t, s, tt.variable))
			require.Equal(t, tt.want, restartPostgres(t, s, ""))

			// The manual changes a password in Postgres first, and then in .env.
			testdb.Exec(t, testdb.Pool(t, s.postgres.URL("postgres")), `ALTER ROLE waybill PASSWORD 'changed'`)
			require.Equal(t, "changed", restartPostgres(t, s, "changed"))
		})
	}
}

func TestComposeGivesThePasswordOnlyToServicesThatConnect(t *testing.T) {
	t.Parallel()
	for name, service := range readCompose(t, nil) {
		require.Equal(t, service.Environment["DATABASE_URL"] != "", slices.Contains(service.Volumes, "secrets:/var/lib/waybill-secrets:ro"), name)
	}
}

// Grafana's ensureMainOrgAndAdminUser, in pkg/services/sqlstore, still creates the organisation that anonymous viewers join.
func TestComposeGivesGrafanaNoAdministrator(t *testing.T) {
	t.Parallel()
	require.Subset(t, readCompose(t, nil)["grafana"].Environment, map[string]string{
		"GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION": "true", "GF_AUTH_BASIC_ENABLED": "false",
		"GF_AUTH_ANONYMOUS_ENABLED": "true", "GF_AUTH_ANONYMOUS_ORG_ROLE": "Viewer",
	})
}
