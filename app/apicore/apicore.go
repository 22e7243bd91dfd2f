// Package apicore holds what the HTTP and gRPC APIs share: authentication, limits, waiting, errors, logs and
// metrics. A process has one [Core], so a caller's limits cover both APIs together.
package apicore

import (
	"context"
	"fmt"
	"net/http"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/app/caller"
	"waybill/carrier/catalog"
	"waybill/internal/service"
	"waybill/order"
	"waybill/order/records"
	"waybill/order/wave"
	"waybill/outbox/problem"
	"waybill/storage/audit"
)

const (
	// MaxWait is the longest that a request waits for a result. Proxies often end longer requests.
	MaxWait = 30 * time.Second

	// StoreTimeout bounds storing a request's orders, so that the response fits into ResponseTimeout.
	StoreTimeout = 15 * time.Second

	// ResponseTimeout bounds a whole request.
	ResponseTimeout = headerTimeout + bodyTimeout + StoreTimeout + MaxWait

	headerTimeout = 5 * time.Second
	bodyTimeout   = 10 * time.Second
	idleTimeout   = 2 * time.Minute

	// maxHeader limits all header fields together; net/http adds 4 KiB of slack.
	maxHeader = 16 << 10
)

// Config holds a Core's dependencies and limits. Every field is required.
type Config struct {
	Outbox   records.Outbox
	Orders   *order.Service
	Keys     *caller.Keys
	Carriers *catalog.Catalog
	Fetches  *wave.Fetches

	// CallerRate is the number of writes per second that one caller may send.
	CallerRate float64

	// MaxWaiting is the number of requests that may wait for a result at once.
	MaxWaiting int

	Ready    *service.Readiness
	Registry *prometheus.Registry
	Logger   *zap.Logger
	Now      func() time.Time
}

// Core is the state that all requests of a process share. It is safe for concurrent use.
type Core struct {
	Config

	Limits  *Limiter
	Waiting Places
	Metrics *Metrics

	// BodyTimeout is how long a body may take to arrive and to get its turn to be decoded.
	BodyTimeout time.Duration

	// Stopping ends when the process begins to stop. Requests that wait then get their response at once.
	Stopping context.Context //nolint:containedctx // It is the process's lifetime, not a request's.

	bodies   *budget
	refusals *zap.Logger
}

// New returns a Core and registers its metrics.
func New(stopping context.Context, cfg Config) *Core {
	metrics := newMetrics(cfg.Registry)
	cfg.Orders.AcceptSeconds = metrics.Accept
	return &Core{
		Config:      cfg,
		Limits:      NewLimiter(cfg.CallerRate, cfg.Now),
		Waiting:     NewPlaces(cfg.MaxWaiting),
		Metrics:     metrics,
		BodyTimeout: bodyTimeout,
		Stopping:    stopping,
		bodies:      newBudget(),
		refusals:    newRefusalLogger(cfg.Logger),
	}
}

// Server returns an unstarted server with the limits of a public listener. name is that of its error log.
func (c *Core) Server(name string, handler http.Handler) *http.Server {
	return &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       headerTimeout + bodyTimeout, // net/http also reads the body of a refused request.
		WriteTimeout:      ResponseTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          zap.NewStdLog(c.Logger.Named(name)),
	}
}

// Authorize authenticates a request and checks its scope. If only the scope is missing, it returns the caller
// with the error, whose text begins with what.
func (c *Core) Authorize(r *http.Request, scope caller.Scope, what string) (caller.Caller, error) {
	header := ""
	if lines := r.Header.Values("Authorization"); len(lines) == 1 { // Two would be ambiguous.
		header = lines[0]
	}
	who, err := c.Keys.Authenticate(r.Context(), header)
	if err != nil {
		return caller.Caller{}, fmt.Errorf("authenticating: %w", err)
	}
	if !who.Scopes.Has(scope) {
		return who, problem.Refuse(problem.Forbidden, fmt.Sprintf("%s needs an API key with the scope %s.", what, scope))
	}
	return who, nil
}

// Audited returns a context in which the caller's API key is the audit log's actor.
func Audited(ctx context.Context, who caller.Caller) context.Context {
	return audit.WithActor(ctx, audit.KeyActor(who.ID, who.KeyID))
}

// ParseID reads the id of an intent or a label. A malformed id is not found, like that of another caller.
func ParseID(name, text string) (uuid.UUID, error) {
	id, err := uuid.Parse(text)
	if err != nil || id.String() != text {
		return uuid.Nil(), fmt.Errorf("reading %s: %w", name, problem.ErrNotFound)
	}
	return id, nil
}
