// Package document stores label documents and their forms, in Postgres or in object storage.
//
// Some carriers send a document only once, so it must be durable before the commit that announces its
// label. [Store.Stage] uploads it first if object storage is configured and working. Otherwise its
// bytes go into that commit, and [Store.Move] uploads them later. Readers look in both places.
package document

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/storage/objectstore"
)

var (
	// ErrNotFound means that no such document is stored.
	ErrNotFound = errors.New("document not found")

	// ErrStorage means that a document is in object storage and could not be read intact.
	ErrStorage = errors.New("object storage is unavailable")

	// ErrMissing means that object storage responded, but the document's object is gone or damaged. The
	// error is also an ErrStorage.
	ErrMissing = errors.New("the document's object is missing or damaged")
)

// ObjectStore is a bucket, or a prefix in one, that a single Waybill database uses exclusively.
//
// The programs use [objectstore.Stores], which proves that the database owns a store before it uploads or deletes.
// Only tests use other implementations, which need no such proof.
type ObjectStore interface {
	// Put returns nil only when the object is durable and the server has verified its checksum.
	Put(ctx context.Context, key string, content []byte) error
	Get(ctx context.Context, key string) ([]byte, error)

	// Delete succeeds if the object does not exist.
	Delete(ctx context.Context, key string) error

	// List returns up to limit keys that sort after the given one, in order.
	List(ctx context.Context, after string, limit int) ([]string, error)
}

// File is a label's document (No is 0) or one of its forms (No counts from 1).
type File struct {
	LabelID uuid.UUID
	No      int
	Kind    string
	Format  carrier.Format

	// Content is nil after the file has been uploaded.
	Content []byte

	// Copies is the number of times that a form is to be printed.
	Copies int

	objectKey *string
	sum       []byte
}

// ReadyToPrint reports whether a form is one that a program should print with the label. The APIs list receipts and
// files of unexpected formats separately, because released clients print every listed form and fail on such a file.
func (f File) ReadyToPrint() bool {
	switch f.Format {
	case carrier.Binary:
		return false
	case carrier.HTML:
		return f.Kind == carrier.HighValueReport
	default:
		return f.Kind != carrier.Receipt
	}
}

// tables hold labels' documents and their forms. They have the same columns, except that only forms have copies.
var tables = [...]string{"label_documents", "label_forms"}

func table(no int) string { return tables[min(no, 1)] }

// Files returns a label's document and forms, without those that have no content.
func Files(labelID uuid.UUID, label carrier.Document, forms []carrier.Form) []File {
	files := []File{{LabelID: labelID, Kind: "label", Format: label.Format, Content: label.Content}}
	for i, f := range forms[:min(len(forms), pieceBase)] { // Higher numbers belong to pieces.
		files = append(files, File{LabelID: labelID, No: i + 1, Kind: f.Kind, Format: f.Document.Format, Content: f.Document.Content, Copies: f.CopyCount()})
	}
	return slices.DeleteFunc(files, func(f File) bool { return len(f.Content) == 0 })
}

// Store reads and writes documents.
type Store struct {
	db      *pgxpool.Pool
	objects ObjectStore
	now     func() time.Time

	// stores is the same as objects, or nil if objects is a test's implementation.
	stores *objectstore.Stores

	// downUntil is the Unix time in nanoseconds until which Stage skips object storage.
	downUntil atomic.Int64
}

// NewStore returns a Store. If objects is nil, documents stay in Postgres.
func NewStore(db *pgxpool.Pool, objects ObjectStore, now func() time.Time) *Store {
	stores, _ := objects.(*objectstore.Stores)
	return &Store{db: db, objects: objects, stores: stores, now: now}
}

// uploads reports whether new documents belong in object storage.
func (s *Store) uploads() bool {
	return s.objects != nil && (s.stores == nil || s.stores.Configured())
}

const (
	// stageTimeout bounds the time that object storage may add to a purchase.
	stageTimeout = 3 * time.Second

	// downFor is how long purchases skip object storage after a failed upload.
	downFor = 5 * time.Second
)

// Stage uploads files before the transaction that stores them. After an error, the files that were
// not uploaded keep their content, so [Insert] stores them in Postgres and nothing is lost. They
// also stay in Postgres, without an error, while the database does not own the store.
func (s *Store) Stage(ctx context.Context, files []File, limit time.Duration) error {
	if !s.uploads() || len(files) == 0 {
		return nil
	}
	if limit <= 0 || s.now().UnixNano() < s.downUntil.Load() {
		return ErrStorage
	}
	ctx, cancel := context.WithTimeout(ctx, min(limit, stageTimeout))
	defer cancel()
	for i := range files {
		if err := s.upload(ctx, &files[i]); errors.Is(err, objectstore.ErrNotOwner) {
			return nil
		} else if err != nil {
			s.downUntil.Store(s.now().Add(downFor).UnixNano())
			return err
		}
	}
	return nil
}

