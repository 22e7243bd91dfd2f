// Package simtest runs the simulator for its own tests.
package simtest

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/simulator"
)

// Epoch returns the time at which a server's clock starts.
func Epoch() time.Time { return time.Date(2026, time.November, 30, 22, 30, 0, 0, time.UTC) }

// Server is a simulator with its own port, ledger and manual clock.
type Server struct {
	*simulator.Server
	URL string

	// Stop closes the server before the test ends.
	Stop func()

	cfg     simulator.Config
	elapsed atomic.Int64

	// Closing any httptest.Server closes the default client's connections, so each server has its own.
	client *http.Client
}

// New starts a server that stops with the test. The function configure may be nil.
func New(t *testing.T, configure func(*simulator.Config)) *Server {
	t.Helper()
	s := &Server{}
	s.cfg = simulator.Config{
		LedgerPath: filepath.Join(t.TempDir(), "new", "ledger.jsonl"), Seed: 1, Logger: zaptest.NewLogger(t),
		Now: func() time.Time { return Epoch().Add(time.Duration(s.elapsed.Load())) },
	}
	if configure != nil {
		configure(&s.cfg)
	}
	s.start(t)
	return s
}

func (s *Server) start(t *testing.T) {
	t.Helper()
	server, err := simulator.Open(s.cfg)
	require.NoError(t, err)
	front := httptest.NewServer(server)
	s.Server, s.URL, s.client = server, front.URL, front.Client()
	s.Stop = sync.OnceFunc(func() {
		server.Drain()
		front.Close()
		require.NoError(t, server.Close())
	})
	t.Cleanup(s.Stop)
}

// Restart stops the server and starts it again on the same files.
func (s *Server) Restart(t *testing.T) {
	t.Helper()
	s.Stop()
	s.start(t)
}

// Advance moves the clock forward.
func (s *Server) Advance(d time.Duration) { s.elapsed.Add(int64(d)) }
