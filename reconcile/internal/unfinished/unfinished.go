// Package unfinished locks and removes the rows of a file that is stored in several transactions.
//
// Until its last transaction, a reading has rows in invoice_files that match [Files], and placeholders in invoices. The
// process that writes them holds a [Lock] on the file's content. Such rows are abandoned if that lock is free.
package unfinished

import (
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/dbconn"
)

// Format is the SQL value of invoice_files.format in an unfinished reading, and Files is the condition for its rows.
const (
	Format = `'unfinished'`
	Files  = `superseded AND format = ` + Format
)

// These limit the rows that one transaction deletes.
const (
	linesPerDelete    = 50_000
	invoicesPerDelete = 1000
)

// unlockTimeout limits the wait for a server that may be gone.
const unlockTimeout = 5 * time.Second

// Lock is the right to write unfinished rows for one content.
type Lock struct {
	conn   *pgx.Conn
	locks  *dbconn.Locks
	shared bool
	key    int64
}

func keyOf(sha256 string) int64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte("waybill unfinished " + sha256))
	return int64(h.Sum64() >> 1)
}

// Take waits until no other process is reading the content, and removes what earlier readings of it have left.
func Take(ctx context.Context, conn *pgx.Conn, sha256 string) (*Lock, error) {
	shared, err := dbconn.SharesSessions(ctx, conn)
	if err != nil {
		return nil, err
	}
	l := &Lock{conn: conn, locks: dbconn.NewLocks(conn, shared), shared: shared, key: keyOf(sha256)}
	if err = l.locks.Take(ctx, l.key, 0); err == nil {
		err = remove(ctx, conn, sha256, true)
	}
	if err != nil {
		l.Release(ctx)
		return nil, err
	}
	return l, nil
}

// Release frees the lock, even if ctx has ended. If that fails, it closes the connection, which may belong to a pool.
func (l *Lock) Release(ctx context.Context) {
	if l.shared {
		l.locks.Close(ctx)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
	defer cancel()
	if _, err := l.conn.Exec(ctx, `SELECT pg_advisory_unlock($1)`, l.key); err != nil {
		dbconn.Close(ctx, l.conn)
	}
}

// RemoveAll deletes all abandoned rows. The connection must hold no [Lock].
func RemoveAll(ctx context.Context, conn *pgx.Conn) error {
	rows, _ := conn.Query(ctx, `SELECT DISTINCT sha256 FROM invoice_files WHERE `+Files)
	contents, err := pgx.CollectRows(rows, pgx.RowTo[string])
	for i := 0; i < len(contents) && err == nil; i++ {
		err = Remove(ctx, conn, contents[i])
	}
	return err
}

// Remove deletes the abandoned rows of one content. The connection must hold no [Lock].
func Remove(ctx context.Context, conn *pgx.Conn, sha256 string) error {
	return remove(ctx, conn, sha256, false)
}

func remove(ctx context.Context, conn *pgx.Conn, sha256 string, locked bool) error {
	for more := true; more; {
		err := pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) (err error) {
			if !locked {
				if err := tx.QueryRow(ctx, `SELECT pg_try_advisory_xact_lock($1)`, keyOf(sha256)).Scan(&more); err != nil || !more {
					return err
				}
			}
			more, err = removeSome(ctx, tx, sha256)
			return err
		})
		if err != nil {
			return fmt.Errorf("removing the lines of an interrupted import: %w", err)
		}
	}
	return nil
}

// byIndex prevents scans of all lines, also in the trigger on invoices. The statistics do not know a new invoice.
const byIndex = `
	SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL enable_hashjoin = off; SET LOCAL enable_mergejoin = off`

// removeSome deletes lines, then their invoices and then the files, and reports whether any may be left.
func removeSome(ctx context.Context, tx pgx.Tx, sha256 string) (more bool, err error) {
	// A writer that has lost its lock notices the wrong count, and stops.
	rows, _ := tx.Query(ctx, `UPDATE invoice_files SET lines = -1 WHERE sha256 = $1 AND `+Files+` RETURNING file_id`, sha256)
	files, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	if err != nil || len(files) == 0 {
		return false, err
	}
	if _, err := tx.Exec(ctx, byIndex); err != nil {
		return false, err
	}
	rows, _ = tx.Query(ctx, `SELECT invoice_id FROM invoices WHERE file_id = ANY ($1) LIMIT $2`, files, invoicesPerDelete)
	invoices, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	if err != nil {
		return false, err
	}
	if len(invoices) == 0 {
		_, err = tx.Exec(ctx, `DELETE FROM invoice_files WHERE file_id = ANY ($1)`, files)
		return false, err
	}
	deleted, err := tx.Exec(ctx, `
		DELETE FROM invoice_lines WHERE ctid = ANY (ARRAY(SELECT ctid FROM invoice_lines WHERE invoice_id = ANY ($1) LIMIT $2))`,
		invoices, linesPerDelete)
	if err == nil && deleted.RowsAffected() < linesPerDelete {
		_, err = tx.Exec(ctx, `DELETE FROM invoices WHERE invoice_id = ANY ($1)`, invoices)
	}
	return true, err
}
