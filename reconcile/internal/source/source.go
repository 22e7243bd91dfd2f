// Package source lists and downloads invoice files. It never changes or deletes them.
package source

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"waybill/reconcile/ingest"
)

// File is a file that a source offers.
type File struct {
	Name string
	// Version changes when the content does.
	Version string
	Open    func() (io.ReadCloser, error)
	// IsDir marks a subfolder whose files the source does not list. It must not be opened.
	IsDir bool

	// stat is nil if the source offers only complete files.
	stat func() (fs.FileInfo, error)
}

// Source is a place to collect files from.
type Source interface {
	// String names the source, without credentials.
	String() string
	// Validate checks the configuration without connecting.
	Validate() error
	// Each calls visit for every file. It reads secrets with getenv.
	Each(ctx context.Context, getenv func(string) string, visit func(File) error) error
}

// Folder is a local folder. Its subfolders are not read.
type Folder string

func (f Folder) String() string { return string(f) }

// Validate implements [Source].
func (Folder) Validate() error { return nil }

// Each implements [Source].
func (f Folder) Each(_ context.Context, _ func(string) string, visit func(File) error) error {
	entries, err := os.ReadDir(string(f))
	for _, e := range entries {
		path := filepath.Join(string(f), e.Name())
		file := File{Name: e.Name(), Open: func() (io.ReadCloser, error) { return ingest.OpenFile(path) }}
		file.stat = func() (fs.FileInfo, error) { return os.Stat(path) }
		if info, err := file.stat(); err == nil {
			file.Version, file.IsDir = version(info), info.IsDir()
		}
		if err := visit(file); err != nil {
			return err
		}
	}
	return err
}

func version(info fs.FileInfo) string { return fmt.Sprint(info.Size(), info.ModTime().UnixNano()) }
