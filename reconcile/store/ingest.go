package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/record"
	"waybill/storage/audit"
)

// File is the outcome of ingesting one file.
type File struct {
	ingest.Reading
	// IDs has the id of the stored reading for each carrier. It is empty if nothing was stored.
	IDs map[string]int64
	// Known is true if the same bytes had already been read with the same options.
	Known bool
	// NeedsEncoding is true of a known file whose earlier reading stays, because the new options cannot decode it.
	NeedsEncoding bool
	// Withdrawn is true if a person has withdrawn these bytes. They are stored, but do not count.
	Withdrawn bool
	// EarlierCarriers lists the carriers that had an earlier reading of these bytes, which may include [Unassigned].
	EarlierCarriers []string
}

// Problem returns a fault that is not stored, and that the caller must therefore report, or nil.
func (f File) Problem() *invoice.FileError {
	switch {
	case len(f.IDs) == 0 && f.Refused != nil:
		return f.Refused
	case f.Foreign > 0:
		return &invoice.FileError{Fault: invoice.RowForeign, Advice: fmt.Sprintf(
			"%d of its rows belong to another account. Name that account, or give the file to `reconcile nightly` in a source without `carrier`", f.Foreign)}
	}
	return nil
}

// Failed returns the outcome for an input that could not be opened.
func Failed(name string, err error) File {
	return File{Reading: ingest.Reading{Name: carrier.Sanitise(name), Refused: ingest.Fault(err)}}
}

// Ingestion is a request to store an input.
type Ingestion struct {
	ingest.Input
	Options ingest.Options
	// Received is the day on which the input arrived.
	Received invoice.Date
	// Source is the nightly source that supplies the input, or empty. See [Store.UnreportedFiles].
	Source string
	// OnLine, if set, is called for each line stored.
	OnLine func()
}

const diskFull = "53100"

// Ingest stores each file of an input, whole or not at all. It is idempotent. Reading the same bytes
// with other options supersedes the earlier reading, unless the new one fails on more rows. A file also supersedes
// the versions that were read under its name while it was still arriving. Each new reading is recorded in the audit log; see
// [audit.WithActor]. A file with remembered headings is read with their column map; see [Store.Recall].
func (s *Store) Ingest(ctx context.Context, in Ingestion) ([]File, error) {
	mapping, err := s.LastMapping(ctx)
	if err != nil {
		return nil, err
	}
	if in.Options.Recall == nil && mapping > 0 {
		in.Options.Recall = s.Recall(in.Options.Carrier)
	}
	var files []File
	err = ingest.Unpack(ctx, in.Input, func(f *ingest.File) (err error) {
		w := writer{Ingestion: in, file: f, ids: make(map[string]int64)}
		if w.Options, err = in.Options.For(ctx, f); err != nil {
			return err
		}
		if w.Options, err = s.ReadingOptions(ctx, w.Options, f.SHA256); err != nil {
			return err
		}
		if err := w.store(ctx, s.db); err != nil {
			return err
		}
		if err := s.replacePartial(ctx, f, &w.result, w.Options.Carrier); err != nil {
			return err
		}
		err = s.db.QueryRow(ctx, `SELECT $1 IN `+record.Withdrawn, f.SHA256).Scan(&w.result.Withdrawn)
		files = append(files, w.result)
		return err
	})
	if fault, ok := errors.AsType[*invoice.FileError](err); ok {
		return append(files, Failed(in.Name, fault)), nil
	}
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == diskFull {
		err = fmt.Errorf("the database's disk is full, so the file was not imported: add space, and run again: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("ingesting %q: %w", in.Name, err)
	}
	return files, nil
}

// auditDetail identifies the content, because a name can be reused for another file.
func (f File) auditDetail() string {
	detail := audit.Count(f.Lines, "line") + " for " + strings.Join(slices.Sorted(maps.Keys(f.IDs)), ", ")
	if f.Rejected > 0 {
		detail += "; " + audit.Count(f.Rejected, "row") + " rejected"
	}
	if f.Refused != nil {
		detail += "; not read to its end"
	}
	return fmt.Sprintf("%s; SHA-256 %.12s", detail, f.SHA256)
}
