package ingest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"syscall"

	"waybill/carrier/invoice"
)

// budget counts the bytes written to temporary files, up to [MaxBytes] unless it is unlimited.
type budget struct {
	used      int64
	unlimited bool
	onBytes   progress
}

// progress is an [Input.OnBytes], which may be nil.
type progress func(bytes int)

func (p progress) add(bytes int) {
	if p != nil {
		p(bytes)
	}
}

// anySize is the remedy for an input that exceeds [MaxBytes].
const anySize = "give it to `reconcile nightly` as uncompressed CSV, which may have any size"

// transientError is a fault that a later attempt may not meet. It is not an [invoice.FileError] until [Unpack] returns
// it, because that would be stored as the reading of the file's content, together with the lines before it.
type transientError string

func (e transientError) Error() string { return string(e) }

// spool copies r to a temporary file and passes it to use. The file is unlinked at once, so that a
// killed process leaves no invoice data behind.
func (b *budget) spool(ctx context.Context, r io.Reader, use func(*io.SectionReader) error) error {
	room := MaxBytes - b.used
	if b.unlimited {
		room = math.MaxInt64 - 1
	}
	tooLarge := invoice.Unreadable("the file, or what it unpacks to, is larger than the limit of %d MiB: %s", MaxBytes>>20, anySize)
	declared := declaredSize(r)
	if declared > room {
		return tooLarge
	}
	file, err := os.CreateTemp("", "waybill-invoice-")
	if err != nil {
		return explainFullDisk(err, 0)
	}
	defer func() { _ = file.Close() }()
	if err := os.Remove(file.Name()); err != nil {
		return err
	}
	size, err := io.CopyBuffer(struct{ io.Writer }{file}, io.LimitReader(input{ctx, r, b.onBytes}, room+1), make([]byte, 256<<10))
	if b.used += size; size > room {
		return tooLarge
	}
	if err != nil {
		return explainFullDisk(err, size)
	}
	if b.unlimited && declared > 0 && size != declared {
		return errChanged // A carrier is still uploading it.
	}
	return use(io.NewSectionReader(cancellable{ctx, file, b.onBytes}, 0, size))
}

// declaredSize returns the size of a local or remote file, or 0 if it is unknown.
func declaredSize(r io.Reader) int64 {
	if file, ok := r.(fs.File); ok {
		if info, err := file.Stat(); err == nil {
			return info.Size()
		}
	}
	return 0
}

func explainFullDisk(err error, written int64) error {
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return err
	}
	return transientError(fmt.Sprintf("the temporary folder %s was full after %d MiB of the file: free some space, or set TMPDIR to a larger folder",
		os.TempDir(), written>>20))
}

// input reports read errors as faults of the file, and stops when cancelled.
type input struct {
	ctx     context.Context //nolint:containedctx // Read takes no context.
	r       io.Reader
	onBytes progress
}

func (i input) Read(p []byte) (int, error) {
	n, err := i.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = Fault(err)
	}
	i.onBytes.add(n)
	return n, cmp.Or(i.ctx.Err(), err)
}

type cancellable struct {
	ctx     context.Context //nolint:containedctx // ReadAt takes no context.
	r       io.ReaderAt
	onBytes progress
}

func (c cancellable) ReadAt(p []byte, offset int64) (int, error) {
	n, err := c.r.ReadAt(p, offset)
	c.onBytes.add(n)
	return n, cmp.Or(c.ctx.Err(), err)
}

// Fault describes an error from opening or reading an input, without its path.
func Fault(err error) *invoice.FileError {
	if fault, ok := errors.AsType[*invoice.FileError](err); ok {
		return fault
	}
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		err = path.Err
	}
	fault := invoice.Unreadable("the file cannot be read: %v", err)
	if errors.Is(err, fs.ErrNotExist) {
		fault.Fault = invoice.FileMissing
	}
	return fault
}

// OpenFile opens a local input. It refuses a pipe, which would block.
func OpenFile(path string) (io.ReadCloser, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, invoice.Unreadable("it is not a regular file: save the invoice to a file first")
	}
	return os.Open(path) //nolint:gosec // G304: the operator names the file.
}
