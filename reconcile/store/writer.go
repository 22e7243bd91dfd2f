package store

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/internal/unfinished"
)

// writer stores one reading of one file. Each batch of lines has its own transaction, and the last one also
// publishes the reading (publish.go). A file of one batch therefore takes one transaction.
//
// Until then, the lines belong to placeholder invoices, which no query selects. Being superseded is
// not enough for that, because some queries by carrier and the archiver also read superseded invoices. So a placeholder has no
// carrier either, and a date that never becomes old.
type writer struct {
	Ingestion
	file   *ingest.File
	copies ingest.Copies
	result File

	// Either conn commits each batch, or outer is the transaction that holds all of them.
	conn  *pgx.Conn
	outer pgx.Tx

	// While the file is being read, only the copier's goroutine uses the remaining fields and the ids in copies.

	// lock is taken before the first commit of an unfinished reading.
	lock *unfinished.Lock
	// ids has the row of invoice_files for each carrier. saved counts the lines of earlier batches.
	ids   map[string]int64
	saved int
}

var (
	// errDiscard ends a reading that is not worth storing.
	errDiscard = errors.New("reading discarded")
	errLost    = errors.New("the lines that were already stored are gone, because the import lost its lock or the database failed over: run again")
)

// store reads the file into db, and sets w.result.
func (w *writer) store(ctx context.Context, db DB) (err error) {
	switch db := db.(type) {
	case *pgxpool.Pool:
		return db.AcquireFunc(ctx, func(c *pgxpool.Conn) error { return w.store(ctx, c.Conn()) })
	case *pgx.Conn:
		w.conn = db
		if err = w.write(ctx); w.lock != nil {
			if w.lock.Release(ctx); err != nil {
				_ = unfinished.Remove(ctx, db, w.file.SHA256) // If this fails too, the next run removes the rows.
			}
		}
	default:
		err = pgx.BeginFunc(ctx, db, func(tx pgx.Tx) error {
			w.outer = tx
			return w.write(ctx)
		})
	}
	if errors.Is(err, errDiscard) {
		return nil
	}
	return err
}

func (w *writer) transact(ctx context.Context, do func(pgx.Tx) error) error {
	if w.outer != nil {
		return do(w.outer)
	}
	return pgx.BeginFunc(ctx, w.conn, do)
}

func (w *writer) write(ctx context.Context) error {
	if err := w.stopIfKnown(ctx); err != nil {
		return err
	}
	lines := copier{save: w.saveEarly}
	reading, err := w.file.Read(ctx, w.Options, func(sheet int, l invoice.Line) error {
		c, err := w.copies.Add(sheet, l)
		if err != nil {
			return err
		}
		if w.OnLine != nil {
			w.OnLine()
		}
		return lines.add(ctx, c, l)
	})
	last, copyErr := lines.rest()
	if err := cmp.Or(err, copyErr); err != nil {
		return err
	}
	return w.transact(ctx, func(tx pgx.Tx) error { return w.publish(ctx, tx, reading, last) })
}

// stopIfKnown returns errDiscard if the file is already stored.
func (w *writer) stopIfKnown(ctx context.Context) error {
	return w.transact(ctx, func(tx pgx.Tx) error {
		_, err := w.findEarlier(ctx, tx)
		return err
	})
}

// saveEarly stores a batch that is not the last.
func (w *writer) saveEarly(ctx context.Context, b *batch) (err error) {
	if w.conn != nil && w.lock == nil {
		if w.lock, err = unfinished.Take(ctx, w.conn, w.file.SHA256); err != nil {
			return err
		}
		// The lock's previous owner may have stored the file.
		if err := w.stopIfKnown(ctx); err != nil {
			return err
		}
	}
	return w.transact(ctx, func(tx pgx.Tx) error { return w.save(ctx, tx, b) })
}

// save stores a batch. It first checks that the earlier batches still exist, by the count in the rows of invoice_files.
func (w *writer) save(ctx context.Context, tx pgx.Tx, b *batch) error {
	before := w.saved
	w.saved += len(b.rows)
	if len(w.ids) > 0 {
		counted, err := tx.Exec(ctx, `UPDATE invoice_files SET lines = $1 WHERE file_id = ANY ($2) AND lines = $3 AND `+unfinished.Files,
			w.saved, slices.Collect(maps.Values(w.ids)), before)
		if err != nil || counted.RowsAffected() != int64(len(w.ids)) {
			return cmp.Or(err, errLost)
		}
	}
	if err := w.insertPlaceholders(ctx, tx, b); err != nil {
		return err
	}
	return b.copyTo(ctx, tx.Conn())
}

// insertPlaceholders gives ids to the copies that start in a batch.
func (w *writer) insertPlaceholders(ctx context.Context, tx pgx.Tx, b *batch) (err error) {
	var copies []*reconcile.Copy
	var files []int64
	for _, row := range b.rows {
		if c := row.copy; c.FileID == 0 {
			if c.FileID, err = w.fileID(ctx, tx, c.Carrier); err != nil {
				return err
			}
			copies, files = append(copies, c), append(files, c.FileID)
		}
	}
	if len(copies) == 0 {
		return nil
	}
	rows, _ := tx.Query(ctx, `
		INSERT INTO invoices (file_id, superseded, carrier, invoice_date, account, invoice_no, currency, first_as_of, lines, cents, foots, digests)
		SELECT file_id, true, '', '9999-12-31', '', '', 'XXX', '9999-12-31', 0, 0, false, '{}'
		FROM unnest($1::bigint[]) WITH ORDINALITY AS c (file_id, no) ORDER BY no
		RETURNING invoice_id`, files)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	slices.Sort(ids)
	for i, id := range ids {
		copies[i].ID = id
	}
	return err
}

// fileID returns the id of the carrier's reading, and creates it on first use.
func (w *writer) fileID(ctx context.Context, tx pgx.Tx, name string) (id int64, err error) {
	if id = w.ids[name]; id == 0 {
		err = tx.QueryRow(ctx, `
			INSERT INTO invoice_files (superseded, format, carrier, sha256, name, lines, rejected, options, first_as_of, unreported_source)
			VALUES (true, `+unfinished.Format+`, $1, $2, $3, $4, 0, $5, $6, nullif($7, ''))
			RETURNING file_id`, name, w.file.SHA256, w.file.Name, w.saved, w.Options.String(), record.Day(w.Received), w.Source).Scan(&id)
		w.ids[name] = id
	}
	return id, err
}
