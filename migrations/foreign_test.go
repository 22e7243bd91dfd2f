package migrations_test

import (
	"log/slog"
	"testing"
	"testing/fstest"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

const (
	// releasedLedger is the first thing that every release creates.
	releasedLedger = `CREATE TABLE schema_migrations (
		version integer PRIMARY KEY, name text NOT NULL, sha256 text NOT NULL, applied_at timestamptz NOT NULL DEFAULT now())`
	otherLedger = `CREATE TABLE schema_migrations (version bigint PRIMARY KEY, dirty boolean NOT NULL)`
	otherJob    = `INSERT INTO river_job (kind, args) VALUES ('email', '{}')`
)

// installRiver applies River's migrations up to a version, or all of them for 0.
func installRiver(t *testing.T, pool *pgxpool.Pool, schema string, version int) {
	t.Helper()
	migrator, err := rivermigrate.New(riverpgxv5.New(pool), &rivermigrate.Config{Schema: schema, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	_, err = migrator.Migrate(t.Context(), rivermigrate.DirectionUp, &rivermigrate.MigrateOpts{TargetVersion: version})
	require.NoError(t, err)
}

// relations returns a value that changes whenever a table or index in the schema is created, altered or dropped.
func relations(t *testing.T, pool *pgxpool.Pool, schema string) []string {
	t.Helper()
	return testdb.Column[string](t, pool, `SELECT relname || ' ' || xmin FROM pg_class WHERE relnamespace = $1::text::regnamespace ORDER BY 1`, schema)
}

func TestFirstMigrationRefusesASharedSchema(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		river     bool
		sql, want string
	}{
		"River":              {true, `SELECT`, "River tables"},
		"Ledger":             {false, otherLedger, "table schema_migrations"},
		"SameName":           {false, `CREATE TABLE labels (id integer)`, "table labels"},
		"AfterFailedRelease": {true, releasedLedger + ";" + otherJob, "River tables"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			databaseURL := testdb.Empty(t)
			pool := testdb.Pool(t, databaseURL)
			if tt.river {
				installRiver(t, pool, "", 0)
			}
			testdb.Exec(t, pool, tt.sql)
			before := relations(t, pool, "public")
			require.ErrorContains(t, migrations.Migrate(t.Context(), databaseURL), `schema "public" has another program's `+tt.want)
			require.ErrorContains(t, migrations.Check(t.Context(), pool), `run "waybill migrate"`)

			testdb.Exec(t, pool, `CREATE SCHEMA waybill`)
			own := databaseURL + "&search_path=waybill,public"
			require.NoError(t, migrations.Migrate(t.Context(), own))
			require.NoError(t, migrations.Migrate(t.Context(), own))
			require.NoError(t, migrations.Check(t.Context(), testdb.Pool(t, databaseURL+"&search_path=waybill")))
			require.Equal(t, before, relations(t, pool, "public"))
		})
	}
}

// TestCallerKeepsItsRiverInAnotherSchema follows examples/caller in a shared database.
func TestCallerKeepsItsRiverInAnotherSchema(t *testing.T) {
	t.Parallel()
	databaseURL := testdb.Empty(t)
	pool := testdb.Pool(t, databaseURL)
	testdb.Exec(t, pool, `CREATE SCHEMA jobs; CREATE TABLE label_requests ()`)
	installRiver(t, pool, "jobs", 0)
	before := relations(t, pool, "jobs")
	require.NoError(t, migrations.Migrate(t.Context(), databaseURL))
	require.Equal(t, before, relations(t, pool, "jobs"))
}

func TestInterruptedFirstMigrationResumes(t *testing.T) {
	t.Parallel()
	for _, version := range []int{1, 4, 8} {
		databaseURL := testdb.Empty(t)
		pool := testdb.Pool(t, databaseURL)
		testdb.Exec(t, pool, releasedLedger)
		installRiver(t, pool, "", version)
		require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, files()), "after River's version %d", version)
		require.NoError(t, migrations.CheckFiles(t.Context(), pool, files()))
	}
}

// TestInstallationKeepsItsRiver covers an installation whose River tables are further along the search_path than its ledger.
func TestInstallationKeepsItsRiver(t *testing.T) {
	t.Parallel()
	databaseURL, set := testdb.Empty(t), filesWith(otherJob)
	pool := testdb.Pool(t, databaseURL)
	require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, set))
	testdb.Exec(t, pool, `CREATE SCHEMA waybill; ALTER TABLE schema_migrations SET SCHEMA waybill`)
	set["0004_more.sql"] = &fstest.MapFile{Data: []byte(otherJob)}
	require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL+"&search_path=waybill,public", set))
	require.Equal(t, 2, count(t, pool, `SELECT count(*) FROM public.river_job`))
}
