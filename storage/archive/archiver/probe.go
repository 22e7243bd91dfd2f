package archiver

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/storeprobe"
	"waybill/storage/archive"
	"waybill/storage/lineage"
)

// ErrUnused means that the database has not recorded an archive.
var ErrUnused = errors.New("no worker has used the archive yet")

// Probe tries the archiver's operations on a test file, at the location that the database records. If an archiver
// would refuse to write there, Probe writes nothing and returns an error that matches [storeprobe.ErrNotTried].
func Probe(ctx context.Context, db *pgxpool.Pool, getenv func(string) string) error {
	var s Settings
	switch err := db.QueryRow(ctx, `SELECT location FROM archive_state`).Scan(&s.Archive); {
	case errors.Is(err, pgx.ErrNoRows):
		return ErrUnused
	case err != nil:
		return fmt.Errorf("reading the archive's location: %w", err)
	}
	a, err := New(db, s, getenv)
	if err != nil {
		return err
	}
	if err = a.mayWrite(ctx); errors.Is(err, ErrNotOwner) {
		err = a.mayWrite(ctx) // An archiver may have published a file between the reads of the marker and the database.
	}
	refused, _ := errors.AsType[*pgconn.PgError](err)
	switch {
	case errors.Is(err, ErrNotOwner), errors.Is(err, ErrSuspended), refused != nil && refused.Code == "42501":
		return fmt.Errorf("%w: %w", storeprobe.ErrNotTried, explain(err))
	case err != nil:
		return err
	}
	return archive.Probe(ctx, a.store)
}

// mayWrite makes the checks that precede a write, without waiting for a running archiver.
func (a *Archiver) mayWrite(ctx context.Context) error {
	switch question, err := lineage.Question(ctx, a.db); {
	case err != nil:
		return err
	case question != "":
		return ErrSuspended
	}
	return pgx.BeginTxFunc(ctx, a.db, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error { return a.requireOwner(ctx, tx) })
}
