// Package storeprobe tries the operations that Waybill needs from an object store, on a test object.
package storeprobe

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"
)

var (
	// ErrReadOnly means that the store does not permit this process to write.
	ErrReadOnly = errors.New("this process may not write there, so putting, listing and deleting are untested")

	// ErrNotTried is for the callers of [Run], which must not write to a store that their database does not own.
	ErrNotTried = errors.New("not tried")
)

// cleanUpTimeout bounds deleting the test object after a failure.
const cleanUpTimeout = 5 * time.Second

// Store is a bucket or a folder. Get returns [fs.ErrNotExist] for a missing object, and Delete ignores one.
type Store interface {
	Put(ctx context.Context, key string, content []byte) error
	Get(ctx context.Context, key string) ([]byte, error)
	Delete(ctx context.Context, key string) error
}

// Run puts, gets, lists and deletes a new object whose key begins with prefix. It then deletes the object again, as
// a worker does after a lost response. list must return the keys that begin with prefix, and may return others.
func Run(ctx context.Context, store Store, prefix string, list func() ([]string, error)) error {
	key, content := prefix+rand.Text(), []byte("Written by waybill doctor. It is safe to delete this file.\n")
	err := store.Put(ctx, key, content)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return ErrReadOnly
	}
	if err != nil {
		err = fmt.Errorf("putting %s: %w", key, err)
	} else if err = find(ctx, store, key, content, list); err == nil {
		err = remove(ctx, store, key)
	}
	if err != nil {
		// Even a put that failed may have been applied. The error names the key, in case this fails too.
		cleaning, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
		defer cancel()
		_ = store.Delete(cleaning, key)
	}
	return err
}

// find checks that a new object can be read and is listed.
func find(ctx context.Context, store Store, key string, content []byte, list func() ([]string, error)) error {
	switch stored, err := store.Get(ctx, key); {
	case err != nil:
		return fmt.Errorf("getting %s: %w", key, err)
	case !bytes.Equal(stored, content):
		return fmt.Errorf("getting %s: its content has changed", key)
	}
	switch keys, err := list(); {
	case err != nil:
		return fmt.Errorf("listing %s: %w", key, err)
	case !slices.Contains(keys, key):
		return fmt.Errorf("listing %s: it exists, but is not in the list", key)
	}
	return nil
}

// remove checks that a deleted object is reported as missing, and that deleting can be repeated.
func remove(ctx context.Context, store Store, key string) error {
	if err := store.Delete(ctx, key); err != nil {
		return fmt.Errorf("deleting %s: %w", key, err)
	}
	switch _, err := store.Get(ctx, key); {
	case err == nil:
		return fmt.Errorf("deleting %s: it can still be read", key)
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("getting %s after deleting it: %w", key, err)
	}
	if err := store.Delete(ctx, key); err != nil {
		return fmt.Errorf("deleting %s again: %w", key, err)
	}
	return nil
}
