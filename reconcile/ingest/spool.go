package ingest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"waybill/reconcile/invoice"
)

// budget counts the bytes written to temporary files, up to [MaxBytes].
type budget struct{ used int64 }

func tooLarge() error {
	return invoice.Unreadable("the file, or what it unpacks to, is larger than the limit of %d MiB: split it", MaxBytes>>20)
}

// spool copies r to a temporary file and passes it to use. The file is unlinked at once, so that a
// killed process leaves no invoice data behind.
func (b *budget) spool(ctx context.Context, r io.Reader, use func(*io.SectionReader) error) error {
	var declared int64
	if file, ok := r.(fs.File); ok {
		if info, err := file.Stat(); err == nil {
			declared = info.Size()
		}
	}
	if declared > MaxBytes {
		return tooLarge()
	}
	file, err := os.CreateTemp("", "waybill-invoice-")
	if local, ok := r.(*os.File); err != nil && ok {
		// A read-only container has no temporary folder.
		return use(io.NewSectionReader(cancellable{local, ctx.Err}, 0, declared))
	}
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if err := os.Remove(file.Name()); err != nil {
		return err
	}
	size, err := io.CopyBuffer(struct{ io.Writer }{file}, io.LimitReader(input{r, ctx.Err}, MaxBytes-b.used+1), make([]byte, 256<<10))
	if b.used += size; b.used > MaxBytes {
		return tooLarge()
	}
	if err != nil {
		return err
	}
	return use(io.NewSectionReader(cancellable{file, ctx.Err}, 0, size))
}

// input reports read errors as faults of the file, and stops when cancelled.
type input struct {
	r         io.Reader
	cancelled func() error
}

func (i input) Read(p []byte) (int, error) {
	n, err := i.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = Fault(err)
	}
	return n, cmp.Or(i.cancelled(), err)
}

type cancellable struct {
	r         io.ReaderAt
	cancelled func() error
}

func (c cancellable) ReadAt(p []byte, offset int64) (int, error) {
	n, err := c.r.ReadAt(p, offset)
	return n, cmp.Or(c.cancelled(), err)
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
