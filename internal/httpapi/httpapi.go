// Package httpapi implements the HTTP contract in openapi.json. A handler authenticates, reads the request,
// calls package order or the domain, and writes the response. The package calls no carrier and has no SQL.
package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"waybill/caller"
	"waybill/carrier/catalog"
	"waybill/internal/finance"
	"waybill/internal/order"
	"waybill/internal/platform/service"
	"waybill/internal/printing"
	"waybill/outbox"
	"waybill/reconcile/store"
)

// Limits of the public listener. The response timeout must cover the longest wait for a label.
const (
	headerTimeout = 5 * time.Second
	bodyTimeout   = 10 * time.Second
	answerTimeout = headerTimeout + bodyTimeout + maxWait*time.Second + 15*time.Second
	idleTimeout   = 2 * time.Minute

	// maxHeader limits all header fields together; net/http adds 4 KiB of slack.
	maxHeader = 16 << 10
)

// Config holds the API's dependencies and limits. Every field is required.
type Config struct {
	Outbox   *outbox.Outbox
	Keys     *caller.Keys
	Carriers *catalog.Catalog
	Books    finance.Books
	Printer  *printing.Printer

	// CallerRate is the number of writes per second that one caller may send.
	CallerRate float64

	// MaxWaiting is the number of requests that may wait for a result at once.
	MaxWaiting int

	Ready    *service.Readiness
	Registry *prometheus.Registry
	Logger   *zap.Logger
	Now      func() time.Time
}

// NewServers returns the unstarted servers for callers and for monitoring. When stopping ends,
// requests that wait for a result get their response at once.
func NewServers(stopping context.Context, cfg Config) (public, admin *http.Server) {
	a := &api{
		outbox:      cfg.Outbox,
		keys:        cfg.Keys,
		carriers:    cfg.Carriers,
		finance:     store.New(cfg.Books.DB),
		books:       cfg.Books,
		printer:     cfg.Printer,
		evaluations: newPlaces(maxEvaluations),
		limits:      newLimiter(cfg.CallerRate, cfg.Now),
		waiting:     newPlaces(cfg.MaxWaiting),
		ready:       cfg.Ready,
		metrics:     newMetrics(cfg.Registry),
		logger:      cfg.Logger,
		refusals:    newRefusalLogger(cfg.Logger),
		now:         cfg.Now,
		bodyTimeout: bodyTimeout,
		stopping:    stopping,
	}
	a.orders = a.newOrders()
	return a.mainServer(), service.AdminServer(cfg.Registry, a.newMux(a.healthRoutes()), cfg.Logger)
}

func (a *api) newOrders() *order.Service {
	return &order.Service{Outbox: a.outbox, Carriers: a.carriers, Logger: a.logger, Now: a.now, AcceptSeconds: a.metrics.accept}
}

// mainServer is what callers reach.
func (a *api) mainServer() *http.Server {
	return &http.Server{
		Handler:           a.newMux(a.routes()),
		ReadHeaderTimeout: headerTimeout,
		// Of a request that is refused net/http reads the body before it answers.
		ReadTimeout:    headerTimeout + bodyTimeout,
		WriteTimeout:   answerTimeout,
		IdleTimeout:    idleTimeout,
		MaxHeaderBytes: maxHeader,
		ErrorLog:       zap.NewStdLog(a.logger.Named("http")),
	}
}
