// Package documenttest provides an in-memory object store for tests.
package documenttest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
)

// Memory is a [waybill/storage/document.ObjectStore]. The zero value is empty and working.
type Memory struct {
	// Down makes every request fail.
	Down atomic.Bool

	objects sync.Map
}

var errDown = errors.New("connection refused")

// Put stores an object.
func (m *Memory) Put(_ context.Context, key string, content []byte) error {
	if m.Down.Load() {
		return errDown
	}
	m.objects.Store(key, slices.Clone(content))
	return nil
}

// Get returns an object.
func (m *Memory) Get(_ context.Context, key string) ([]byte, error) {
	content, ok := m.objects.Load(key)
	if m.Down.Load() || !ok {
		return nil, errDown
	}
	return content.([]byte), nil
}

// Delete removes an object.
func (m *Memory) Delete(_ context.Context, key string) error {
	if m.Down.Load() {
		return errDown
	}
	m.objects.Delete(key)
	return nil
}

// List returns the keys after the given one.
func (m *Memory) List(_ context.Context, after string, limit int) ([]string, error) {
	if m.Down.Load() {
		return nil, errDown
	}
	keys := slices.DeleteFunc(m.Keys(), func(key string) bool { return key <= after })
	return keys[:min(len(keys), limit)], nil
}

// Keys returns all keys in order.
func (m *Memory) Keys() (keys []string) {
	for key := range m.objects.Range {
		keys = append(keys, key.(string))
	}
	slices.Sort(keys)
	return keys
}
