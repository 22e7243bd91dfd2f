// Package connlimit divides a pool's connections, so that slow work delays only other slow work.
//
// Work has a [Class] and an owner, such as a caller, a page or a periodic task. Each class may hold half of the pool. An
// owner never gets the last slot of a class, and the classes together never get the pool's last connection, unless the pool
// is too small for that. Work without a class is not limited: orders, leases and reads by key.
//
// A request or a task gets its class from [With], and then holds a slot only while it has a connection. An operation can
// also hold a slot throughout, with [Limiter.Acquire].
//
// A separate pool for each kind of work would not fit a server with 25 connections.
package connlimit

import (
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Class says how long work may hold a connection.
type Class int

const (
	// Slow work may read many rows: lists, reports and most periodic tasks.
	Slow Class = iota
	// Short work reads few rows, but may wait for a lock or arrive in bulk. It never waits for Slow work.
	Short
)

// Exports is the owner of all exports, each of which holds its connection until it has been downloaded.
const Exports = "/exports"

// Limiter holds the slots of one pool.
type Limiter struct {
	perClass int64
	classes  [2]*semaphore.Weighted
	total    *semaphore.Weighted
	owners   sync.Map // from work to *semaphore.Weighted

	mu    sync.Mutex
	slots map[*work]*slot
}

// work is one request, or one run of a task.
type work struct {
	class Class
	owner string
}

// slot is shared by the nested queries of one request or task, which would otherwise wait for each other.
type slot struct {
	users int
	held  []*semaphore.Weighted
}

func newLimiter(perClass, poolSize int32) *Limiter {
	n := int64(max(perClass, 1))
	return &Limiter{
		perClass: n, classes: [2]*semaphore.Weighted{semaphore.NewWeighted(n), semaphore.NewWeighted(n)},
		total: semaphore.NewWeighted(max(int64(poolSize)-1, n+1)), slots: map[*work]*slot{},
	}
}

// PerClass returns the number of slots of each class.
func (l *Limiter) PerClass() int64 { return l.perClass }

type workKey struct{}

// With returns a context whose queries wait for a slot. Goroutines that query concurrently each need their own such
// context. Owners are never forgotten, so they must come from a small set.
func With(ctx context.Context, class Class, owner string) context.Context {
	return context.WithValue(ctx, workKey{}, &work{class, owner})
}

// Without undoes [With], for a query that more urgent work may depend on.
func Without(ctx context.Context) context.Context { return context.WithValue(ctx, workKey{}, nil) }

// Acquire waits for a slot, unless the context's work already has one. It fails only if ctx ends.
func (l *Limiter) Acquire(ctx context.Context, class Class, owner string) (release func(), err error) {
	w, ok := ctx.Value(workKey{}).(*work)
	if !ok {
		w = new(work)
	}
	if s := l.join(w); s != nil {
		return func() { l.leave(w, s) }, nil
	}
	own, _ := l.owners.LoadOrStore(work{class, owner}, semaphore.NewWeighted(max(l.perClass-1, 1)))
	s := &slot{users: 1}
	for _, limit := range []*semaphore.Weighted{own.(*semaphore.Weighted), l.classes[class], l.total} {
		if err := limit.Acquire(ctx, 1); err != nil {
			l.leave(w, s)
			return nil, err
		}
		s.held = append(s.held, limit)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slots[w] = s
	return func() { l.leave(w, s) }, nil
}

// join adds a user to the work's slot. It returns nil if the work has none.
func (l *Limiter) join(w *work) *slot {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.slots[w]
	if s != nil {
		s.users++
	}
	return s
}

func (l *Limiter) leave(w *work, s *slot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.users--; s.users > 0 {
		return
	}
	if l.slots[w] == s {
		delete(l.slots, w)
	}
	for _, limit := range s.held {
		limit.Release(1)
	}
}
