package migrations_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/test/pgrig"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

var update = flag.Bool("update", false, "rewrite schema.sql")

// TestSchemaFile checks that schema.sql shows the tables, views and functions that the migrations create.
func TestSchemaFile(t *testing.T) {
	t.Parallel()
	got := keepComments(dumpSchema(t), testfile.Read(t, "schema.sql"))
	if *update {
		require.NoError(t, os.WriteFile("schema.sql", []byte(got), 0o644))
	}
	want := testfile.Read(t, "schema.sql")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("schema.sql is not what the migrations make: run `make db/schema`\n%s", diff)
	}
}

// TestEveryTableCanBePublished migrates under a publication of all tables, which change data capture usually creates.
// Postgres then refuses every UPDATE and DELETE on a table without a replica identity, even if no row matches.
func TestEveryTableCanBePublished(t *testing.T) {
	t.Parallel()
	databaseURL := testdb.Empty(t)
	pool := testdb.Pool(t, databaseURL)
	testdb.Exec(t, pool, `CREATE PUBLICATION cdc FOR ALL TABLES`)
	require.NoError(t, migrations.Migrate(t.Context(), databaseURL))
	require.Empty(t, testdb.Column[string](t, pool, `
		SELECT relname::text FROM pg_class AS c
		WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND relreplident <> 'f' AND NOT EXISTS (
			SELECT FROM pg_index
			WHERE indrelid = c.oid AND indimmediate AND (relreplident = 'd' AND indisprimary OR relreplident = 'i' AND indisreplident)
		)`), "give these tables a primary key, or REPLICA IDENTITY FULL")
}

func dumpSchema(t *testing.T) string {
	t.Helper()
	cluster := pgrig.Start(t, pgcluster.Config{})
	databaseURL := cluster.URL("postgres")
	require.NoError(t, migrations.Migrate(t.Context(), databaseURL))
	conn, err := pgx.Connect(t.Context(), databaseURL)
	require.NoError(t, err)
	defer func() { require.NoError(t, conn.Close(t.Context())) }()
	query := func(sql string) []string {
		return testdb.Column[string](t, conn, sql)
	}

	args := []string{"--schema-only", "--no-owner", "--no-privileges", "--dbname=" + databaseURL}
	for _, table := range query(tableNames) {
		args = append(args, "--table=public."+table)
	}
	dump := exec.CommandContext(t.Context(), cluster.Program("pg_dump"), args...)
	dump.Stderr = t.Output()
	out, err := dump.Output()
	require.NoError(t, err)
	return strings.Join([]string{
		"-- The schema that the migrations create, for reading only. Regenerate it with `make db/schema`.\n" +
			"-- The line above each object names the package that owns it, and says what it is for. Edit those lines here.",
		"-- Tables, indexes and triggers\n\n" + tidy(string(out)),
		"-- Views\n\n" + strings.Join(viewSources(t, query(viewNames)), "\n\n"),
		"-- Functions\n\n" + strings.Join(query(functionDefinitions), "\n\n"),
	}, "\n\n") + "\n"
}

// These queries leave out River's objects, and the functions of extensions.
const (
	tableNames = `SELECT tablename FROM pg_tables WHERE schemaname = 'public' AND tablename NOT LIKE 'river\_%' ORDER BY 1`
	viewNames  = `SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1`

	functionDefinitions = `
		SELECT rtrim(pg_get_functiondef(p.oid), E'\n') || ';'
		FROM pg_proc AS p
		WHERE p.pronamespace = 'public'::regnamespace AND p.proname NOT LIKE 'river\_%'
			AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = p.tableoid AND objid = p.oid AND deptype = 'e')
		ORDER BY p.proname, p.proargtypes::text`
)

// viewSources returns the statement that last defined each view. It reads the migrations, because PostgreSQL
// does not store a view's text, and each major version reconstructs it differently.
func viewSources(t *testing.T, views []string) []string {
	t.Helper()
	files, err := filepath.Glob("[0-9]*.sql")
	require.NoError(t, err)
	definition := regexp.MustCompile(`(?ms)^CREATE (?:OR REPLACE )?VIEW (\w+)(.*?;)$`)
	latest := map[string]string{}
	for _, file := range files {
		text := testfile.Read(t, file)
		for _, match := range definition.FindAllStringSubmatch(text, -1) {
			latest[match[1]] = "CREATE VIEW public." + match[1] + match[2]
		}
	}
	var sources []string
	for _, view := range views {
		require.Contains(t, latest, view, "no migration has a CREATE VIEW statement for this view")
		sources = append(sources, latest[view])
	}
	return sources
}

var (
	// What differs between versions of pg_dump, or says nothing about the tables.
	noise     = regexp.MustCompile(`(?m)^(--.*|SET .*|SELECT pg_catalog\.set_config.*|\\.*)\n`)
	manyBlank = regexp.MustCompile(`\n{3,}`)

	// PostgreSQL 18 names NOT NULL constraints, and prints the names of a renamed table.
	namedNotNull = regexp.MustCompile(`CONSTRAINT \w+ NOT NULL`)
)

func tidy(dump string) string {
	dump = noise.ReplaceAllString(dump, "")
	dump = namedNotNull.ReplaceAllString(dump, "NOT NULL")
	return strings.TrimSpace(manyBlank.ReplaceAllString(dump, "\n\n"))
}
