// Package archiver moves old history from Postgres to the Parquet files of package archive.
//
// One transaction moves one file's rows. It locks them, writes the file to the staging folder, reads it back, and
// then replaces the rows with their compact records. After the commit, the file is published to where query engines
// look. So a crash leaves either the rows or the file in charge, and engines never see a row twice.
//
// No unknown file is ever deleted, so a restored database or a copy cannot destroy another's history. A trigger refuses a
// duplicate of an archived order after the insert, because an earlier check would miss an order that is being archived.
package archiver

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/bykey"
	"waybill/internal/durable"
	"waybill/internal/fault"
	"waybill/storage/archive"
	"waybill/storage/lineage"
)

// ErrSuspended means that nothing is archived until a restore has been dealt with.
var ErrSuspended = errors.New("archiving waits while the database may be a copy or a restore, and during a recovery")

// Archiver writes one database's archive. Any number may run at once; they take turns.
type Archiver struct {
	db       *pgxpool.Pool
	store    archive.Store
	location string
	period   time.Duration

	// OrdersPerFile and LinesPerFile bound a file, and so a transaction.
	OrdersPerFile, LinesPerFile int
}

// New returns an Archiver. It makes no request.
func New(db *pgxpool.Pool, s Settings, getenv func(string) string) (*Archiver, error) {
	store, err := archive.Open(s.Archive, getenv)
	if err != nil {
		return nil, fmt.Errorf("WAYBILL_ARCHIVE: %w", err)
	}
	return &Archiver{db: db, store: store, location: s.Archive, period: s.Period(), OrdersPerFile: 5000, LinesPerFile: 20_000}, nil
}

// Progress is the result of one transaction.
type Progress struct {
	Dataset archive.Dataset

	// Examined counts the rows that are old enough, and Archived those of them that have left Postgres.
	Examined, Archived int
}

// Run archives everything that is due, and calls after between transactions. An error of after ends the run. An
// interrupted run loses nothing, and the next one continues it.
func (a *Archiver) Run(ctx context.Context, after func(Progress) error) error {
	if a.period < archive.MinAge {
		return errors.New("set WAYBILL_ARCHIVE_AFTER_DAYS to archive")
	}
	if err := a.begin(ctx); err != nil {
		return explain(err)
	}
	cutoff, err := a.cutoff(ctx)
	if err == nil {
		err = a.moveOrders(ctx, cutoff, after)
	}
	if err == nil {
		err = a.moveLines(ctx, cutoff, after)
	}
	if err == nil {
		err = a.refreshCopies(ctx)
	}
	if err == nil {
		_, err = a.db.Exec(ctx, `UPDATE archive_state SET passed_at = now()`)
	}
	return explain(err)
}

// Due reports whether the last complete run, by any process, is older than every.
func (a *Archiver) Due(ctx context.Context, every time.Duration) (due bool, err error) {
	err = a.db.QueryRow(ctx, `SELECT NOT EXISTS (SELECT FROM archive_state WHERE passed_at BETWEEN now() - $1::interval AND now())`, every).Scan(&due)
	return due, err
}

func (a *Archiver) cutoff(ctx context.Context) (cutoff time.Time, err error) {
	err = a.db.QueryRow(ctx, `SELECT now() - $1::interval`, a.period).Scan(&cutoff)
	return cutoff, err
}

func explain(err error) error {
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok && refused.Code == "42501" {
		return fmt.Errorf("this database role may not archive; run `waybill migrate --archive-role ROLE`: %w", err)
	}
	return err
}

// hashSets gives the IN lists of the holds room to be hashed. One that does not fit is searched for every row.
const hashSets = `SET LOCAL work_mem = '256MB'`

// survey runs a read of all old rows.
func (a *Archiver) survey(ctx context.Context, read func(pgx.Tx) error) error {
	return pgx.BeginTxFunc(ctx, a.db, pgx.TxOptions{BeginQuery: `BEGIN READ ONLY; ` + hashSets}, read)
}

