// Package requestlog records the requests that reach the simulator. It stores no headers or bodies,
// because they hold secrets and addresses.
package requestlog

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"waybill/simulator/internal/fault"
	"waybill/simulator/internal/wire"
)

// Request is one line of the log. It is written when the request ends, so lines are not sorted by At.
type Request struct {
	At    time.Time `json:"at"`
	Ended time.Time `json:"ended"`

	// Route is the pattern that matched, such as "POST /labels/{id}/void".
	Route string `json:"route"`

	// Status is 0 if the connection was dropped without a response.
	Status int `json:"status"`

	// Reference is set for valid purchases, Parcels for manifests and tracking, and Fault for all three.
	Reference string      `json:"reference,omitzero"`
	Parcels   int         `json:"parcels,omitzero"`
	Fault     fault.Fault `json:"fault,omitzero"`
}

// Log is a file of JSON lines. It is safe for concurrent use.
type Log struct {
	file   *os.File
	now    func() time.Time
	logger *zap.Logger
}

// Open opens the file for appending, and creates it if it is absent.
func Open(path string, now func() time.Time, logger *zap.Logger) (*Log, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return nil, fmt.Errorf("creating the request log's directory: %w", err)
	}
	file, err := os.OpenFile(filepath.Clean(path), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the request log: %w", err)
	}
	return &Log{file: file, now: now, logger: logger}, nil
}

// Close closes the file. l may be nil.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	return l.file.Close()
}

type contextKey struct{}

// Serve passes the request to mux and logs it, even if the handler aborts.
func (l *Log) Serve(mux *http.ServeMux, w http.ResponseWriter, r *http.Request) {
	entry := &Request{At: l.now().UTC()}
	r = r.WithContext(context.WithValue(r.Context(), contextKey{}, entry))
	defer func() {
		entry.Route, entry.Ended = r.Pattern, l.now().UTC()
		if _, err := l.file.Write(append(wire.Encode(entry), '\n')); err != nil {
			l.logger.Error("request is not in the request log", zap.Error(err))
		}
	}()
	mux.ServeHTTP(statusWriter{w, entry}, r)
}

// NotePurchase adds a purchase's reference and fault to the entry of r, if r is being logged.
func NotePurchase(r *http.Request, reference string, f fault.Fault) {
	if entry, ok := r.Context().Value(contextKey{}).(*Request); ok {
		entry.Reference, entry.Fault = reference, f
	}
}

// NoteParcels adds the size and fault of a manifest or tracking request to the entry of r, if r is being logged.
func NoteParcels(r *http.Request, parcels int, f fault.Fault) {
	if entry, ok := r.Context().Value(contextKey{}).(*Request); ok {
		entry.Parcels, entry.Fault = parcels, f
	}
}

// statusWriter copies the response's status to the entry.
type statusWriter struct {
	http.ResponseWriter
	entry *Request
}

func (w statusWriter) WriteHeader(status int) {
	w.entry.Status = status
	w.ResponseWriter.WriteHeader(status)
}

func (w statusWriter) Write(b []byte) (int, error) {
	w.entry.Status = cmp.Or(w.entry.Status, http.StatusOK)
	return w.ResponseWriter.Write(b)
}

// Unwrap lets [http.ResponseController] flush and hijack the connection.
func (w statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
