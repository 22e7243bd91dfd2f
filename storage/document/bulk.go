package document

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"uuid"

	"golang.org/x/sync/errgroup"

	"waybill/carrier"
)

// ErrTooLarge means that the files of a bulk read exceed its limit.
var ErrTooLarge = errors.New("the documents are too large")

// parallelDownloads limits the requests to object storage of one bulk read.
const parallelDownloads = 32

// LoadAll returns the files that go with the labels' parcels: the documents of the labels and their pieces, and their
// auxiliary labels. If withForms is true, it adds all other forms except receipts. Each label's files are sorted by
// number. A file whose object is missing or damaged has no content.
//
// The error is ErrTooLarge if all copies of the files exceed maxBytes, and ErrStorage if object storage is unavailable.
func (s *Store) LoadAll(ctx context.Context, labelIDs []uuid.UUID, withForms bool, maxBytes int64) ([]File, error) {
	var size atomic.Int64
	count := func(f *File) error {
		if size.Add(int64(len(f.Content))*int64(f.Copies)) > maxBytes {
			return ErrTooLarge
		}
		return nil
	}
	files, err := s.readRows(ctx, labelIDs, withForms, count)
	if err != nil {
		return nil, err
	}
	downloads, ctx := errgroup.WithContext(ctx)
	downloads.SetLimit(parallelDownloads)
	for i := range files {
		if f := &files[i]; f.objectKey != nil {
			downloads.Go(func() error {
				if err := s.fill(ctx, f); err != nil {
					return err
				}
				return count(f)
			})
		}
	}
	return files, downloads.Wait()
}

func (s *Store) readRows(ctx context.Context, labelIDs []uuid.UUID, withForms bool, count func(*File) error) ([]File, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT label_id, file_no, kind, format, content, object_key, sha256, 1 FROM label_documents WHERE label_id = ANY ($1)
		UNION ALL
		SELECT label_id, file_no, kind, format, content, object_key, sha256, copies FROM label_forms
		WHERE label_id = ANY ($1) AND (kind IN ($3, $4) OR $2 AND kind <> $5)
		ORDER BY label_id, file_no`, labelIDs, withForms, PieceKind, carrier.AuxiliaryLabel, carrier.Receipt)
	defer rows.Close()
	var files []File
	for rows.Next() {
		var f File
		if err := rows.Scan(&f.LabelID, &f.No, &f.Kind, &f.Format, &f.Content, &f.objectKey, &f.sum, &f.Copies); err != nil {
			return nil, err
		}
		if err := count(&f); err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	if err := rows.Err(); err != nil {
		return nil, fmt.Errorf("reading the documents of %d labels: %w", len(labelIDs), err)
	}
	return files, nil
}

// fill downloads a file's object. It leaves the content nil if the object is missing or damaged.
func (s *Store) fill(ctx context.Context, f *File) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	if f.Content, err = s.download(ctx, *f); !errors.Is(err, ErrMissing) {
		return err
	}
	doc, err := s.Load(ctx, f.LabelID, f.No) // Load finds a moved object, and reports a missing one.
	if errors.Is(err, ErrMissing) || errors.Is(err, ErrNotFound) {
		return nil
	}
	f.Content = doc.Content
	return err
}
