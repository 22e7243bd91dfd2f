package migrations_test

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/migrations"
	"waybill/test/testdb"
)

func TestConcurrentIndexResumesAfterFailedBuild(t *testing.T) {
	t.Parallel()
	url, set := testdb.Empty(t), files()
	pool := testdb.Pool(t, url)
	set["0003_add_duplicates.sql"] = &fstest.MapFile{Data: []byte(`INSERT INTO parcels VALUES (1, 5), (2, 5);`)}
	set["0004_index_weight.sql"] = &fstest.MapFile{Data: []byte(`-- waybill:concurrent
-- A comment;
CREATE INDEX CONCURRENTLY IF NOT EXISTS weight_old ON parcels (weight_g);
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS weight_new
    ON parcels (weight_g);
DROP INDEX CONCURRENTLY IF EXISTS weight_old;
`)}
	require.ErrorContains(t, migrations.MigrateFiles(t.Context(), url, set), "again to resume")
	require.Equal(t, 1, count(t, pool, `SELECT count(*) FROM pg_index WHERE NOT indisvalid`))
	require.Error(t, migrations.CheckFiles(t.Context(), pool, set))

	testdb.Exec(t, pool, `DELETE FROM parcels WHERE parcel_id = 2`)
	var group errgroup.Group
	for range 4 { // Waiting processes must not deadlock with the build.
		group.Go(func() error { return migrations.MigrateFiles(t.Context(), url, set) })
	}
	require.NoError(t, group.Wait())
	require.Zero(t, count(t, pool, `SELECT count(*) FROM pg_index WHERE NOT indisvalid`))
	require.Equal(t, 1, count(t, pool, `SELECT count(*) FROM pg_indexes WHERE indexname LIKE 'weight%'`))
	require.NoError(t, migrations.CheckFiles(t.Context(), pool, set))
}

func TestConcurrentFileRefusesOtherStatements(t *testing.T) {
	t.Parallel()
	set := fstest.MapFS{"0001_bad.sql": {Data: []byte("-- waybill:concurrent\nDROP TABLE parcels;")}}
	require.ErrorContains(t, migrations.MigrateFiles(t.Context(), testdb.Empty(t), set), "ordinary migration")
}
