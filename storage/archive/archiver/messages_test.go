package archiver_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/storage/archive"
	"waybill/storage/archive/archiver"
	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// oldArchive has six orders. addMessages gives its files the text that earlier releases stored.
type oldArchive struct {
	*archiver.Archiver
	db     *pgxpool.Pool
	folder string
	store  archive.Store
}

func newOldArchive(t *testing.T) oldArchive {
	t.Helper()
	a := oldArchive{db: seed(t, testdb.New(t), 1, 6), folder: t.TempDir()}
	a.Archiver = archivetest.New(t, a.db, a.folder)
	archivetest.Run(t, a.Archiver)
	var err error
	a.store, err = archive.Open(a.folder, os.Getenv)
	require.NoError(t, err)
	return a
}

// each visits the files that the database knows.
func (a oldArchive) each(t *testing.T, visit func(archive.File, []archive.Order)) {
	t.Helper()
	files, err := archive.Files(t.Context(), a.db, `true`)
	require.NoError(t, err)
	for _, f := range files {
		content, err := f.Read(t.Context(), a.store)
		require.NoError(t, err)
		orders, err := archive.Decode[archive.Order](content)
		require.NoError(t, err)
		visit(f, orders)
	}
}

func (a oldArchive) orders(t *testing.T) (all []archive.Order) {
	t.Helper()
	a.each(t, func(_ archive.File, orders []archive.Order) { all = append(all, orders...) })
	return all
}

func (a oldArchive) addMessages(t *testing.T) {
	t.Helper()
	a.each(t, func(f archive.File, orders []archive.Order) {
		orders[0].CarrierMessage = new("Address not found: 4417 N EXAMPLE AVE")
		content, err := archive.Encode(orders)
		require.NoError(t, errors.Join(err, a.store.Delete(t.Context(), f.Key())))
		f.SHA256 = archive.Checksum(content)
		require.NoError(t, errors.Join(a.store.Put(t.Context(), f.Key(), content), a.store.Delete(t.Context(), f.SuccessorKey())))
		testdb.Exec(t, a.db, `UPDATE archive_files SET sha256 = $2 WHERE file_id = $1`, f.ID, f.SHA256)
	})
	_, err := a.TakeOver(t.Context())
	require.NoError(t, err)
}

var errInterrupted = errors.New("interrupted")

// interruptedStore reports a failure after its nth change has taken effect.
type interruptedStore struct {
	archive.Store
	n int
}

func (s *interruptedStore) after(err error) error {
	if s.n--; s.n == 0 {
		return errInterrupted
	}
	return err
}

func (s *interruptedStore) Put(ctx context.Context, key string, content []byte) error {
	return s.after(s.Store.Put(ctx, key, content))
}

func (s *interruptedStore) Delete(ctx context.Context, key string) error {
	return s.after(s.Store.Delete(ctx, key))
}

func TestErasingMessagesSurvivesEveryInterruption(t *testing.T) {
	t.Parallel()
	a := newOldArchive(t)
	want := a.orders(t)
	for n := 1; ; n++ {
		a.addMessages(t)
		a.WrapStore(func(archive.Store) archive.Store { return &interruptedStore{a.store, n} })
		_, err := a.EraseMessages(t.Context())
		if err == nil {
			require.Greater(t, n, 10)
			break
		}
		require.ErrorIs(t, err, errInterrupted)
		require.Len(t, a.orders(t), len(want))
		require.Equal(t, slices.Compact(visible(t, a.folder)), visible(t, a.folder), "no order is visible twice")

		if _, err = a.EraseMessages(t.Context()); errors.Is(err, archiver.ErrNotOwner) { // Only the commit of the newest file was lost.
			_, err = a.TakeOver(t.Context())
			require.NoError(t, err)
			_, err = a.EraseMessages(t.Context())
		}
		require.NoError(t, err)
		require.Equal(t, want, a.orders(t))
		require.Equal(t, upTo(6), visible(t, a.folder))
	}
	replaced, err := a.EraseMessages(t.Context())
	require.NoError(t, err)
	require.Zero(t, replaced)
}

func TestARestoredDatabaseFindsReplacedFiles(t *testing.T) {
	t.Parallel()
	a := newOldArchive(t)
	want := a.orders(t)
	a.addMessages(t)
	testdb.Exec(t, a.db, `CREATE TABLE backup AS TABLE archive_files`)
	_, err := a.EraseMessages(t.Context())
	require.NoError(t, err)
	testdb.Exec(t, a.db, `UPDATE archive_files AS f SET sha256 = b.sha256 FROM backup AS b WHERE b.file_id = f.file_id`)
	require.Equal(t, want, a.orders(t))

	setAside, err := a.TakeOver(t.Context())
	require.NoError(t, err)
	require.Zero(t, setAside)
	seed(t, a.db, 7, 8)
	require.Equal(t, 2, archivetest.Run(t, a.Archiver))
	require.Equal(t, upTo(8), visible(t, a.folder))
}
