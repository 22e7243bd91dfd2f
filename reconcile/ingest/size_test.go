package ingest

import (
	"archive/zip"
	"cmp"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
)

func TestOnlyAnUnlimitedBudgetTakesAStreamBeyondTheLimit(t *testing.T) {
	t.Parallel()
	spool := func(b budget) error {
		return b.spool(t.Context(), strings.NewReader("ab"), func(*io.SectionReader) error { return nil })
	}
	require.NoError(t, spool(budget{used: MaxBytes - 2}))
	require.ErrorContains(t, spool(budget{used: MaxBytes - 1}), "limit of 1024 MiB")
	require.NoError(t, spool(budget{used: MaxBytes - 1, unlimited: true}))
}

func TestTheNightlyRunStillLimitsArchives(t *testing.T) {
	t.Parallel()
	var huge strings.Builder
	w := zip.NewWriter(&huge)
	_, err := w.CreateRaw(&zip.FileHeader{Name: "a.csv", UncompressedSize64: MaxBytes + 1})
	require.NoError(t, cmp.Or(err, w.Close()))
	previews, err := Inspect(t.Context(), Input{Name: "a.zip", Content: strings.NewReader(huge.String()), AnySize: true}, Options{})
	require.NoError(t, err)
	require.Regexp(t, "limit of 1024 MiB.* uncompressed", previews[0].Refused.Advice)
}

func TestALargeLocalFileIsReadInPlace(t *testing.T) {
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "a.csv"))
	require.NoError(t, err)
	defer func() { _ = file.Close() }()
	require.Nil(t, inPlace(Input{Content: file}))
	require.NotNil(t, inPlace(Input{Content: file, AnySize: true}))

	const size = 5 << 30 // The file is sparse.
	_, err = file.WriteAt([]byte("across"), size-3)
	require.NoError(t, err)
	end := make([]byte, 10)
	n, err := inPlace(Input{Content: file}).ReadAt(end, size-3)
	require.ErrorIs(t, err, io.EOF)
	require.Equal(t, "across", string(end[:n]))
}

// growing is a remote file that has more content than it had when it was opened.
type growing struct {
	fs.File
	content io.Reader
}

func (g growing) Read(p []byte) (int, error) { return g.content.Read(p) }

func TestADownloadThatGrowsIsRefused(t *testing.T) {
	t.Parallel()
	download := func(content string) error {
		opened, err := fstest.MapFS{"a.csv": {Data: []byte(header + charge)}}.Open("a.csv")
		require.NoError(t, err)
		_, err = Inspect(t.Context(), Input{Name: "a.csv", Content: growing{opened, strings.NewReader(content)}, AnySize: true}, Options{})
		return err
	}
	require.NoError(t, download(header+charge))
	require.ErrorContains(t, download(header+charge+charge), "changed while it was being read")
}

// A refused archive would be stored, and not read again when there is room.
func TestAFullTemporaryFolderIsNoFaultOfAnArchive(t *testing.T) {
	t.Parallel()
	var calls int
	err := Unpack(t.Context(), Input{Name: "a.zip", Content: strings.NewReader(zipped("a.csv", header+charge))}, func(*File) error {
		calls++
		return explainFullDisk(&fs.PathError{Op: "write", Err: syscall.ENOSPC}, 3<<20)
	})
	var fault *invoice.FileError
	require.ErrorAs(t, err, &fault)
	require.Regexp(t, "full after 3 MiB.* TMPDIR", fault.Advice)
	require.Equal(t, 1, calls)
}

func TestProgressIncludesWhatAnArchiveUnpacksTo(t *testing.T) {
	t.Parallel()
	content, read := header+strings.Repeat(charge, 1000), 0
	in := Input{Content: strings.NewReader(gzipped(content)), OnBytes: func(n int) { read += n }}
	require.NoError(t, Unpack(t.Context(), in, func(*File) error { return nil }))
	require.Greater(t, read, len(content))
}

func TestTheTrailerOfATruncatedGzipFileIsNotItsSize(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	w, err := gzip.NewWriterLevel(&b, gzip.NoCompression)
	require.NoError(t, err)
	_, err = io.WriteString(w, strings.Repeat("z", 3<<20))
	require.NoError(t, cmp.Or(err, w.Close()))
	require.ErrorContains(t, inspect(t, b.String()[:2<<20], Options{})[0].Refused, "unexpected EOF")
}

func TestUnpackingAGzipFileStopsAtTheLimit(t *testing.T) {
	t.Parallel()
	const room = 1000
	unpack := func(size int) (refused *invoice.FileError, unpacked int64) {
		u := unpacker{budget: budget{used: MaxBytes - room}, each: func(f *File) error {
			refused = f.refused
			return nil
		}}
		packed := strings.NewReader(gzipped(strings.Repeat("z", size)))
		require.NoError(t, u.visit(t.Context(), "a.gz", io.NewSectionReader(packed, 0, packed.Size()), nil))
		return refused, u.budget.used - (MaxBytes - room)
	}
	refused, _ := unpack(room)
	require.Nil(t, refused)
	refused, unpacked := unpack(1 << 20)
	require.ErrorContains(t, refused, "limit of 1024 MiB")
	require.LessOrEqual(t, unpacked, int64(room+1))
}
