package archive

import (
	"context"
	"errors"
	"io/fs"

	"waybill/internal/storeprobe"
)

// Probe tries the archiver's operations on a test file. The file is in the staging folder, where neither query
// engines nor the ownership check look.
func Probe(ctx context.Context, store Store) error {
	if f, isFolder := store.(folder); isFolder {
		if _, err := f.Get(ctx, staging); errors.Is(err, fs.ErrNotExist) {
			// A staging folder that is created now belongs to this user, and a worker might be unable to write
			// to it. It is deleted only if it is empty.
			defer func() { _ = f.Delete(ctx, staging) }()
		}
	}
	return storeprobe.Run(ctx, store, staging+"/waybill-probe-", func() (keys []string, err error) {
		err = store.Walk(ctx, staging, func(key string) error {
			keys = append(keys, key)
			return nil
		})
		return keys, err
	})
}
