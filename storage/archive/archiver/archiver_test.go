package archiver_test

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/storage/archive"
	"waybill/storage/archive/archiver"
	"waybill/storage/archive/archivetest"
	"waybill/test/testdb"
)

// seed stores the old, rejected orders with the numbers from first to last.
func seed(t *testing.T, db *pgxpool.Pool, first, last int) *pgxpool.Pool {
	t.Helper()
	testdb.Exec(t, db, `
		INSERT INTO label_intents (
			intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier, reference, request,
			state, end_reason, created_at, finished_at
		)
		SELECT md5(n::text)::uuid, 'shop', n, sha256(''), 'r', n, 1, 1, 'sim', 'R' || n, '{}', 'rejected', 'refused', at, at
		FROM generate_series($1::integer, $2) AS n, LATERAL (SELECT timestamptz '2025-01-01Z' + n * interval '5 hours') AS t (at)`, first, last)
	return db
}

// visible returns the order ids that a query engine finds.
func visible(t *testing.T, folder string) (ids []int64) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "orders", "*", "*"))
	require.NoError(t, err)
	for _, name := range files {
		content, err := os.ReadFile(name)
		require.NoError(t, err)
		orders, err := archive.Decode[archive.Order](content)
		require.NoError(t, err)
		for _, o := range orders {
			ids = append(ids, *o.OrderID)
		}
	}
	slices.Sort(ids)
	return ids
}

func upTo(n int64) (ids []int64) {
	for id := range n {
		ids = append(ids, id+1)
	}
	return ids
}

func run(ctx context.Context, a *archiver.Archiver) error {
	return a.Run(ctx, func(archiver.Progress) error { return nil })
}

