package ingest

import (
	"archive/zip"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile/workbook"
)

// Limits of one input, including everything inside it.
const (
	// MaxBytes limits all that an input unpacks to. It also limits a stream, unless [Input.AnySize] is set.
	MaxBytes   = 1 << 30
	maxNesting = 3
	maxMembers = 1000
)

// Input is a file or an archive to read.
type Input struct {
	Name    string
	Content io.Reader
	// AnySize lifts the limit on the input's size, for a source that the operator has chosen. The limits on what it
	// unpacks to still apply.
	AnySize bool
	// SpareMemory applies [workbook.Options.SpareMemory] to the input's workbooks.
	SpareMemory bool
	// OnBytes, if set, receives the number of bytes of each download or read.
	OnBytes func(n int)
}

// File is a text file or workbook, after unpacking. It is valid during the callback of [Unpack].
type File struct {
	// Name is "archive.zip/member.csv" for a member of an archive.
	Name, SHA256 string

	data            *io.SectionReader
	workbook        bool
	workbookOptions workbook.Options
	refused         *invoice.FileError
	budget          *budget
	// local is the input, if it is read in place.
	local *localFile
	// archive is the file that contains this one, or nil.
	archive *File
}

// Size returns the size of the file in bytes.
func (f *File) Size() int64 { return f.data.Size() }

// openWorkbook opens a file that is a workbook.
func (f *File) openWorkbook() (*workbook.Book, error) {
	book, err := workbook.Open(f.data, f.Size(), f.workbookOptions)
	return book, explainFullDisk(err, 0)
}

// Wanted reports whether a file in a folder or archive should be read. Only known non-invoices are
// ignored, so that an invoice with an unusual name is never lost.
func Wanted(name string) bool {
	name = strings.ToLower(filepath.Base(name))
	extension := filepath.Ext(name)
	return !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "~$") && strings.TrimSuffix(name, extension) != "readme" &&
		!slices.Contains([]string{".pdf", ".part", ".filepart", ".tmp", ".crdownload"}, extension)
}

// Unpack calls each for the input or, if it is a ZIP or gzip archive, for every file in it. A
// damaged archive is passed as a file whose reading is refused. If the input itself cannot be read
// or is too large, Unpack returns an [invoice.FileError].
//
// It works on a private copy, so the input may change or be a stream. A local file that is too large for that is read
// in place, and Unpack returns an [invoice.FileError] if it changes.
func Unpack(ctx context.Context, in Input, each func(*File) error) (err error) {
	u := unpacker{each: each, local: inPlace(in), budget: budget{onBytes: in.OnBytes}, spareMemory: in.SpareMemory}
	visit := func(data *io.SectionReader) error { return u.visit(ctx, in.Name, data, nil) }
	if u.local != nil {
		err = visit(io.NewSectionReader(cancellable{ctx, u.local, in.OnBytes}, 0, u.local.opened.Size()))
	} else {
		err = (&budget{unlimited: in.AnySize, onBytes: in.OnBytes}).spool(ctx, in.Content, visit)
	}
	if transient, ok := errors.AsType[transientError](err); ok {
		return invoice.Unreadable("%s", transient)
	}
	return err
}

type unpacker struct {
	each        func(*File) error
	local       *localFile
	budget      budget
	members     int
	spareMemory bool
}

func (u *unpacker) visit(ctx context.Context, name string, data *io.SectionReader, archive *File) error {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(data, 0, data.Size())); err != nil {
		return err
	}
	f := &File{Name: carrier.Sanitise(name), SHA256: hex.EncodeToString(sum.Sum(nil)), data: data, budget: &u.budget, local: u.local, archive: archive}
	f.workbookOptions.SpareMemory = u.spareMemory
	members, err := f.members()
	if err == nil && len(members) == 0 {
		return u.each(f)
	}
	if err == nil {
		err = u.visitAll(ctx, members, f)
	}
	if errors.As(err, &f.refused) {
		return u.each(f)
	}
	return err
}

func (u *unpacker) visitAll(ctx context.Context, members []member, archive *File) error {
	declared := uint64(max(u.budget.used, 0))
	for _, m := range members {
		declared += min(m.size, MaxBytes+1)
	}
	switch u.members += len(members); {
	case len(archive.Names()) > maxNesting:
		return invoice.Unreadable("archives are nested deeper than the limit of %d: unpack the file first", maxNesting)
	case u.members > maxMembers:
		return invoice.Unreadable("the archive has more files than the limit of %d: unpack it first", maxMembers)
	case declared > MaxBytes:
		return invoice.Unreadable("the archive declares more than the limit of %d MiB: %s", MaxBytes>>20, anySize)
	}
	for _, m := range members {
		r, err := m.open()
		if err != nil {
			return damagedArchive()
		}
		err = u.budget.spool(ctx, r, func(data *io.SectionReader) error { return u.visit(ctx, m.name, data, archive) })
		if _ = r.Close(); err != nil {
			return err
		}
	}
	return nil
}

// member is a file in an archive, with the size that the archive declares. A gzip file has the size 0, so only
// [budget.spool] limits it.
type member struct {
	name string
	size uint64
	open func() (io.ReadCloser, error)
}

// members lists the files in an archive. It returns none for any other file.
func (f *File) members() ([]member, error) {
	var head [4]byte
	_, _ = f.data.ReadAt(head[:], 0) // A shorter file matches no signature.
	if string(head[:2]) == "\x1f\x8b" {
		return []member{{f.Name, 0, func() (io.ReadCloser, error) { return gzip.NewReader(f.data) }}}, nil
	}
	if string(head[:]) != "PK\x03\x04" {
		return nil, nil
	}
	archive, err := zip.NewReader(f.data, f.Size())
	if err != nil {
		return nil, damagedArchive()
	}
	var members []member
	for _, m := range archive.File {
		switch {
		case m.Name == "[Content_Types].xml":
			f.workbook = true
			return nil, nil
		case m.Name == "mimetype":
			return nil, invoice.Unreadable("the file is an OpenDocument spreadsheet: save it as XLSX or CSV")
		case !m.FileInfo().IsDir() && Wanted(m.Name):
			members = append(members, member{f.Name + "/" + m.Name, m.UncompressedSize64, m.Open})
		}
	}
	if len(members) == 0 {
		return nil, invoice.Unreadable("the archive contains no data file: download the invoice as CSV")
	}
	return members, nil
}

func damagedArchive() error {
	return invoice.Unreadable("the archive is damaged or encrypted: download it again")
}
