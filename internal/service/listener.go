package service

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
)

// Admin is a running admin listener. It reports "alive, but not ready" until Handle is called.
type Admin struct {
	Addr net.Addr

	// Failed receives the error that stopped the listener.
	Failed <-chan error

	server  *http.Server
	handler atomic.Pointer[http.Handler]
}

// Handle replaces the listener's handler.
func (a *Admin) Handle(h http.Handler) { a.handler.Store(&h) }

func listenAdmin(ctx context.Context, addr string, logger *zap.Logger) (*Admin, error) {
	var open net.ListenConfig
	listener, err := open.Listen(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listening on WAYBILL_ADMIN_ADDR: %w. Each process needs its own address for metrics: "+
			"set WAYBILL_API_ADMIN_ADDR or WAYBILL_WORKER_ADMIN_ADDR", err)
	}
	starting := http.NewServeMux()
	starting.Handle("GET /healthz", fixedJSON(http.StatusOK, `{"status":"alive"}`))
	starting.Handle("GET /readyz", fixedJSON(http.StatusServiceUnavailable, `{"status":"waiting for the database"}`))
	failed := make(chan error, 1)
	a := &Admin{Addr: listener.Addr(), Failed: failed, server: AdminServer(prometheus.NewRegistry(), starting, logger)}
	// /metrics is not served yet, so that Prometheus counts a waiting process as down.
	a.Handle(starting)
	a.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		(*a.handler.Load()).ServeHTTP(w, r)
	})
	go func() { failed <- a.server.Serve(listener) }()
	return a, nil
}

func fixedJSON(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}