func TestArchiversTakeTurns(t *testing.T) {
	t.Parallel()
	db, folder := seed(t, testdb.New(t), 1, 20), t.TempDir()
	var running errgroup.Group
	for range 3 {
		a := archivetest.New(t, db, folder)
		running.Go(func() error { return run(t.Context(), a) })
	}
	require.NoError(t, running.Wait())
	require.Equal(t, upTo(20), visible(t, folder))
	left, err := os.ReadDir(filepath.Join(folder, "_staging"))
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestRestoredDatabaseCountsNothingTwice(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	archivetest.Run(t, archivetest.New(t, seed(t, testdb.New(t), 1, 8), folder))

	// The backup is from before archiving, and lacks the first order.
	restored := archivetest.New(t, seed(t, testdb.New(t), 2, 9), folder)
	require.ErrorIs(t, run(t.Context(), restored), archiver.ErrNotOwner)
	require.Equal(t, upTo(8), visible(t, folder))

	setAside, err := restored.TakeOver(t.Context())
	require.NoError(t, err)
	kept, err := os.ReadDir(filepath.Join(folder, "_staging"))
	require.NoError(t, err)
	require.Len(t, kept, setAside)
	require.Equal(t, 8, archivetest.Run(t, restored))
	require.Equal(t, upTo(9)[1:], visible(t, folder))
}

func TestOwnerRecoversFromATakeOverByACopy(t *testing.T) {
	t.Parallel()
	db, folder := seed(t, testdb.New(t), 1, 4), t.TempDir()
	owner := archivetest.New(t, db, folder)
	archivetest.Run(t, owner)
	other := archivetest.New(t, seed(t, testdb.New(t), 3, 6), folder)
	_, err := other.TakeOver(t.Context())
	require.NoError(t, err)
	require.ErrorIs(t, run(t.Context(), owner), archiver.ErrNotOwner)
	archivetest.Run(t, other)

	_, found, err := archive.View(t.Context(), db, `true`)
	require.NoError(t, err, "its files were only set aside")
	require.True(t, found)
	require.ErrorIs(t, run(t.Context(), owner), archiver.ErrNotOwner)
	_, err = owner.TakeOver(t.Context())
	require.NoError(t, err)
	archivetest.Run(t, owner)
	require.Equal(t, upTo(4), visible(t, folder))
}

func TestWrongLocationArchivesNothing(t *testing.T) {
	t.Parallel()
	db, parent := seed(t, testdb.New(t), 1, 2), t.TempDir()
	folder, moved := filepath.Join(parent, "archive"), filepath.Join(parent, "moved")
	a := archivetest.New(t, db, folder)
	require.ErrorContains(t, run(t.Context(), a), "must exist")
	require.NoError(t, os.Mkdir(folder, 0o700))
	require.Equal(t, 2, archivetest.Run(t, a))
	seed(t, db, 3, 4)

	require.NoError(t, os.Rename(folder, moved))
	require.NoError(t, os.Mkdir(folder, 0o700))
	require.ErrorContains(t, run(t.Context(), a), "may not be mounted")
	_, err := a.TakeOver(t.Context())
	require.ErrorContains(t, err, "copy the whole archive")

	a = archivetest.New(t, db, moved)
	require.ErrorContains(t, run(t.Context(), a), "this database's archive is at "+folder)
	_, err = a.TakeOver(t.Context())
	require.NoError(t, err)
	require.Equal(t, 2, archivetest.Run(t, a))
	require.Equal(t, upTo(4), visible(t, moved))
}

func TestNothingIsArchivedAroundARestore(t *testing.T) {
	t.Parallel()
	for _, restore := range []string{
		`INSERT INTO recoveries (lost_since, began_by, began_why) VALUES (now(), 'ops', '')`,
		`INSERT INTO database_lineage (lost_reason) VALUES ('a dump')`,
	} {
		db, folder := seed(t, testdb.New(t), 1, 2), t.TempDir()
		testdb.Exec(t, db, restore)
		require.ErrorIs(t, run(t.Context(), archivetest.New(t, db, folder)), archiver.ErrSuspended)
		require.Empty(t, visible(t, folder))
	}
}

// lossyStore acknowledges writes that it damages.
type lossyStore struct{ archive.Store }

func (s lossyStore) Put(ctx context.Context, key string, content []byte) error {
	return s.Store.Put(ctx, key, content[:len(content)-1])
}

func TestRowsStayUnlessTheirFileIsVerified(t *testing.T) {
	t.Parallel()
	db, folder := seed(t, testdb.New(t), 1, 2), t.TempDir()
	a := archivetest.New(t, db, folder)
	a.WrapStore(func(s archive.Store) archive.Store { return lossyStore{s} })
	require.ErrorContains(t, run(t.Context(), a), "does not match its checksum")
	require.Empty(t, visible(t, folder))
	require.Equal(t, 2, archivetest.Run(t, archivetest.New(t, db, folder)))
}

func TestSettings(t *testing.T) {
	t.Parallel()
	on := archiver.Settings{Archive: "/archive", ArchiveAfterDays: 120}
	require.NoError(t, archiver.Settings{}.Check(0))
	require.NoError(t, on.Check(120))
	require.ErrorContains(t, on.Check(0), "WAYBILL_KEEP_PERSONAL_DATA_DAYS to 120 or less")
	require.ErrorContains(t, on.Check(121), "WAYBILL_KEEP_PERSONAL_DATA_DAYS to 120 or less")
	require.ErrorContains(t, archiver.Settings{ArchiveAfterDays: 120}.Check(1), "needs WAYBILL_ARCHIVE")
	require.ErrorContains(t, archiver.Settings{Archive: "/archive", ArchiveAfterDays: 89}.Check(1), "can be voided for 90 days")
	for _, location := range []string{"archive", "s3://bucket", "https://user:secret@host/bucket"} {
		_, err := archiver.New(nil, archiver.Settings{Archive: location}, os.Getenv)
		require.ErrorContains(t, err, "WAYBILL_ARCHIVE")
		require.NotContains(t, err.Error(), "secret@")
	}
}

// TestEveryColumnIsArchivedOrLeftOut fails for a new column, until it is added to the files or to this list.
func TestEveryColumnIsArchivedOrLeftOut(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	for table, tt := range map[string]struct {
		row     any
		leftOut string
	}{
		"label_intents": {archive.Order{}, `
			cancelled_by choices erased_at other_payer trace_parent
			call_token called_credentials called_options called_with_key defaults_only deferrals empty_lookups failed_lookups key_generation
			last_lookup_at not_before open_calls recovery_id refusals remote_id request_format settled_by streak_count streak_response
			unbegun unreadable written_off`},
		"labels": {archive.Label{}, `
			note custom_reference document_state forms_due void_failures void_sends released_at document_failures confirmed_version held_by_operator
			confirmed_void hold_released
			intent_id caller_id created_by_key order_id order_text order_quoted shop parcel_no label_version reference`},
		"carrier_calls": {archive.Entry{}, `actor carrier_message intent_id lease_token`},
		"invoice_lines": {archive.Line{}, ``},
	} {
		columns := testdb.Value[[]string](t, db, `SELECT array_agg(column_name::text) FROM information_schema.columns WHERE table_name = $1`, table)
		missing := map[string]bool{}
		for _, name := range columns {
			missing[name] = true
		}
		for field := range reflect.TypeOf(tt.row).Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("parquet"), ",")
			delete(missing, name)
		}
		require.ElementsMatch(t, strings.Fields(tt.leftOut), slices.Collect(maps.Keys(missing)), table)
	}
}

