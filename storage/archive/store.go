package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"waybill/internal/s3bucket"
)

// Store is a folder or a prefix in a bucket. Keys are separated by slashes.
type Store interface {
	// Put returns once the file is durable. A reader sees all of it or none.
	Put(ctx context.Context, key string, content []byte) error

	// Get returns an error that matches [fs.ErrNotExist] if there is no such file.
	Get(ctx context.Context, key string) ([]byte, error)

	// Delete succeeds if there is no such file.
	Delete(ctx context.Context, key string) error

	// Walk visits the keys below a folder. It ends with the first error, which it returns.
	Walk(ctx context.Context, folder string, visit func(key string) error) error
}

// Open returns the store at an absolute path, or at a bucket's URL. It makes no request.
func Open(location string, getenv func(string) string) (Store, error) {
	switch {
	case strings.Contains(location, "://"):
		b, err := s3bucket.Open(location, getenv)
		return bucket{b}, err
	case filepath.IsAbs(location):
		return folder(location), nil
	default:
		return nil, errors.New("expected an absolute path, or a URL such as https://s3.us-east-1.amazonaws.com/BUCKET/PREFIX")
	}
}

type bucket struct{ *s3bucket.Bucket }

const listPage = 1000

func (b bucket) Walk(ctx context.Context, folder string, visit func(string) error) error {
	for after := folder + "/"; ; {
		keys, err := b.List(ctx, after, listPage)
		if err != nil {
			return err
		}
		for _, after = range keys {
			if !strings.HasPrefix(after, folder+"/") {
				return nil
			}
			if err := visit(after); err != nil {
				return err
			}
		}
		if len(keys) < listPage {
			return nil
		}
	}
}

// folder is never created: one that is missing may be a volume that is not mounted.
type folder string

// in runs do, but returns at the end of ctx, because calls to a network file system can hang.
func (f folder) in(ctx context.Context, do func(*os.Root) error) error {
	done := make(chan error, 1)
	go func() {
		root, err := os.OpenRoot(string(f))
		if err != nil {
			done <- fmt.Errorf("opening the archive's folder, which must exist: %v", err) //nolint:errorlint // It is not a missing file.
			return
		}
		defer func() { _ = root.Close() }()
		done <- do(root)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f folder) Put(ctx context.Context, key string, content []byte) error {
	return f.in(ctx, func(root *os.Root) error {
		// Query engines must not see a part of the file.
		partial := path.Join(staging, path.Base(key)+".partial")
		if err := errors.Join(root.MkdirAll(staging, 0o750), root.MkdirAll(path.Dir(key), 0o750)); err != nil {
			return err
		}
		if err := root.WriteFile(partial, content, 0o640); err != nil {
			return err
		}
		if err := flush(root, partial); err != nil {
			return err
		}
		if err := root.Rename(partial, key); err != nil {
			return err
		}
		for dir := path.Dir(key); ; dir = path.Dir(dir) {
			if err := flush(root, dir); err != nil || dir == "." {
				return err
			}
		}
	})
}

func flush(root *os.Root, name string) error {
	file, err := root.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

func (f folder) Get(ctx context.Context, key string) ([]byte, error) {
	var content []byte
	if err := f.in(ctx, func(root *os.Root) (err error) {
		content, err = root.ReadFile(key)
		return err
	}); err != nil {
		return nil, err
	}
	return content, nil
}

func (f folder) Delete(ctx context.Context, key string) error {
	err := f.in(ctx, func(root *os.Root) error { return root.Remove(key) })
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (f folder) Walk(ctx context.Context, dir string, visit func(string) error) error {
	var keys []string
	if err := f.in(ctx, func(root *os.Root) error {
		return fs.WalkDir(root.FS(), dir, func(key string, entry fs.DirEntry, err error) error {
			if key == dir && errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			if err == nil && !entry.IsDir() {
				keys = append(keys, key)
			}
			return err
		})
	}); err != nil {
		return err
	}
	for _, key := range keys {
		if err := visit(key); err != nil {
			return err
		}
	}
	return nil
}
