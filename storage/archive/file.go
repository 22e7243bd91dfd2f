package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
)

// staging is the folder of the files that query engines must not count.
const staging = "_staging"

// File is a row of archive_files. A file is named after its checksum.
type File struct {
	ID      int32
	Dataset Dataset
	Day     time.Time
	SHA256  string
}

// Latest is the condition for [Files] that selects the newest file.
const Latest = `f.file_id = (SELECT max(file_id) FROM archive_files)`

// Files returns the files f that meet a condition, oldest first.
func Files(ctx context.Context, db Querier, condition string, args ...any) ([]File, error) {
	rows, _ := db.Query(ctx, `SELECT f.file_id, f.dataset, f.day, f.sha256 FROM archive_files AS f WHERE `+condition+` ORDER BY f.file_id`, args...)
	files, err := pgx.CollectRows(rows, pgx.RowToStructByPos[File])
	if err != nil {
		return nil, fmt.Errorf("listing archive files: %w", err)
	}
	return files, nil
}

// Checksum returns the SHA256 of a file with the given content.
func Checksum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// Key is where query engines find the file.
func (f File) Key() string {
	return fmt.Sprintf("%s/day=%s/%s.parquet", f.Dataset, f.Day.Format(time.DateOnly), f.SHA256)
}

// StagingKey is where the file is before it is published.
func (f File) StagingKey() string { return staging + "/" + f.SHA256 }

// SuccessorKey has the checksum of the file that has replaced this one, if any. A restored database needs it to find its rows.
func (f File) SuccessorKey() string { return "_replaced/" + f.SHA256 }

// Timeout bounds the transfer of one file.
const Timeout = 20 * time.Second

// Read returns the verified content of the file or, if that has been replaced, of its successor.
func (f File) Read(ctx context.Context, store Store) ([]byte, error) {
	content, err := f.readOwn(ctx, store)
	if !errors.Is(err, fs.ErrNotExist) {
		return content, err
	}
	limited, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	successor, successorErr := store.Get(limited, f.SuccessorKey())
	if successorErr != nil {
		return nil, err
	}
	f.SHA256 = string(successor)
	return f.readOwn(ctx, store)
}

func (f File) readOwn(ctx context.Context, store Store) (content []byte, err error) {
	// It may be published between the first two reads.
	for _, key := range []string{f.Key(), f.StagingKey(), f.Key()} {
		if content, err = f.ReadAt(ctx, store, key); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return content, err
}

// ReadAt returns the content under a key, if it is this file's.
func (f File) ReadAt(ctx context.Context, store Store, key string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	content, err := store.Get(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", key, err)
	}
	if Checksum(content) != f.SHA256 {
		return nil, fmt.Errorf("%s does not match its checksum; restore it from a backup", key)
	}
	return content, nil
}

// The state that all of a process's readers share.
var (
	// ReadFailures counts the files that this process could not read.
	ReadFailures = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "waybill_archive_read_failures_total", Help: "Reads of archived history that failed because a file was unreachable, missing or damaged.",
	})

	// reading bounds the memory of concurrent reads.
	reading = make(chan struct{}, 8)

	// stores keeps the connections of each location.
	stores sync.Map
)

// Located returns the store that the database names. A bucket's credentials come from the process's environment.
func Located(ctx context.Context, db Querier) (Store, error) {
	var location string
	if err := db.QueryRow(ctx, `SELECT location FROM archive_state`).Scan(&location); err != nil {
		return nil, fmt.Errorf("reading the archive's location: %w", err)
	}
	if store, ok := stores.Load(location); ok {
		return store.(Store), nil
	}
	store, err := Open(location, os.Getenv)
	if err != nil {
		return nil, unavailable(err)
	}
	stores.Store(location, store)
	return store, nil
}

// decoded reads a file and passes it to decode, within the process's limit on concurrent reads.
func decoded[T any](ctx context.Context, store Store, f File, decode func([]byte) ([]T, error)) ([]T, error) {
	select {
	case reading <- struct{}{}:
		defer func() { <-reading }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: too many reads are in flight", ErrUnavailable)
	}
	content, err := f.Read(ctx, store)
	var rows []T
	if err == nil {
		rows, err = decode(content)
	}
	if errors.Is(err, context.Canceled) {
		return nil, err
	}
	if err != nil {
		return nil, unavailable(err)
	}
	return rows, nil
}

func unavailable(err error) error {
	ReadFailures.Inc()
	return fmt.Errorf("%w: %w", ErrUnavailable, err)
}
