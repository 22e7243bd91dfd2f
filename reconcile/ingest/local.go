package ingest

import (
	"errors"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"sync"
)

const (
	blockBytes = 256 << 10
	errChanged = transientError("the file changed while it was being read, and was not imported: run again when it is complete")
)

// localFile reads a file in place. The file is read several times, so each block must have the same content every time.
// Otherwise the stored lines might not be those of the file's SHA-256.
type localFile struct {
	file   *os.File
	opened fs.FileInfo
	seed   maphash.Seed

	mu sync.Mutex
	// sums has the checksum of each block that has been read, by offset. block is the last one, which begins at start.
	sums  map[int64]uint64
	block []byte
	start int64
	// err is the first failure. A reader of tables may ignore it, so [localFile.check] repeats it.
	err error
}

// inPlace returns the input as a localFile, or nil if it is a stream or should be copied. A copy has the advantage that the file may change.
func inPlace(in Input) *localFile {
	file, ok := in.Content.(*os.File)
	if !ok {
		return nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || !in.AnySize && info.Size() <= MaxBytes && hasTempFolder() {
		return nil
	}
	return &localFile{file: file, opened: info, seed: maphash.MakeSeed(), sums: make(map[int64]uint64), start: -1}
}

// hasTempFolder is false in a read-only container.
func hasTempFolder() bool {
	file, err := os.CreateTemp("", "waybill-invoice-")
	return err == nil && errors.Join(file.Close(), os.Remove(file.Name())) == nil
}

func (f *localFile) ReadAt(p []byte, offset int64) (n int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for n < len(p) && offset < f.opened.Size() {
		if start := offset - offset%blockBytes; f.err == nil && start != f.start {
			f.err = f.load(start)
		}
		if f.err != nil {
			return n, f.err
		}
		copied := copy(p[n:], f.block[offset-f.start:])
		n, offset = n+copied, offset+int64(copied)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *localFile) load(start int64) error {
	if f.block == nil {
		f.block = make([]byte, min(blockBytes, f.opened.Size()))
	}
	f.start, f.block = start, f.block[:min(blockBytes, f.opened.Size()-start)]
	if _, err := f.file.ReadAt(f.block, start); errors.Is(err, io.EOF) {
		return errChanged
	} else if err != nil {
		return transientError(Fault(err).Advice)
	}
	sum := maphash.Bytes(f.seed, f.block)
	if earlier, read := f.sums[start]; read && earlier != sum {
		return errChanged
	}
	f.sums[start] = sum
	return f.compareInfo()
}

// compareInfo notices a file that is still being written, even if the blocks that were read are unchanged.
func (f *localFile) compareInfo() error {
	info, err := f.file.Stat()
	if err != nil {
		return transientError(Fault(err).Advice)
	}
	if info.Size() != f.opened.Size() || !info.ModTime().Equal(f.opened.ModTime()) {
		return errChanged
	}
	return nil
}

// check returns an error if the file has changed or a read has failed. f may be nil.
func (f *localFile) check() error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return f.err
	}
	return f.compareInfo()
}
