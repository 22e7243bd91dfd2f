package ingest

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"slices"
)

// Version is content that was once read under a name.
type Version struct {
	Name, SHA256 string
	Bytes, Lines int64
}

// minPacked is the number of compressed bytes from which the beginning of an archive is more than its header.
const minPacked = 64

// Names returns the names of the file and of the archives around it.
func (f *File) Names() (names []string) {
	for ; f != nil; f = f.archive {
		names = append(names, f.Name)
	}
	return names
}

// Completes returns the hashes of the versions that were read while the file, or an archive around it, was still arriving. Such a
// version has the same name, is shorter, and has the bytes with which the file begins. It must also have a line or compressed data, because
// next week's invoice begins with the same header, and must not hide that this week's was lost.
func (f *File) Completes(versions []Version) (hashes []string, err error) {
	versions = slices.SortedFunc(slices.Values(versions), func(a, b Version) int { return cmp.Compare(a.Bytes, b.Bytes) })
	for packed := f.workbook; f != nil; f, packed = f.archive, true {
		sum, hashed := sha256.New(), int64(0)
		for _, v := range versions {
			if v.Name != f.Name || v.Bytes >= f.Size() || v.Lines == 0 && (!packed || v.Bytes < minPacked) {
				continue
			}
			if _, err := io.Copy(sum, io.NewSectionReader(f.data, hashed, v.Bytes-hashed)); err != nil {
				return nil, err
			}
			if hashed = v.Bytes; hex.EncodeToString(sum.Sum(nil)) == v.SHA256 {
				hashes = append(hashes, v.SHA256)
			}
		}
	}
	return hashes, nil
}