// beginTurn waits for the other archivers. As in the outbox's transactions, a plan must not depend on statistics, which
// are stale for the tables that this package empties and fills.
const beginTurn = `BEGIN ISOLATION LEVEL READ COMMITTED;
` + bykey.NoScans + `;
SET LOCAL enable_hashjoin = off;
SET LOCAL enable_mergejoin = off;
` + hashSets + `;
SET LOCAL statement_timeout = '2min';
SET LOCAL idle_in_transaction_session_timeout = '1min';
SELECT pg_advisory_xact_lock('archive_files'::regclass::oid::integer, 0);
SET LOCAL lock_timeout = '10s'`

// inTurn runs do in a transaction that excludes all other archivers.
func (a *Archiver) inTurn(ctx context.Context, do func(pgx.Tx) error) error {
	switch question, err := lineage.Question(ctx, a.db); {
	case err != nil:
		return err
	case question != "":
		return ErrSuspended
	}
	return pgx.BeginTxFunc(ctx, a.db, pgx.TxOptions{BeginQuery: beginTurn, CommitQuery: durable.Commit}, do)
}

// move runs the transaction of one file, and then publishes the file.
func (a *Archiver) move(ctx context.Context, do func(pgx.Tx) error) error {
	err := a.inTurn(ctx, func(tx pgx.Tx) error {
		if err := a.requireOwner(ctx, tx); err != nil {
			return err
		}
		if err := do(tx); err != nil {
			return err
		}
		return fault.Point(ctx, "archive", "before_commit")
	})
	if err != nil {
		return err
	}
	if err := fault.Point(ctx, "archive", "after_commit"); err != nil {
		return err
	}
	return a.publish(ctx)
}

// stage writes rows to a new file in the staging folder, and records it.
func stage[T any](ctx context.Context, a *Archiver, tx pgx.Tx, f archive.File, rows []T) (archive.File, error) {
	size, err := writeRows(ctx, a, &f, rows)
	if err != nil {
		return f, err
	}
	err = tx.QueryRow(ctx, `INSERT INTO archive_files (dataset, day, sha256, bytes, rows) VALUES ($1, $2, $3, $4, $5) RETURNING file_id`,
		string(f.Dataset), f.Day, f.SHA256, size, len(rows)).Scan(&f.ID)
	return f, err
}

// writeRows writes a file to the staging folder, verifies that it holds exactly the rows, and sets its checksum.
func writeRows[T any](ctx context.Context, a *Archiver, f *archive.File, rows []T) (size int, err error) {
	content, err := archive.Encode(rows)
	if err != nil {
		return 0, err
	}
	f.SHA256 = archive.Checksum(content)
	if err := fault.Point(ctx, "archive", "rows_encoded"); err != nil {
		return 0, err
	}
	stored, err := a.write(ctx, *f, f.StagingKey(), content)
	if err != nil {
		return 0, err
	}
	if err := requireRows(stored, rows); err != nil {
		return 0, fmt.Errorf("verifying %s: %w", f.StagingKey(), err)
	}
	return len(content), fault.Point(ctx, "archive", "file_staged")
}

// write stores a file and returns what the store then has, which matches the checksum.
func (a *Archiver) write(ctx context.Context, f archive.File, key string, content []byte) ([]byte, error) {
	if err := a.put(ctx, key, content); err != nil {
		return nil, err
	}
	return f.ReadAt(ctx, a.store, key)
}

func (a *Archiver) put(ctx context.Context, key string, content []byte) error {
	ctx, cancel := context.WithTimeout(ctx, archive.Timeout)
	defer cancel()
	if err := a.store.Put(ctx, key, content); err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	return nil
}

// asInstants makes times comparable whatever their zone.
var asInstants = json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, t time.Time) error {
	return e.WriteToken(jsontext.Int(t.UnixMicro()))
}))

// requireRows fails unless the file decodes to the rows.
func requireRows[T any](content []byte, rows []T) error {
	decoded, err := archive.Decode[T](content)
	if err != nil {
		return err
	}
	want, wantErr := json.Marshal(rows, asInstants)
	got, gotErr := json.Marshal(decoded, asInstants)
	if err := errors.Join(wantErr, gotErr); err != nil || bytes.Equal(want, got) {
		return err
	}
	return errors.New("the file does not hold the rows that were written")
}