func TestViewIsNotCompiled(t *testing.T) {
	t.Parallel()
	db := seed(t, testdb.New(t), 1, 1)
	archivetest.Run(t, archivetest.New(t, db, t.TempDir()))
	conn, err := db.Acquire(t.Context())
	require.NoError(t, err)
	defer conn.Release()
	testdb.Exec(t, conn, `SET jit = on`)
	view, _, err := archive.View(t.Context(), conn, `true`)
	require.NoError(t, err)
	var jit string
	require.NoError(t, view.QueryRow(t.Context(), `SELECT current_setting('jit') FROM label_intents`).Scan(&jit))
	require.Equal(t, "off", jit)
	require.ErrorIs(t, view.QueryRow(t.Context(), `SELECT 1 FROM labels`).Scan(new(int)), pgx.ErrNoRows)
	require.ErrorContains(t, view.QueryRow(t.Context(), `SELECT nothing`).Scan(new(int)), "nothing")
	require.NoError(t, conn.QueryRow(t.Context(), `SHOW jit`).Scan(&jit))
	require.Equal(t, "on", jit, "the connection is free, and as it was")
}

func TestOtherPayerSurvivesErasureAndArchiving(t *testing.T) {
	t.Parallel()
	// Another party pays for orders 1 and 2. Order 3 is a return, and order 4 is ordinary.
	db := seed(t, testdb.New(t), 1, 4)
	testdb.Exec(t, db, `
		UPDATE label_intents SET request = '{"billing": {"payer": "third_party", "account": "R5T678"}}' WHERE order_id <= 2;
		`+testdb.InsertLabels(`label_intents AS i`, testdb.Columns{"billed_on_use": "order_id <= 3"}))
	check := func() {
		t.Helper()
		require.Equal(t, []bool{true, true, false, false}, testdb.Value[[]bool](t, db, `SELECT array_agg(other_payer ORDER BY order_id) FROM all_labels`))
	}
	check()
	testdb.Exec(t, db, `UPDATE label_intents SET erased_at = now(), request = '{}' WHERE order_id IN (2, 3)`)
	check()
	require.Equal(t, 4, archivetest.Run(t, archivetest.New(t, db, t.TempDir())))
	check()
}

func TestNothingToRefundSurvivesArchiving(t *testing.T) {
	t.Parallel()
	// Orders 1 and 2 have nothing to refund, and order 3 is an ordinary void. Only order 2 was scanned.
	db := seed(t, testdb.New(t), 1, 3)
	testdb.Exec(t, db, testdb.InsertLabels(`label_intents AS i`, testdb.Columns{
		"void_state": "'voided'", "voided_at": "'2025-01-05Z'", "void_code": "CASE WHEN order_id <= 2 THEN 'nothing_to_refund' ELSE '' END",
	})+`;
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, rank, state, scanned_at, scan_recorded_at)
		SELECT label_id, carrier, caller_id, voided_at, voided_at, 1, 'scanned', voided_at, voided_at FROM labels WHERE order_id = 2`)
	check := func(nothingToRefund ...bool) {
		t.Helper()
		require.Equal(t, nothingToRefund, testdb.Value[[]bool](t, db, `SELECT array_agg(nothing_to_refund ORDER BY order_id) FROM all_labels`))
		require.Equal(t, []int64{2}, testdb.Value[[]int64](t, db, `SELECT array_agg(order_id) FROM all_labels WHERE void_scanned_at < now()`))
	}
	check(true, true, false)
	require.Equal(t, 3, archivetest.Run(t, archivetest.New(t, db, t.TempDir())))
	check(true, true, false)

	// The archiver of 0.6.0 writes every column but this one. The scanned label then counts as any other that was used after its void.
	testdb.Exec(t, db, `UPDATE archived_orders SET nothing_to_refund = NULL`)
	check(true, false, false)
}
