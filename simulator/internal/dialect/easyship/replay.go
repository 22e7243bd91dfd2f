package easyship

import (
	"bytes"
	"net/http"
	"time"

	"waybill/simulator/internal/wire"
)

type storedFailure struct {
	at     time.Time
	status int
	body   []byte
}

// replayFailures repeats the error response that a key first got. Statuses 401 and 429 are not stored,
// because those checks run before the key is read.
func (s *server) replayFailures(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		key := r.Header.Get("Idempotency-Key")
		if key == "" || !s.Keyed() {
			next(w, r)
			return
		}
		if failure, ok := s.findFailure(key); ok {
			wire.WriteRaw(w, failure.status, len(failure.body), failure.body)
			return
		}
		rec := &recorder{ResponseWriter: w}
		next(rec, r)
		if rec.status >= http.StatusBadRequest && rec.status != http.StatusTooManyRequests {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.failed[key] = storedFailure{at: s.Now(), status: rec.status, body: rec.body.Bytes()}
		}
	}
}

func (s *server) findFailure(key string) (storedFailure, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	failure, ok := s.failed[key]
	if ok && s.KeyExpired(failure.at) {
		delete(s.failed, key)
		return storedFailure{}, false
	}
	return failure, ok
}

// recorder copies a response as it is written.
type recorder struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
}

// Unwrap lets faults flush or hijack the connection.
func (w *recorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *recorder) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w *recorder) Write(b []byte) (int, error) {
	w.body.Write(b)
	return w.ResponseWriter.Write(b)
}
