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
	Bytes        int64
}

// Names returns the names of the file and of the archives around it.
func (f *File) Names() (names []string) {
	for ; f != nil; f = f.archive {
		names = append(names, f.Name)
	}
	return names
}

// Completes returns the hashes of the versions that were read while the file, or an archive around it, was still arriving. Such a
// version has the same name, is shorter, and has the bytes with which the file begins.
func (f *File) Completes(versions []Version) (hashes []string, err error) {
	versions = slices.SortedFunc(slices.Values(versions), func(a, b Version) int { return cmp.Compare(a.Bytes, b.Bytes) })
	for ; f != nil; f = f.archive {
		sum, hashed := sha256.New(), int64(0)
		for _, v := range versions {
			if v.Name != f.Name || v.Bytes >= f.Size() {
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
