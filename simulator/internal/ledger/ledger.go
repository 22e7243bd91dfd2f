// Package ledger stores the simulator's charges, voids and prepared shipments as JSON lines.
package ledger

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"go.uber.org/zap"

	"waybill/simulator/internal/wire"
)

// Ledger is an append-only file with in-memory indexes. Concurrent appends share one fsync, which
// allows thousands of charges per second.
type Ledger struct {
	file *os.File
	wake chan struct{}
	done chan struct{}

	mu     sync.Mutex
	seq    int64
	next   *batch
	closed bool
	stop   sync.Once

	// These hold only records that are on disk.
	records     []Record
	byLabel     map[string]int
	byTracking  map[string]int
	byKey       map[string]int
	byReference map[string][]int
	byRemoteID  map[string][]int
	byDialect   map[string][]int
}

// batch is a group of records that share an fsync.
type batch struct {
	lines   bytes.Buffer
	records []Record
	synced  chan struct{}
	err     error // set before synced is closed
}

func newBatch() *batch { return &batch{synced: make(chan struct{})} }

var errClosed = errors.New("ledger is closed")

// Open creates or loads the ledger at path.
func Open(path string, log *zap.Logger) (*Ledger, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return nil, fmt.Errorf("making the ledger's folder: %w", err)
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) //nolint:gosec // G304: the operator names it.
	if err != nil {
		return nil, fmt.Errorf("opening ledger: %w", err)
	}
	l := &Ledger{
		file:        file,
		wake:        make(chan struct{}, 1),
		done:        make(chan struct{}),
		next:        newBatch(),
		byLabel:     map[string]int{},
		byTracking:  map[string]int{},
		byKey:       map[string]int{},
		byReference: map[string][]int{},
		byRemoteID:  map[string][]int{},
		byDialect:   map[string][]int{},
	}
	if err := l.load(log); err != nil {
		return nil, errors.Join(fmt.Errorf("reading ledger %s: %w", path, err), file.Close())
	}
	go l.flush()
	return l, nil
}

// readLines returns the file's complete lines, truncates an incomplete last line, and seeks to the end.
func readLines(file *os.File) (lines []byte, tornBytes int, err error) {
	content, err := io.ReadAll(file)
	if err != nil {
		return nil, 0, err
	}
	end := bytes.LastIndexByte(content, '\n') + 1
	if end < len(content) {
		_, err = file.Seek(int64(end), io.SeekStart)
		err = errors.Join(err, file.Truncate(int64(end)))
	}
	return content[:end], len(content) - end, err
}

// load indexes the file. An incomplete last line was never acknowledged, so it is dropped. Any other
// damage is an error, because it could hide a charge.
func (l *Ledger) load(log *zap.Logger) error {
	lines, torn, err := readLines(l.file)
	if err != nil {
		return err
	}
	if torn > 0 {
		log.Warn("cutting off a torn last line of the ledger", zap.Int("bytes", torn))
	}
	for line := range bytes.Lines(lines) {
		var r Record
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("line %d: %w", l.seq+1, err)
		}
		if r.Seq != l.seq+1 {
			return fmt.Errorf("line %d has sequence number %d", l.seq+1, r.Seq)
		}
		l.seq = r.Seq
		l.index(r)
	}
	return nil
}

// Append assigns the record's sequence number, calls assignIDs unless it is nil, and returns when the
// record is on disk.
func (l *Ledger) Append(r Record, assignIDs func(*Record)) (Record, error) {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return Record{}, errClosed
	}
	l.seq++
	r.Seq = l.seq
	if assignIDs != nil {
		assignIDs(&r)
	}
	b := l.next
	b.lines.Write(wire.Encode(r))
	b.lines.WriteByte('\n')
	b.records = append(b.records, r)
	select {
	case l.wake <- struct{}{}:
	default: // A flush is already pending.
	}
	l.mu.Unlock()

	<-b.synced
	return r, b.err
}

// flush writes batches until Close. After a write error the file's content is unknown, so all further
// appends fail.
func (l *Ledger) flush() {
	defer close(l.done)
	for range l.wake {
		l.mu.Lock()
		b := l.next
		l.next = newBatch()
		l.mu.Unlock()

		b.err = l.write(b.lines.Bytes())

		l.mu.Lock()
		if b.err != nil {
			l.closed = true
			// Writing the next batch would leave a gap in the sequence.
			l.next.err = b.err
			close(l.next.synced)
			l.next = newBatch()
		} else {
			for _, r := range b.records {
				l.index(r)
			}
		}
		l.mu.Unlock()
		close(b.synced)
	}
}

func (l *Ledger) write(lines []byte) error {
	if len(lines) == 0 {
		return nil
	}
	if _, err := l.file.Write(lines); err != nil {
		return fmt.Errorf("writing ledger: %w", err)
	}
	if err := l.file.Sync(); err != nil {
		return fmt.Errorf("syncing ledger: %w", err)
	}
	return nil
}

// Close waits for pending appends and closes the file.
func (l *Ledger) Close() error {
	l.mu.Lock()
	l.closed = true
	l.stop.Do(func() { close(l.wake) })
	l.mu.Unlock()
	<-l.done
	return l.file.Close()
}