// upload uses a new key every time, so an object is never overwritten and has at most one row.
func (s *Store) upload(ctx context.Context, f *File) (err error) {
	key := objectstore.NewKey(s.now(), f.LabelID)
	if s.stores != nil {
		key, err = s.stores.Place(key)
	}
	if err == nil {
		err = s.objects.Put(ctx, key, f.Content)
	}
	if err != nil {
		return fmt.Errorf("uploading a document of label %s: %w", f.LabelID, err)
	}
	if err := fault.Point(ctx, "upload", "after_answer"); err != nil {
		return err
	}
	sum := sha256.Sum256(f.Content)
	f.Content, f.objectKey, f.sum = nil, &key, sum[:]
	return nil
}

// Insert stores new files in tx. It uses COPY, which streams the content instead of assembling a whole
// batch in memory on both ends.
func Insert(ctx context.Context, tx pgx.Tx, files []File) error {
	for _, name := range tables {
		columns := []string{"label_id", "file_no", "kind", "format", "content", "object_key", "sha256"}
		if name == table(1) {
			columns = append(columns, "copies")
		}
		var rows [][]any
		for _, f := range files {
			if table(f.No) == name {
				row := []any{[16]byte(f.LabelID), f.No, f.Kind, string(f.Format), f.Content, f.objectKey, f.sum, max(f.Copies, 1)}
				rows = append(rows, row[:len(columns)])
			}
		}
		if len(rows) == 0 {
			continue
		}
		if _, err := tx.CopyFrom(ctx, pgx.Identifier{name}, columns, pgx.CopyFromRows(rows)); err != nil {
			return fmt.Errorf("storing %d documents: %w", len(rows), err)
		}
	}
	return nil
}

// Size returns the number of bytes of content that the files add to a transaction.
func Size(files []File) (n int) {
	for _, f := range files {
		n += len(f.Content)
	}
	return n
}

// Load returns a label's document (no is 0) or one of its forms, and verifies an object's checksum.
func (s *Store) Load(ctx context.Context, labelID uuid.UUID, no int) (carrier.Document, error) {
	batch := &pgx.Batch{}
	finish := s.QueueLoad(batch, labelID, no)
	if err := s.db.SendBatch(ctx, batch).Close(); err != nil {
		return carrier.Document{}, err
	}
	return finish(ctx)
}

// QueueLoad is [Store.Load] in two halves, so that its query can share a round trip with others. Call finish after the
// batch has succeeded. Only finish reads from object storage.
func (s *Store) QueueLoad(batch *pgx.Batch, labelID uuid.UUID, no int) (finish func(context.Context) (carrier.Document, error)) {
	f := queueRead(batch, labelID, no)
	return func(ctx context.Context) (carrier.Document, error) {
		doc, err := s.content(ctx, f)
		if errors.Is(err, ErrMissing) { // The document may have been moved or erased after its row was read.
			again := &pgx.Batch{}
			f = queueRead(again, labelID, no)
			if err = s.db.SendBatch(ctx, again).Close(); err == nil {
				doc, err = s.content(ctx, f)
			}
		}
		if errors.Is(err, ErrMissing) && s.stores != nil {
			s.stores.ReportMissing(err)
		}
		return doc, err
	}
}

// storedFile is the result of reading a file's row.
type storedFile struct {
	File

	found bool
}

func queueRead(batch *pgx.Batch, labelID uuid.UUID, no int) *storedFile {
	f := new(storedFile)
	batch.Queue(`
		SELECT format, content, object_key, sha256 FROM `+table(max(no, 0))+`
		WHERE label_id = $1 AND file_no = $2::bigint`, labelID, no,
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&f.Format, &f.Content, &f.objectKey, &f.sum}, func() error {
			f.found = true
			return nil
		})
		return err
	})
	return f
}

func (s *Store) content(ctx context.Context, f *storedFile) (doc carrier.Document, err error) {
	if !f.found {
		return doc, ErrNotFound
	}
	doc = carrier.Document{Format: f.Format, Content: f.Content}
	if f.objectKey != nil {
		doc.Content, err = s.download(ctx, f.File)
	}
	return doc, err
}

func (s *Store) download(ctx context.Context, f File) ([]byte, error) {
	if s.objects == nil {
		return nil, fmt.Errorf("%w: this process has none configured; set WAYBILL_DOCUMENT_STORE", ErrStorage)
	}
	content, err := s.objects.Get(ctx, *f.objectKey)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missingError(*f.objectKey + " does not exist")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: reading %s: %w", ErrStorage, *f.objectKey, err)
	}
	if sum := sha256.Sum256(content); !bytes.Equal(sum[:], f.sum) {
		return nil, missingError(*f.objectKey + " does not match its checksum")
	}
	return content, nil
}

// missingError is both an ErrMissing and an ErrStorage.
type missingError string

func (e missingError) Error() string { return "the object " + string(e) }

func (missingError) Unwrap() []error { return []error{ErrMissing, ErrStorage} }

// Forms lists a label's stored forms, without their content.
func (s *Store) Forms(ctx context.Context, labelID uuid.UUID) ([]File, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT label_id, file_no, kind, format, NULL::bytea, copies FROM label_forms WHERE label_id = $1 AND kind <> $2 ORDER BY file_no`,
		labelID, PieceKind)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[File])
}
