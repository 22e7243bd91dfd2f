// Package archivetest archives a test's database.
package archivetest

import (
	"os"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/storage/archive/archiver"
)

// Days is the archive period of tests.
const Days = 90

// Backdate is SQL that makes all orders older than the period, by a different number of days each. It leaves the times
// alone that responses show.
const Backdate = `
	UPDATE label_intents
	SET created_at = created_at - make_interval(days => 100 + (hashtext(idem_key) & 3)), finished_at = finished_at - interval '100 days'
	WHERE created_at > now() - interval '90 days';
	UPDATE labels SET voided_at = voided_at - interval '100 days' WHERE voided_at > now() - interval '90 days'`

// New returns an archiver that writes small files to a folder.
func New(t testing.TB, db *pgxpool.Pool, folder string) *archiver.Archiver {
	t.Helper()
	a, err := archiver.New(db, archiver.Settings{Archive: folder, ArchiveAfterDays: Days}, os.Getenv)
	require.NoError(t, err)
	a.OrdersPerFile, a.LinesPerFile = 3, 3
	return a
}

// Run archives what is due, and returns the number of rows that left Postgres.
func Run(t testing.TB, a *archiver.Archiver) (rows int) {
	t.Helper()
	require.NoError(t, a.Run(t.Context(), func(p archiver.Progress) error {
		rows += p.Archived
		return nil
	}))
	return rows
}
